/** The runs of one test. It resets Vitest's state between them, and gives Vitest what the reported run has left. */
import { dirname } from 'node:path';
import { expect, type TestContext } from 'vitest';
import { shortDigest } from '../../../src/core/failure-identity.js';
import type { Caveat, Run } from '../../../src/core/run.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { modeOf } from '../../../src/core/scenario-mode.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { frozenValue } from '../../../src/node/assertions/frozen-value.js';
import { simulation } from '../../../src/node/simulation.js';
import { simulate } from '../../../src/sim/simulate.js';
import type { Simulated } from '../../../src/sim/simulate-options.js';
import { plainCase } from '../../../src/simulation-api/discovery.js';
import type { Sim } from '../../../src/simulation-api/sim.js';
import { surroundRuns, watched } from '../run-here.js';
import type { SharedModules } from '../unrepeated.js';
import { EarlierFiles } from './earlier-files.js';
import { type Ending, KeptState } from './kept-state.js';
import { RunSnapshots } from './run-snapshots.js';
import { RunTimeout, type TestTimeout } from './run-timeout.js';
import { AssertionCounts } from './assertion-counts.js';
import { RunHooks } from './run-hooks.js';
import { watchMocks } from './run-mocks.js';
import { hooksOf, type SuiteHooks } from './suite-hooks.js';
import { type SoftError, TestRun } from './test-run.js';
import { testEnvironment } from '../../../src/node/environment.js';
import { TestFiles } from '../../../src/node/fs/test-files.js';
import { listeningServers, serveInRun } from './real-servers.js';
import { usersFrames } from '../simulation-failure.js';
import { checkPool, readRealSnapshots, type Task } from './internals.js';
import { progressReported } from '../vitest-imports.js';
import { hasUnloadedModules, keepImports, withImports } from '../vitest-modules.js';
import { HiddenEffects } from './hidden-effects.js';

/** What a cleanup leaves may change the state of later runs, so it gets time for only a few timers and requests. */
const CLEANUP_LATE_MICROS = 100_000;
const LOADED_AGAIN =
  'The modules that an earlier test has imported were loaded again, since one of them reads a clock. If this test needs their state, set it up in the test.';

/** By test file. */
const earlierFiles = new WeakMap<object, EarlierFiles>();

let apart: Scenario | undefined;

/** For a run that has ended before its cleanup. Outside of a simulation, that would reach the real disk and wait in real time. */
async function cleanUpApart(cleanup: () => unknown): Promise<Simulated> {
  apart ??= simulation('cleanup', () => undefined);
  const scenario = apart;
  const parts = { program: async () => void (await cleanup()) };
  return watched((watching) =>
    simulate({ ...plainCase(scenario), lateMicros: CLEANUP_LATE_MICROS }, { scenario, parts, faults: [], ...watching }),
  );
}

/** Equal for no two tests that may share modules, nor for two tries of one. */
function labelOf(task: Task): string {
  const { suite, file, name, result } = task;
  const path = (one: Task['suite']): readonly string[] => (one === undefined ? [] : [...path(one.suite), one.name]);
  const namesakes = (suite ?? file).tasks.filter((other) => other.name === name);
  return shortDigest([file.name, path(suite), name, namesakes.indexOf(task), result?.retryCount ?? 0, result?.repeatCount ?? 0]);
}

const failsLater = (summary: string): Caveat => ({
  id: 'fails-later',
  text: `A timer or socket that the test has left behind fails an assertion later: ${summary}. Await it, or cancel it.`,
});

export class TestRuns {
  /** At most one for each run. */
  readonly #caveats: Caveat[] = [];
  readonly #hidden: HiddenEffects;
  readonly #task: Task;
  readonly #body: ((sim: Sim) => unknown) | undefined;
  readonly #suites: readonly SuiteHooks[];
  readonly #counts: AssertionCounts;
  readonly #files: TestFiles;
  readonly #timeout: TestTimeout;
  readonly #kept = new KeptState();
  readonly #snapshots = new RunSnapshots();
  readonly #failed = new WeakMap<Run, TestRun>();
  /** The latest run, and in the end the reported one. */
  #current: TestRun | undefined;
  /** The run before the seeds. */
  #first: TestRun | undefined;
  #hasRunToItsEnd = false;
  #hasUsedRandomness = false;

  /** @param body undefined for a simulation from a file. Its hooks run around each run, so that a command can replay its cases. */
  constructor(task: Task, body: ((sim: Sim) => unknown) | undefined, timeout: TestTimeout) {
    this.#task = task;
    this.#timeout = timeout;
    this.#hidden = new HiddenEffects(task);
    this.#body = body;
    this.#suites = hooksOf(task);
    this.#counts = new AssertionCounts(task.context);
    this.#files = new TestFiles(dirname(task.file.filepath));
  }

  adapt(scenario: Scenario): Scenario {
    const body = this.#body;
    const client: Scenario['client'] = (platform, stage, operations) => {
      if (body !== undefined && this.#current !== undefined) this.#current.timeout = new RunTimeout(this.#timeout, platform.clock, stage);
      const running = scenario.client(platform, stage, operations);
      return this.#current?.finish(running, platform.clock) ?? running;
    };
    const servers = listeningServers();
    const program = (sim: Sim): unknown => {
      this.#kept.beginRun(sim);
      serveInRun(servers);
      return body && this.#current?.start(sim, body);
    };
    const settled: Scenario['settled'] = (stage) => {
      scenario.settled?.(stage);
      this.#current?.throwLateSoftErrors();
    };
    const changed = {
      ...(modeOf(scenario).isDiscovered && { client, settled }),
      ...(body && { environment: testEnvironment(this.#files, this.#kept.open), parts: { program } }),
    };
    // Descriptors, because a simulation has getters for what its first run finds out.
    const fields = { ...Object.getOwnPropertyDescriptors(scenario), ...Object.getOwnPropertyDescriptors(changed) };
    const adapted = Object.create(Object.getPrototypeOf(scenario) as object, fields) as Scenario;
    surroundRuns(adapted, (work) => {
      const around = (): ReturnType<typeof work> => this.#around(work);
      // The hooks of a simulation from a file import in the real world.
      return body === undefined ? around() : withImports(around, this);
    });
    return adapted;
  }

  /** Undefined for a simulation from a file, whose cases a command may replay. */
  get sharedModules(): SharedModules | undefined {
    if (this.#body === undefined) return undefined;
    return {
      label: labelOf(this.#task),
      hasUsedRandomness: () => this.#hasUsedRandomness,
      kept: () => this.#kept.named(),
    };
  }

  caveats(): readonly Caveat[] {
    return [...this.#caveats, ...this.#hidden.caveats()];
  }

  reported(run: Run, isFirst: boolean, trace: readonly TraceEvent[]): readonly string[] {
    checkPool(run);
    this.#current = this.#failed.get(run) ?? (isFirst ? this.#first : this.#current);
    const ofModules = hasUnloadedModules() ? ['', LOADED_AGAIN] : [];
    const advice = earlierFiles.get(this.#task.file)?.adviceFor(trace, this.#files.written);
    return advice === undefined ? ofModules : ['', advice, ...ofModules];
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
      keepImports(this);
      const earlier = earlierFiles.get(task.file) ?? new EarlierFiles();
      earlier.add(task, this.#files.written);
      earlierFiles.set(task.file, earlier);
      Object.assign(context, { annotate });
      for (const args of this.#current?.annotations ?? []) await annotate(...args);
    }
    if (!this.#hasRunToItsEnd && this.#current?.skip !== undefined) throw this.#current.skip;
  }

  async #around<T extends Simulated | void>(work: () => Promise<T>): Promise<T> {
    await progressReported();
    const task = this.#task;
    // Vitest has gone on to the next test, which shrinking would disturb.
    task.context.signal.throwIfAborted();
    const hooks = new RunHooks(task, this.#suites);
    const areHooksInside = this.#body !== undefined;
    const run = new TestRun(task, this.#counts, areHooksInside ? hooks : undefined);
    const callbacksBefore = task.onFailed?.length ?? 0;
    const undoMocks = watchMocks();
    const unwatchSnapshots = this.#snapshots.watch();
    this.#current = run;
    this.#first ??= run;
    this.#counts.beginRun();
    expect.getState().snapshotState.clearTest(task.id);
    let isDiscarded = false;
    let ending: Ending = 'hung';
    try {
      if (!areHooksInside) await hooks.setUp();
      const result = await work();
      this.#hasUsedRandomness = this.#kept.hasUsedRandomness;
      if (run.hasPassed) ending = 'passed';
      else if (run.isOver || result?.run.verdict !== 'hang') ending = 'cut';
      run.restoreLateSoftErrors();
      if (result?.run.verdict !== 'pass') {
        isDiscarded = true;
        // Assertions that the run has left unfinished would never settle.
        task.promises = [];
        if (result !== undefined) this.#failed.set(result.run, run);
      } else this.#hasRunToItsEnd ||= run.skip === undefined;
      return result;
    } finally {
      try {
        for (const cleanup of hooks.cleanups()) await (areHooksInside ? cleanUpApart(cleanup) : cleanup());
        await this.#close(run, ending);
      } finally {
        if (isDiscarded) run.takeSoftErrors();
        run.onFailed = task.onFailed?.splice(callbacksBefore);
        this.#counts.endRun();
        unwatchSnapshots();
        this.#hidden.undone(undoMocks());
      }
    }
  }

  /** What the listeners and timers of the run do now fails no test: Vitest would see it only if the file ran long enough. */
  async #close(run: TestRun, ending: Ending): Promise<void> {
    for (const closing of this.#kept.closings(ending)) {
      const errorsBefore = this.#task.result?.errors?.length ?? 0;
      const { assertion, verdict } = (await cleanUpApart(closing)).run;
      if (assertion !== undefined && ending === 'passed') this.#caveats.push(failsLater(assertion.summary));
      run.dropSoftErrors(errorsBefore);
      if (verdict === 'hang') return;
    }
  }
}
