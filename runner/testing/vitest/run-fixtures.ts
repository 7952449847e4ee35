/**
 * Sets the fixtures of a test up in each run. Vitest still decides which fixtures a function needs, but gets a placeholder for each. Reading one
 * that the run has not set up throws. Vitest demands that fixtures are destructured in the parameters, so the function has done nothing by then,
 * and is called again after the setup.
 */
import type { TestContext } from 'vitest';
import { UsageError } from '../../../src/core/usage-error.js';
import { isObject } from '../../../src/core/values.js';

export type Cleanup = () => unknown;
type SetUp = (context: object, use: (value: unknown) => Promise<void>) => unknown;
type Build = (context: object, helpers: { onCleanup(cleanup: Cleanup): void }) => unknown;

interface Fixture {
  readonly name: string;
  readonly isAuto: boolean;
  readonly setUp: (use: Parameters<SetUp>[1]) => unknown;
  /** Present while a run has it. */
  current?: { readonly value: unknown } | undefined;
}

class NotSetUp extends UsageError {
  constructor(readonly fixture: Fixture) {
    super(`the fixture '${fixture.name}' exists only during a run; destructure it in the parameters of the test or its hook`);
  }
}

const PLACEHOLDER = Symbol('a fixture of each run');
const OPTION_NAMES = ['auto', 'scope', 'injected'];

/** By the context of their test, dependencies first. */
const needed = new WeakMap<object, Set<Fixture>>();

/** Vitest finds the fixtures of a function in its source. */
export const withSourceOf = <T extends object>(original: object, wrapper: T): T =>
  Object.assign(wrapper, { toString: () => (original as () => unknown).toString() });

function placeholderFor(name: string, setUp: SetUp, isAuto: boolean): SetUp {
  return withSourceOf<SetUp>(setUp, async (context, use) => {
    // A fixture of a file or a worker has no test.
    if (!('task' in context)) return setUp(context, use);
    // A fixture may depend on the one that it overrides.
    const overridden = Object.getOwnPropertyDescriptor(context, name) ?? { value: undefined };
    const fixture: Fixture = { name, isAuto, setUp: (own) => setUp(Object.create(context, { [name]: overridden }) as object, own) };
    const get = (): unknown => {
      if (fixture.current === undefined) throw new NotSetUp(fixture);
      return fixture.current.value;
    };
    const set = (value: unknown): void => {
      if (value !== PLACEHOLDER) Object.defineProperty(context, name, { value, writable: true });
    };
    Object.defineProperty(context, name, { get, set, configurable: true });
    const fixtures = needed.get(context) ?? new Set();
    needed.set(context, fixtures.add(fixture));
    await use(PLACEHOLDER);
    return fixtures.delete(fixture);
  });
}

const fromBuilder = (build: Build): SetUp =>
  withSourceOf<SetUp>(build, async (context, use) => {
    const cleanups: Cleanup[] = [];
    await use(await build(context, { onCleanup: (cleanup) => void cleanups.unshift(cleanup) }));
    for (const cleanup of cleanups) await cleanup();
  });

function definitionInRuns(name: string, given: unknown): unknown {
  if (typeof given === 'function') return placeholderFor(name, given as SetUp, false);
  const [setUp, options] = Array.isArray(given) ? (given as unknown[]) : [];
  const hasOptions = typeof setUp === 'function' && isObject(options) && OPTION_NAMES.some((option) => option in options);
  return hasOptions ? [placeholderFor(name, setUp as SetUp, Reflect.get(options, 'auto') === true), options] : given;
}

/** The arguments of `extend` or `override` for Vitest. */
export function fixturesInRuns(args: readonly unknown[]): readonly unknown[] {
  const [first, options] = args;
  if (typeof first !== 'string')
    return [Object.fromEntries(Object.entries(first as object).map(([name, one]) => [name, definitionInRuns(name, one)]))];
  const build = args.at(-1);
  if (typeof build !== 'function') return args;
  const setUp = fromBuilder(build as Build);
  return [{ [first]: definitionInRuns(first, args.length > 2 ? [setUp, { scope: 'test', ...(options as object) }] : setUp) }];
}

/** Starts a function that waits in `use` or `runTest` for the test. Resolves to the function that lets it finish. */
export function suspend(name: string, start: (wait: () => Promise<void>) => unknown): Promise<Cleanup> {
  return new Promise((suspended, reject) => {
    const wait = (): Promise<void> =>
      new Promise((resume) =>
        suspended(() => {
          resume();
          return finished;
        }),
      );
    const finished = (async () => start(wait))();
    finished.then(() => reject(new UsageError(`${name} has returned without waiting for the test; call its 'use' or 'runTest'`)), reject);
  });
}

/** The fixtures of one run. */
export class RunFixtures {
  readonly #all: () => readonly Fixture[];
  readonly #onCleanup: (cleanup: Cleanup) => void;
  /** Hooks that run in parallel may need the same fixture. */
  readonly #pending = new Map<Fixture, Promise<void>>();

  constructor(context: TestContext, onCleanup: (cleanup: Cleanup) => void) {
    this.#all = () => [...(needed.get(context) ?? [])];
    this.#onCleanup = onCleanup;
    for (const fixture of this.#all()) fixture.current = undefined;
  }

  get isEmpty(): boolean {
    return this.#all().length === 0;
  }

  /** Calls a hook, and sets up what it destructures. */
  async provideTo<T>(call: () => T): Promise<Awaited<T>> {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof NotSetUp)) throw error;
      await this.#setUp(error.fixture);
      return this.provideTo(call);
    }
  }

  async setUp(which: 'auto' | 'all'): Promise<void> {
    for (const fixture of this.#all()) {
      if (which === 'all' || fixture.isAuto) await this.#setUp(fixture);
    }
  }

  #setUp(fixture: Fixture): Promise<void> {
    if (fixture.current !== undefined) return Promise.resolve();
    const pending = this.#pending.get(fixture) ?? this.#start(fixture).finally(() => this.#pending.delete(fixture));
    this.#pending.set(fixture, pending);
    return pending;
  }

  async #start(fixture: Fixture): Promise<void> {
    const start = (wait: () => Promise<void>): unknown =>
      fixture.setUp((value) => {
        fixture.current = { value };
        return wait();
      });
    this.#onCleanup(await this.provideTo(() => suspend(`the fixture '${fixture.name}'`, start)));
  }
}
