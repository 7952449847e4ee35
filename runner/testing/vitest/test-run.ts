/** One run of a simulation as one test of Vitest: it calls the hooks, and takes over what Vitest collects for the whole test. */
import type { TestContext } from 'vitest';
import type { Ambient } from '../../../src/core/ambient.js';
import type { Clock } from '../../../src/core/ports.js';
import { assertionOf } from '../../../src/node/assertions/failed-assertions.js';
import { running } from '../../../src/sim/guard/gate.js';
import { NotReadyError, type Sim } from '../../../src/simulation-api/sim.js';
import type { AssertionCounts } from './assertion-counts.js';
import type { Task } from './internals.js';
import type { RunHooks } from './run-hooks.js';
import type { RunTimeout } from './run-timeout.js';

export type SoftError = NonNullable<NonNullable<Task['result']>['errors']>[number];

/** Vitest has turned the error into data already. */
const thrownAgain = ({ message, stack, diff }: SoftError): Error =>
  Object.assign(new Error(message), { name: 'AssertionError', stack, diff });

const OF_VITEST: readonly PropertyKey[] = ['task', 'signal', 'expect', 'skip', 'annotate', 'onTestFailed', 'onTestFinished', 'sim'];

const SIM = Symbol('the sim of the current run');

const SIM_PROPERTIES: PropertyDescriptorMap = {
  [SIM]: { writable: true },
  sim: {
    get(this: object): unknown {
      return Reflect.get(this, SIM);
    },
    // Vitest assigns the fixture of this name when a hook first needs it.
    set: () => undefined,
    configurable: true,
  },
};

/** The fields that the latest run of a test has added to `sim`, and so to the context of its hooks. */
const addedFields = new WeakMap<Task, ReadonlySet<PropertyKey>>();

export class TestRun {
  readonly annotations: Parameters<TestContext['annotate']>[] = [];
  /** Failed soft assertions, except one that the run has failed with. */
  readonly softErrors: SoftError[] = [];
  onFailed: Task['onFailed'];
  /** What `skip` of the context has thrown. */
  skip: Error | undefined;
  timeout: RunTimeout | undefined;
  /** Whether the function of the test has ended. */
  isOver = false;
  readonly #task: Task;
  readonly #added = new Set<PropertyKey>();
  readonly #counts: AssertionCounts;
  readonly #hooks: RunHooks | undefined;
  /** Of earlier retries, and of hooks outside the run. */
  readonly #errorsBefore: number;
  readonly #hadFailed: boolean;
  #cancelTimeout: (() => void) | undefined;
  /** The process of the test, once it has passed. */
  #passed: Ambient | undefined;
  /** Soft assertions that have failed since, until they are thrown. */
  readonly #late: SoftError[] = [];

  /** @param hooks those that run inside the simulation */
  constructor(task: Task, counts: AssertionCounts, hooks: RunHooks | undefined) {
    for (const key of addedFields.get(task) ?? []) Reflect.deleteProperty(task.context, key);
    addedFields.set(task, this.#added);
    this.#task = task;
    this.#counts = counts;
    this.#hooks = hooks;
    this.#errorsBefore = task.result?.errors?.length ?? 0;
    this.#hadFailed = task.result?.state === 'fail';
  }

  /** Calls the function of the test, at once if nothing comes before it. */
  start(sim: Sim, body: (sim: Sim) => unknown): unknown {
    const hooks = this.#hooks;
    if (hooks !== undefined) hooks.timeout = this.timeout;
    const argument = this.#withContext(sim);
    const call = (): unknown => {
      this.#cancelTimeout = this.timeout?.start('Test', this.timeout.ofTest);
      return body(argument);
    };
    return hooks?.hasSetup === true ? hooks.setUp().then(() => hooks.inScope(call)) : call();
  }

  /** Waits for the function of the simulation, cleans up, and throws the first error. */
  async finish(client: Promise<void>, clock: Clock): Promise<void> {
    const errors: unknown[] = [];
    const note = (error: unknown): void => {
      // A cleanup may change the values.
      assertionOf(error);
      if (!this.#takesSkip(error)) errors.push(error);
    };
    try {
      await this.#limited(client);
      if (this.#hooks !== undefined && this.#task.promises?.length) await Promise.all(this.#task.promises);
      this.#counts.check(this.#hooks !== undefined);
    } catch (error) {
      note(error);
    }
    this.#cancelTimeout?.();
    this.isOver = true;
    // If a check has failed, the run ends in this step, and would cut a cleanup off.
    if (this.#hooks?.hasCleanups === true) await clock.sleep(0);
    for (const cleanup of this.#hooks?.cleanups() ?? []) await this.#limited(cleanup()).catch(note);
    this.takeSoftErrors();
    if (errors.length > 0) throw errors[0];
    const soft = this.softErrors.shift();
    if (soft !== undefined) throw thrownAgain(soft);
    this.#passed = running();
  }

  get hasPassed(): boolean {
    return this.#passed !== undefined;
  }

  /** Call it after each event. A soft assertion in a callback that the test has left behind is judged like any other error of one. */
  throwLateSoftErrors(): void {
    if (this.#passed === undefined || (this.#task.result?.errors?.length ?? 0) <= this.#errorsBefore) return;
    this.takeSoftErrors();
    for (const soft of this.softErrors.splice(0)) {
      this.#late.push(soft);
      this.#passed.after(0, () => {
        throw thrownAgain(this.#late.shift() ?? soft);
      });
    }
  }

  /** Gives Vitest those that the run has ended too soon to throw. */
  restoreLateSoftErrors(): void {
    const { result } = this.#task;
    if (result === undefined || this.#late.length === 0) return;
    result.errors = [...(result.errors ?? []), ...this.#late.splice(0)];
    result.state = 'fail';
  }

  #limited<T>(work: Promise<T>): Promise<T> {
    return this.timeout?.race(work) ?? work;
  }

  /** Whether the error comes from `skip`, which then concerns only this run. */
  #takesSkip(error: unknown): boolean {
    const { result } = this.#task;
    if (result?.pending !== true) return false;
    result.pending = false;
    this.skip = error as Error;
    return true;
  }

  takeSoftErrors(): void {
    const { result } = this.#task;
    // After a timeout, the result is Vitest's verdict.
    if (result?.errors === undefined || this.#task.context.signal.aborted) return;
    this.softErrors.push(...result.errors.splice(this.#errorsBefore));
    if (!this.#hadFailed) result.state = 'run';
  }

  /** Removes those after the first so many. */
  dropSoftErrors(kept: number): void {
    const { result, context } = this.#task;
    if (result?.errors === undefined || result.errors.length <= kept || context.signal.aborted) return;
    result.errors.length = kept;
    if (!this.#hadFailed && kept === this.#errorsBefore) result.state = 'run';
  }

  /** `sim`, through which the context of the test shows. */
  #withContext(given: Sim): Sim {
    const { context } = this.#task;
    // Cleanups after a failure must not violate an invariant.
    const always: Sim['always'] = (name, check) =>
      given.always(name, () => {
        if (this.isOver) throw new NotReadyError('the test is over');
        return check();
      });
    const hasHooks = this.#hooks !== undefined;
    const sim = hasHooks ? { ...given, always } : given;
    if (!Object.hasOwn(context, SIM)) Object.defineProperties(context, SIM_PROPERTIES);
    const assigned = new Set<PropertyKey>();
    const ofSim = (key: PropertyKey): unknown => {
      if (this.timeout !== undefined && !assigned.has(key)) this.timeout.usesSim = true;
      return Reflect.get(sim, key);
    };
    Reflect.set(context, SIM, new Proxy(sim, { get: (_sim, key) => ofSim(key) }));
    // A fixture may have a name such as `host`.
    const isOfSim = (key: PropertyKey): boolean => assigned.has(key) || (key in sim && !(hasHooks && Object.hasOwn(context, key)));
    return new Proxy(sim, {
      get: (_sim, key): unknown => (isOfSim(key) ? ofSim(key) : Reflect.get(context, key)),
      set: (_sim, key, value) => {
        // A field such as `task` must not replace Vitest's.
        if (!(key in context) && !(key in sim)) this.#added.add(key);
        if (this.#added.has(key) || (hasHooks && Object.hasOwn(context, key) && !OF_VITEST.includes(key))) Reflect.set(context, key, value);
        assigned.add(key);
        return Reflect.set(sim, key, value);
      },
    });
  }
}
