/** The worker of `run-case.ts`: it loads the catalogue, simulates one case, and returns all that is known about the run. */
import type { Overview } from '../../reports/overview/overview.js';
import type { Printed } from '../../src/core/printed-output.js';
import type { Case, Run } from '../../src/core/run.js';
import { withoutSecrets } from '../../src/core/secrets/known-secrets.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { expectRuns } from '../../src/node/wasm-flags.js';
import { type AskedCase, drawAsked } from '../cases/asked-case.js';
import { BUILT_IN_URL } from '../cases/built-in.js';
import { type Discoveries, discoveries } from '../cases/discoveries.js';
import { loadProject } from '../cases/project.js';
import type { LateTracker } from '../tla/conformance/tracker.js';
import { DamagedGraph, packagedTrackers } from '../tla/conformance/trackers.js';
import { overviewWatch } from './overview-watch.js';
import type { Progress } from './progress.js';
import { watchLongEvents } from './recording/endless-calls.js';
import { loadCatalogue, type Refusal, simulateCase, type Watching, progressReporter, useTrackers } from './simulate-case.js';
import { startMeasuring } from './work.js';
import { catchOutput } from '../output/program-output.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import { EVENTS_IN_HANG_MAX } from './stall.js';
import { unguarded } from '../../src/sim/guard/gate.js';

export interface WorkOrder {
  /** `catalogueUrl` is a module that exports `catalogue`. */
  readonly work: { readonly run: Case; readonly catalogueUrl: string } | { readonly asked: AskedCase };
  readonly record: boolean;
  readonly keepsOutput: boolean;
  readonly overview?: boolean;
  /** The run is known to hang in this event of the kernel. From there on, the trace is posted as it grows. */
  readonly hangsIn?: number | undefined;
}

/** What the worker sends before its result. */
export type Notice =
  | { readonly kind: 'drawn'; readonly run: Case; readonly discoveries: Discoveries }
  /** The next part of the trace. See `WorkOrder.hangsIn`. */
  | { readonly kind: 'traced'; readonly events: readonly TraceEvent[] }
  /** The current event lasts long, and makes calls of I/O. */
  | { readonly kind: 'calling'; readonly sentence: string };

type Notify = (notice: Notice) => void;

export type WorkResult =
  | {
      readonly kind: 'simulated';
      readonly run: Run;
      readonly trace: readonly TraceEvent[];
      readonly work: number;
      readonly output: readonly Printed[];
      readonly overview?: Overview;
      readonly refusal?: string;
      /** The URL of its catalogue, if the thread can make further runs. The modules of a user's program may have kept state. */
      readonly reusableWith?: string;
    }
  /** The catalogue does not have the parts of the case, or the package is damaged. */
  | { readonly kind: 'refused'; readonly reason: string };

catchOutput();

interface Loaded {
  readonly run: Case;
  readonly catalogue: Catalogue | Refusal;
  readonly isBuiltIn?: boolean;
}

/** Any error ends the worker before it has a case. */
async function drawn(asked: AskedCase, notify: Notify): Promise<Loaded> {
  expectRuns(1);
  const project = await loadProject(asked.project);
  const { catalogue } = project;
  useTrackers(packagedTrackers(catalogue.mappings ?? []).map(madeOnce));
  const run = drawAsked(asked, project);
  notify({ kind: 'drawn', run, discoveries: discoveries() });
  return { run, catalogue, isBuiltIn: project.workers.catalogueUrl === BUILT_IN_URL };
}

function madeOnce(late: LateTracker): LateTracker {
  let made: ReturnType<LateTracker['make']> | undefined;
  return { mapping: late.mapping, make: () => (made ??= late.make()) };
}

function postingTrace(hangsIn: number, progress: Progress, notify: Notify): Pick<Watching, 'onProgress' | 'onRecorded'> {
  const unposted: TraceEvent[] = [];
  let isHanging = false;
  let posts = 0;
  const post = (): void => unguarded(() => notify({ kind: 'traced', events: unposted.splice(0) }));
  return {
    onProgress(events, simMicros, node) {
      progress.write(events, simMicros, node);
      isHanging ||= events >= hangsIn;
      if (isHanging && unposted.length > 0) post();
    },
    onRecorded(event) {
      if (isHanging && ++posts > EVENTS_IN_HANG_MAX) return;
      unposted.push(event);
      if (isHanging) post();
    },
  };
}

async function perform(order: WorkOrder, progress: Progress, notify: Notify): Promise<WorkResult> {
  const { work } = order;
  // Only a recorded run names lines of code.
  if (order.record) process.setSourceMapsEnabled(true);
  const loaded: Loaded =
    'asked' in work ? await drawn(work.asked, notify) : { run: work.run, catalogue: await loadCatalogue(work.catalogueUrl) };
  const { run, catalogue } = loaded;
  if (typeof catalogue === 'string') return { kind: 'refused', reason: catalogue };
  const scenario = catalogue.scenarios.find(({ id }) => id === run.scenario);
  const watch = order.overview === true && scenario !== undefined ? overviewWatch(scenario, catalogue) : undefined;
  const output: Printed[] = [];
  const workOf = startMeasuring();
  // An error here is a failed assertion of the simulator. It ends the worker and becomes the verdict of this case.
  const simulated = await simulateCase(run, catalogue, {
    ...(watch && { listeners: [watch.listener] }),
    record: order.record,
    ...(order.keepsOutput && { onOutput: (printed: Printed) => void output.push(printed) }),
    onProgress: progressReporter(progress),
    ...(order.hangsIn !== undefined && postingTrace(order.hangsIn, progress, notify)),
  });
  if (typeof simulated === 'string') return { kind: 'refused', reason: simulated };
  const overview = simulated.run.verdict === 'pass' ? watch?.overviewOf(simulated.run) : undefined;
  const { refusal } = simulated;
  return {
    kind: 'simulated',
    run: simulated.run,
    trace: simulated.trace,
    work: workOf(simulated.run),
    // Only this thread may know the credentials that the programs have loaded.
    output: output.map((printed) => ({ ...printed, text: withoutSecrets(printed.text) })),
    ...(overview && { overview }),
    ...(refusal && { refusal }),
    ...(loaded.isBuiltIn === true && { reusableWith: BUILT_IN_URL.href }),
  };
}

export default async function runOne(order: WorkOrder, progress: Progress, notify: Notify): Promise<WorkResult> {
  const stopWatching = watchLongEvents(
    () => progress.read().events,
    (sentence) => notify({ kind: 'calling', sentence }),
  );
  try {
    return await perform(order, progress, notify);
  } catch (error) {
    if (error instanceof DamagedGraph) return { kind: 'refused', reason: error.message };
    throw error;
  } finally {
    stopWatching();
  }
}
