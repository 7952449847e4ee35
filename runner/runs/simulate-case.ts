/** Simulates a case in a worker thread, with its parts from the catalogue. */
import type { Case, Run } from '../../src/core/run.js';
import { simulate } from '../../src/sim/simulate.js';
import type { Conformance } from '../tla/conformance/conformance.js';
import type { LateTracker } from '../tla/conformance/tracker.js';
import type { SpecSteps } from '../tla/follow/follow.js';
import { RunSpecs } from '../tla/run-specs.js';
import { waysOf } from '../tla/spec-ways.js';
import { withStepLines } from './step-lines.js';
import type { Progress } from './progress.js';
import { recordingOf } from './recording/recording.js';
import { withSourceFiles } from './source-frames.js';
import type { Simulated, SimulateOptions, Tracking } from '../../src/sim/simulate-options.js';
import { type Catalogue, isBuiltIn } from '../../src/core/catalogue.js';
import { UsageError } from '../../src/core/usage-error.js';
import type { TraceListener } from '../../src/core/trace.js';
import type { Bug } from '../../src/core/known-bug.js';
import type { Scenario } from '../../src/core/scenario.js';
import { type Planted, withBug } from '../cases/with-bug.js';

/** Why a case cannot be run at all, in words. */
export type Refusal = string;

/** Loads a module that exports `catalogue`. Each thread must do this, because parts are functions, which cannot be sent to a thread. */
export async function loadCatalogue(url: string): Promise<Catalogue | Refusal> {
  try {
    const { catalogue } = (await import(url)) as { readonly catalogue: Catalogue };
    return catalogue;
  } catch (error) {
    return `the catalogue ${url} cannot be loaded: ${String(error)}`;
  }
}

/** How to observe a case. This does not change the run, except that a checked run ends at its first violation. */
export type Watching = Pick<
  SimulateOptions,
  | 'record'
  | 'prints'
  | 'redraw'
  | 'drain'
  | 'disabled'
  | 'recorder'
  | 'listeners'
  | 'onProgress'
  | 'explorer'
  | 'endsAt'
  | 'keepAlive'
  | 'onStep'
> &
  Tracking & {
    /** False if only the events are needed. Invariants and specs are then not checked, which saves much of the time. */
    readonly judged?: boolean;
    /** Checks invariants in batches, which is faster. A run that fails is then simulated again, to end where it must. */
    readonly batched?: boolean;
    /**
     * Replaces `listeners` and `onStep`, before each of those simulations. The first goes on past its failure, so its observers must not be
     * used again.
     */
    readonly newObservers?: () => Pick<SimulateOptions, 'listeners' | 'onStep'>;
    /** What is wanted of TLC, if the run needs it. With `later`, the caller gets the `steps`, to have those of many runs judged at once. */
    readonly tlc?: 'reasons' | 'verdict' | 'later';
    /** Gets each event of a recorded run as it happens. */
    readonly onRecorded?: TraceListener;
    /** See `RunSpecsOptions`. */
    readonly skipsPaths?: boolean;
  };

/** Enough that the data of a checker is loaded into the processor cache once for many events. */
const INVARIANT_BATCH = 2_048;
/** With fewer invariants than this, batches save no time. */
const BATCHED_MIN = 10;

let packaged: readonly LateTracker[] | undefined;

/** All later runs of this thread use these, instead of loading every state graph. */
export function useTrackers(trackers: readonly LateTracker[]): void {
  packaged = trackers;
}

export interface SimulatedCase extends Simulated {
  readonly conformance: Conformance;
  readonly steps?: readonly SpecSteps[];
}

/** An edit that cannot be built is bad input, and no failure of the run. */
const plantedOrRefusal = (scenario: Scenario, bug: Bug, catalogue: Catalogue): Promise<Planted | Refusal> =>
  withBug(scenario, bug, catalogue).catch((error: unknown) => {
    if (!(error instanceof UsageError)) throw error;
    return `the known bug '${bug.id}' cannot be built: ${error.message}`;
  });

/**
 * Simulates a case with the parts that it names, and checks it against every spec of the catalogue unless `judged` is false. Rejects if an
 * assertion of the simulator fails, and if a spec has no graph.
 */
export async function simulateCase(
  run: Case,
  catalogue: Catalogue,
  { judged = true, batched = false, newObservers, tlc = 'reasons', skipsPaths = false, onRecorded, ...watching }: Watching,
): Promise<SimulatedCase | Refusal> {
  const scenario = catalogue.scenarios.find(({ id }) => id === run.scenario);
  if (scenario === undefined) return `there is no scenario '${run.scenario}'`;
  const bug = catalogue.bugs.find(({ id }) => id === run.bug);
  if (run.bug !== undefined && bug === undefined) return `there is no known bug '${run.bug}'`;
  await scenario.prepareCase?.(run, watching.onProgress === undefined ? {} : { onProgress: watching.onProgress });
  const mappings = (judged ? (catalogue.specified?.get(scenario.id) ?? catalogue.mappings ?? []) : []).filter(
    ({ module }) => scenario.withoutSpecs?.includes(module) !== true,
  );
  const planted: Planted | Refusal =
    bug === undefined ? { scenario } : await showingLife(plantedOrRefusal(scenario, bug, catalogue), BEFORE_START, watching.onProgress);
  if (typeof planted === 'string') return planted;
  const ways =
    packaged?.filter(({ mapping }) => mappings.includes(mapping)).map((tracker) => ({ mapping: tracker.mapping, tracker })) ??
    (await waysOf(mappings));
  const once = async (invariantBatch: number): Promise<Simulated & { readonly specs: RunSpecs }> => {
    const specs = new RunSpecs(ways, { ...run, skipsPaths });
    const simulated = await simulate(run, {
      scenario: judged ? planted.scenario : { ...planted.scenario, invariants: [] },
      faults: catalogue.faults,
      isBuiltIn: isBuiltIn(catalogue, run.scenario),
      ...(planted.parts && { parts: planted.parts() }),
      ...(watching.record === true ? recordingOf(scenario, catalogue, isBuiltIn(catalogue, run.scenario), onRecorded) : {}),
      // Otherwise a scenario that keeps no logs would print in every rerun.
      ...(watching.prints !== true && { onOutput: () => undefined }),
      ...watching,
      ...newObservers?.(),
      conformance: specs.conformance,
      witnesses: specs.witnesses(watching.record === true),
      invariantBatch,
    });
    const { reason, violations, caveats = [] } = simulated.run;
    const located = {
      ...simulated.run,
      violations: violations.map(withStepLines),
      ...(reason && { reason: withSourceFiles(reason) }),
      ...(planted.caveat && { caveats: [planted.caveat, ...caveats] }),
    };
    return { ...simulated, run: located, specs };
  };
  const isBatched = batched && judged && scenario.invariants.length >= BATCHED_MIN;
  const first = await once(isBatched ? INVARIANT_BATCH : 1);
  const exact = isBatched && first.run.verdict !== 'pass' ? await once(1) : first;
  // A program that does not repeat itself must not hide its failure that way.
  const { specs, ...simulated } = exact.run.verdict === 'pass' ? first : exact;
  const result = { ...simulated, conformance: specs.graphs };
  if (tlc === 'later') {
    const judging = specs.withoutTlc(simulated.run);
    return { ...result, run: await showingLife(judging, simulated.run, watching.onProgress), steps: specs.steps() };
  }
  try {
    const concluding = specs.conclude(simulated.run, { explains: tlc === 'reasons' });
    return { ...result, run: await showingLife(concluding, simulated.run, watching.onProgress) };
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
}

const BEAT_MS = 500;
const BEFORE_START = { events: 0, simMicros: 0 };

/** The watchdog must not take the wait for a bundler, or for the judges of steps, for a hang. */
async function showingLife<T>(
  work: Promise<T>,
  { events, simMicros }: Pick<Run, 'events' | 'simMicros'>,
  onProgress: Watching['onProgress'],
): Promise<T> {
  const beating = setInterval(() => onProgress?.(events, simMicros, ''), BEAT_MS);
  try {
    return await work;
  } finally {
    clearInterval(beating);
  }
}

/** Reports the position of the run to the watchdog in another thread. */
export const progressReporter = (progress: Progress): NonNullable<Watching['onProgress']> => progress.write.bind(progress);
