/** The runs of one test. It resets Vitest's state between them, and gives Vitest what the reported run has left. */
import { dirname } from 'node:path';
import { expect, type TestContext } from 'vitest';
import type { Run } from '../../../src/core/run.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { modeOf } from '../../../src/core/scenario-mode.js';
import { frozenValue } from '../../../src/node/assertions/frozen-value.js';
import { simulation } from '../../../src/node/simulation.js';
import { simulate } from '../../../src/sim/simulate.js';
import type { Simulated } from '../../../src/sim/simulate-options.js';
import { plainCase } from '../../../src/simulation-api/discovery.js';
import type { Sim } from '../../../src/simulation-api/sim.js';
import { surroundRuns, watched } from '../run-here.js';
import { AssertionCounts } from './assertion-counts.js';
import { RunHooks } from './run-hooks.js';
import { watchMocks } from './run-mocks.js';
import { hasOwnHooks, hooksOf, type SuiteHooks } from './suite-hooks.js';
import { type SoftError, TestRun } from './test-run.js';
import { testEnvironment } from '../../../src/node/environment.js';
import { TestFiles } from '../../../src/node/fs/test-files.js';
import { listeningServers, serveInRun } from './real-servers.js';
import { usersFrames } from '../simulation-failure.js';
import { readRealSnapshots, type Task } from './internals.js';
import { progressReported } from '../vitest-imports.js';

const HOOKS_RAN_ONCE =
  "The hooks of this test ran only once for all seeds. To run them for each, set hooksInRuns: true or defaults: '0.7'.";
const OWN_DISK = 'Each run has its own disk, without the files that an earlier simTest has written. Write such files in a hook.';

/** For a run that has ended before its cleanup. Outside of a simulation, that would reach the real disk and wait in real time. */
async function cleanUpApart(cleanup: () => Promise<unknown>): Promise<void> {
  const scenario = simulation('cleanup', async () => void (await cleanup()));
  await watched((watching) => simulate(plainCase(scenario), { scenario, faults: [], ...watching }));
}

export class TestRuns {
  readonly #task: Task;
  readonly #body: ((sim: Sim) => unknown) | undefined;
  readonly #suites: readonly SuiteHooks[];
  readonly #counts: AssertionCounts;
  readonly #files: TestFiles | undefined;
  readonly #failed = new WeakMap<Run, TestRun>();
  /** The latest run, and in the end the reported one. */
  #current: TestRun | undefined;
  #hasRunToItsEnd = false;

  /** @param body undefined for a simulation from a file. Its hooks run around each run, so that a command can replay its cases. */
  constructor(task: Task, body: ((sim: Sim) => unknown) | undefined) {
    this.#task = task;
    this.#body = body;
    this.#suites = hooksOf(task);
    this.#counts = new AssertionCounts(task.context);
    this.#files = hasOwnHooks(task) ? new TestFiles(dirname(task.file.filepath)) : undefined;
  }

  adapt(scenario: Scenario): Scenario {
    const body = this.#body;
    const client: Scenario['client'] = (platform, ...others) => {
      const running = scenario.client(platform, ...others);
      return this.#current?.finish(running, platform.clock) ?? running;
    };
    const servers = hasOwnHooks(this.#task) ? listeningServers() : [];
    const program = (sim: Sim): unknown => {
      serveInRun(servers);
      return body && this.#current?.start(sim, body);
    };
    const changed = {
      ...(modeOf(scenario).isDiscovered && { client }),
      ...(body && { environment: testEnvironment(this.#files), parts: { program } }),
    };
    // Descriptors, because a simulation has getters for what its first run finds out.
    const fields = { ...Object.getOwnPropertyDescriptors(scenario), ...Object.getOwnPropertyDescriptors(changed) };
    const adapted = Object.create(Object.getPrototypeOf(scenario) as object, fields) as Scenario;
    surroundRuns(adapted, (work) => this.#around(work));
    return adapted;
  }

  reported(run: Run): readonly string[] {
    this.#current = this.#failed.get(run) ?? this.#current;
    if (this.#files?.isUsed === true) return ['', OWN_DISK];
    return hasOwnHooks(this.#task) || this.#suites.length === 0 ? [] : ['', HOOKS_RAN_ONCE];
  }

  /** Runs all seeds. The test is skipped if each of them has skipped itself. */
  async test(runSeeds: () => Promise<void>): Promise<void> {
    const task = this.#task;
    const { context } = task;
    const { annotate } = context;
    // Vitest would send it to its main process in the middle of a run.
    const keep = async (...args: Parameters<TestContext['annotate']>): Promise<object> => {
      this.#current?.annotations.push(args);
      return { message: args[0], type: typeof args[1] === 'string' ? args[1] : 'notice' };
    };
    Object.assign(context, { annotate: keep });
    readRealSnapshots();
    try {
      await runSeeds();
    } catch (error) {
      const others = (this.#current?.softErrors ?? []).map((soft) => ({ ...soft, stack: usersFrames(soft.stack).join('\n') }));
      if (task.result !== undefined) task.result.errors = [...(task.result.errors ?? []), ...(frozenValue(others) as SoftError[])];
      task.onFailed = [...(task.onFailed ?? []), ...(this.#current?.onFailed ?? [])];
      throw error;
    } finally {
      Object.assign(context, { annotate });
      for (const args of this.#current?.annotations ?? []) await annotate(...args);
    }
    if (!this.#hasRunToItsEnd && this.#current?.skip !== undefined) throw this.#current.skip;
  }

  async #around<T extends Simulated | void>(work: () => Promise<T>): Promise<T> {
    await progressReported();
    const task = this.#task;
    const hooks = hasOwnHooks(task) ? new RunHooks(task, this.#suites) : undefined;
    const areHooksInside = this.#body !== undefined;
    const run = new TestRun(task, this.#counts, areHooksInside ? hooks : undefined);
    const callbacksBefore = task.onFailed?.length ?? 0;
    const undoMocks = hooks && watchMocks();
    this.#current = run;
    this.#counts.beginRun();
    if (hooks !== undefined) expect.getState().snapshotState.clearTest(task.id);
    let isDiscarded = false;
    try {
      if (!areHooksInside) await hooks?.setUp();
      const result = await work();
      if (result?.run.verdict !== 'pass') {
        isDiscarded = true;
        // Assertions that the run has left unfinished would never settle.
        task.promises = [];
        if (result !== undefined) this.#failed.set(result.run, run);
      } else this.#hasRunToItsEnd ||= run.skip === undefined;
      return result;
    } finally {
      try {
        for (const cleanup of hooks?.cleanups() ?? []) await (areHooksInside ? cleanUpApart(cleanup) : cleanup());
      } finally {
        if (isDiscarded) run.takeSoftErrors();
        run.onFailed = task.onFailed?.splice(callbacksBefore);
        this.#counts.endRun();
        undoMocks?.();
      }
    }
  }
}
