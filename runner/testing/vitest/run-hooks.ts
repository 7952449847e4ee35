/** The hooks, fixtures and cleanups of one run, in Vitest's order. */
import { AsyncResource } from 'node:async_hooks';
import { callWithoutTimeout, type Task } from './internals.js';
import { type Cleanup, RunFixtures, suspend } from './run-fixtures.js';
import type { RunTimeout } from './run-timeout.js';
import { inClosingOrder, inGroups, type SuiteHooks } from './suite-hooks.js';

/** With `await`, so that the stack of the hook still shows that it is part of the test. */
async function endingWith(result: unknown, end: () => void): Promise<unknown> {
  try {
    return await result;
  } finally {
    end();
  }
}

export class RunHooks {
  timeout: RunTimeout | undefined;
  readonly #task: Task;
  readonly #suites: readonly SuiteHooks[];
  readonly #fixtures: RunFixtures;
  #afterEach: Cleanup[] = [];
  /** What `beforeEach` has returned. */
  #returned: Cleanup[] = [];
  /** The latest first, as in the next list. */
  readonly #fixtureEnds: Cleanup[] = [];
  /** With the fixtures that `aroundEach` uses. */
  readonly #aroundEnds: Cleanup[] = [];
  /** Where the innermost `aroundEach` has called `runTest`, which is often inside an `AsyncLocalStorage`. */
  #scope: AsyncResource | undefined;

  constructor(task: Task, suites: readonly SuiteHooks[]) {
    this.#task = task;
    this.#suites = suites;
    this.#fixtures = new RunFixtures(task.context, (cleanup) => this.#fixtureEnds.unshift(cleanup));
  }

  get hasSetup(): boolean {
    return this.#suites.length > 0 || !this.#fixtures.isEmpty;
  }

  get hasCleanups(): boolean {
    return this.hasSetup || (this.#task.onFinished ?? []).length > 0;
  }

  inScope<T>(call: () => T): T {
    return this.#scope === undefined ? call() : this.#scope.runInAsyncScope(call);
  }

  async setUp(): Promise<void> {
    const { context } = this.#task;
    await this.#fixtures.setUp('auto');
    for (const { suite, around } of this.#suites) {
      for (const hook of around) await this.#enter((runTest) => hook(runTest, context, suite));
    }
    this.#afterEach = this.#suites
      .toReversed()
      .flatMap(({ suite, after }) => this.#grouped(after.map((hook) => () => this.#limited(hook, context, suite))));
    const returned: Cleanup[] = [];
    for (const { suite, before } of this.#suites) {
      const hooks = before.map((hook) => async () => {
        const cleanup = await this.#limited(hook, context, suite);
        if (typeof cleanup === 'function') returned.push(cleanup as Cleanup);
        this.#returned = this.#grouped(inClosingOrder(returned));
      });
      for (const group of this.#grouped(hooks)) await group();
    }
    await this.inScope(() => this.#fixtures.setUp('all'));
  }

  /** Each is handed out once, so a second loop goes on where the end of a run has cut the first one off. */
  *cleanups(): Generator<() => Promise<unknown>> {
    for (;;) {
      const next =
        this.#afterEach.shift() ?? this.#returned.shift() ?? this.#fixtureEnds.shift() ?? this.#onFinished() ?? this.#aroundEnds.shift();
      if (next === undefined) return;
      yield () => this.#call(next);
    }
  }

  #onFinished(): Cleanup | undefined {
    const callback = this.#task.onFinished?.pop();
    return callback && (() => this.#limited(callback, this.#task.context));
  }

  #limited<Args extends unknown[]>(hook: (...args: Args) => unknown, ...args: Args): unknown {
    const [result, ms] = callWithoutTimeout(hook, ...args);
    const cancel = this.timeout?.start('Hook', { ms, isOwn: false });
    return cancel === undefined ? result : endingWith(result, cancel);
  }

  #grouped(hooks: readonly Cleanup[]): Cleanup[] {
    return inGroups(hooks).map((group) => () => Promise.all(group.map((hook) => this.#call(hook))));
  }

  #call<T>(hook: () => T): Promise<Awaited<T>> {
    return this.inScope(() => this.#fixtures.provideTo(hook));
  }

  async #enter(hook: (runTest: () => Promise<void>) => unknown): Promise<void> {
    const start = (wait: () => Promise<void>): unknown =>
      hook(() => {
        this.#scope = new AsyncResource('aroundEach');
        return wait();
      });
    const end = await this.#call(() => suspend('aroundEach', start));
    this.#aroundEnds.unshift(end, ...this.#fixtureEnds.splice(0));
  }
}
