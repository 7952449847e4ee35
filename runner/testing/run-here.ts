/** Runs cases in this thread, one after the other, for test runners: a user's functions cannot be sent to another one. */
import type { RunnableFault } from '../../src/core/fault.js';
import type { Discovered, Scenario } from '../../src/core/scenario.js';
import type { Printed } from '../../src/core/printed-output.js';
import type { Case, Run } from '../../src/core/run.js';
import { isSimulating } from '../../src/sim/guard/gate.js';
import { simulate } from '../../src/sim/simulate.js';
import { UsageError } from '../../src/core/usage-error.js';
import { recordingOf } from '../runs/recording/recording.js';
import { HANG_TIMEOUT_MS, mayBeDebugged } from '../runs/stall.js';
import { verdictOf, verdictWithin } from '../runs/case-verdict.js';
import { Horizon, type Moment } from '../runs/horizon.js';
import { LimitWatch, type RunLimit } from '../runs/run-limit.js';
import { startMeasuring } from '../runs/work.js';
import { HangWatch } from './hang-watch.js';
import { guardVitestImports } from './vitest-imports.js';
import type { SpecSteps } from '../tla/follow/follow.js';
import type { RunSpecs } from '../tla/run-specs.js';
import type { Simulated, SimulateOptions } from '../../src/sim/simulate-options.js';
import type { Watching } from '../../src/core/watching.js';
import type { Mapping } from '../../src/core/mapping.js';
import type { Rerun, Variation } from '../runs/reruns.js';
import { preparation } from '../runs/progress.js';
import { ownPartsOf } from '../cases/built-in.js';
import { withImports } from './vitest-modules.js';
import type { TraceEvent, TraceListener } from '../../src/core/trace.js';

// Simulations of a test file run through this module, with `simTest` or with `simulate`.
guardVitestImports();

let watch: HangWatch | undefined;
/** The simulation that has this thread now: two at a time would serve each other's time. */
let turn: Promise<unknown> = Promise.resolve();

export interface HereOptions extends Variation, Pick<SimulateOptions, 'listeners' | 'onStep'> {
  readonly scenario: Scenario;
  readonly faults: readonly RunnableFault[];
  /** Keeps the trace, with the line of the user's code that emitted each event. */
  readonly record?: boolean;
  /** Gets what hosts print. */
  readonly onOutput?: ((printed: Printed) => void) | undefined;
  /** Takes the steps that TLC has to judge, to start it once for many runs. A pass is then without TLC's verdict. */
  readonly forTlc?: ((run: Run, steps: readonly SpecSteps[], mappings: readonly Mapping[]) => void) | undefined;
  /** Gets each event of a recorded run as it happens. */
  readonly onRecorded?: TraceListener;
  readonly endsAt?: NonNullable<SimulateOptions['endsAt']>;
}

/** Calls `work`, which makes one run. No other simulation has the thread meanwhile. Only the runs of `prepareHere` have no result. */
export type AroundRun = <T extends Simulated | void>(work: () => Promise<T>) => Promise<T>;

const surroundings = new WeakMap<Scenario, AroundRun>();

/** Lets a test runner act before and after each run of this scenario. */
export const surroundRuns = (scenario: Scenario, around: AroundRun): void => void surroundings.set(scenario, around);

const surrounded = <T extends Simulated | void>(scenario: Scenario, work: (watching: Watching) => Promise<T>): Promise<T> =>
  (surroundings.get(scenario) ?? ((run) => run()))(() => withImports(() => watched(work)));

/** Waits for simulations that other tests of this thread have begun. Throws UsageError inside of one, which would wait for itself. */
export function inTurn<T>(work: () => Promise<T>): Promise<T> {
  if (isSimulating()) throw new UsageError('a program that is simulated cannot start another simulation; start it outside');
  return afterOthers(work);
}

/** Like `inTurn`, for code that is no part of a simulation. It may still be resumed among the microtasks of another test's run. */
export function afterOthers<T>(work: () => Promise<T>): Promise<T> {
  const mine = turn.then(work);
  turn = mine.catch(() => undefined);
  return mine;
}

export const runHere = (run: Case, options: HereOptions): Promise<Simulated> => inTurn(() => simulateHere(run, options));

/** Like `runHere`, with the short result and its cost. With `soonAfter`, the run ends soon after that moment of another one. */
export function rerunHere(
  run: Case,
  { soonAfter, ...options }: HereOptions & { readonly soonAfter?: Moment | undefined },
  limit?: RunLimit,
): Promise<Rerun> {
  return inTurn(async () => {
    const workOf = startMeasuring();
    const hangsBefore = watch?.hangs ?? 0;
    const limitWatch = limit && new LimitWatch(limit);
    const horizon = soonAfter && new Horizon(soonAfter);
    const again = await simulateHere(run, { ...options, ...(horizon && { endsAt: horizon.endsAt }) }, limitWatch);
    const work = (watch?.hangs ?? 0) > hangsBefore ? undefined : workOf(again.run);
    const hasFired = again.run.faults.some(({ fired }) => fired > 0);
    return {
      hasFired,
      firedAt: again.firedAt,
      verdict: verdictWithin({ ...verdictOf(again.run), work }, horizon),
      trace: again.trace,
      limited: limitWatch?.reached,
    };
  });
}

/** The events of a run before it was terminated. It runs again with recording, and is terminated sooner, since its hang is known. */
export function traceUntilHangHere(
  { case: run, events, simMicros, traceEvents }: Run,
  options: HereOptions,
): Promise<readonly TraceEvent[]> {
  return inTurn(async () => {
    const trace: TraceEvent[] = [];
    const { hungAt } = preparation;
    preparation.hungAt = { events, simMicros, node: '' };
    try {
      await simulateHere(run, { ...options, record: true, onRecorded: (event) => void (event.index < traceEvents && trace.push(event)) });
    } finally {
      preparation.hungAt = hungAt;
    }
    return trace;
  });
}

/** Learns what a scenario is made of, before its first case is drawn. */
export function prepareHere(scenario: Scenario, discovered?: Discovered): Promise<void> {
  const { progress } = preparation;
  const outside: Watching = progress === undefined ? {} : { onProgress: progress.write.bind(progress) };
  return inTurn(async () => {
    const runs: ((watching: Watching) => Promise<void> | undefined)[] = [];
    runs.push((watching) => scenario.prepare?.(watching, discovered, (run) => void runs.push(run)));
    for (const run of runs) await surrounded(scenario, async (watching) => run({ ...outside, ...watching }));
    // What follows is loading again.
  }).finally(() => progress?.write(0, 0, ''));
}

/** Hands over options that end a run which never returns. Other threads have a watchdog outside. */
export async function watched<T>(work: (options: Watching) => Promise<T>): Promise<T> {
  if (!HangWatch.isPossible || mayBeDebugged()) return work({});
  watch ??= new HangWatch(HANG_TIMEOUT_MS);
  const { hung, end } = watch.begin();
  try {
    return await work({ macrotask: watch.macrotask, onProgress: watch.beat, wasTerminated: watch.wasTerminated, hung });
  } finally {
    end();
  }
}

/** Loaded only here: most simulations have no spec. Rejects with UsageError if one needs TLC, and the machine lacks it. */
export async function specsOf(mappings: readonly Mapping[], run: Case): Promise<RunSpecs> {
  const [{ RunSpecs }, { requireTlc, waysOf }] = await Promise.all([import('../tla/run-specs.js'), import('../tla/spec-ways.js')]);
  const ways = await waysOf(mappings);
  await requireTlc(ways, run.tlc);
  return new RunSpecs(ways, run);
}

const isConsoleMocked = (): boolean => Object.values(console).some((method) => typeof method === 'function' && 'mock' in method);

async function simulateHere(
  run: Case,
  { scenario, faults, record = false, onOutput, forTlc, onRecorded, ...variation }: HereOptions,
  limit?: LimitWatch,
): Promise<Simulated> {
  const { mappings, events } = await ownPartsOf(scenario);
  const specs = mappings.length === 0 ? undefined : await specsOf(mappings, run);
  const conformance = specs && { conformance: specs.conformance, witnesses: specs.witnesses(record) };
  const recording = record ? { record, ...recordingOf(scenario, { events }, false, onRecorded) } : {};
  const simulated = await surrounded(scenario, (watching) =>
    simulate(run, {
      scenario,
      faults,
      // A test may expect the calls of a mock.
      ...(isConsoleMocked() ? { prints: onOutput !== undefined } : { onOutput: onOutput ?? (() => undefined) }),
      ...variation,
      ...watching,
      ...(limit && { onProgress: limit.after(watching.onProgress) }),
      ...conformance,
      ...recording,
    }),
  );
  if (specs === undefined) return simulated;
  if (forTlc === undefined || simulated.run.verdict !== 'pass')
    return { ...simulated, run: await specs.conclude(simulated.run, { explains: limit === undefined }) };
  const judged = await specs.withoutTlc(simulated.run);
  forTlc(judged, specs.steps(), mappings);
  return { ...simulated, run: judged };
}
