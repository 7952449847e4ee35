/** What the page of a pass opens on: the overview of the run, with each operation for the lanes of its clients. */
import type { Micros, NodeId } from '../../src/core/ports.js';
import type { Run } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { CrossCheck } from '../cross-check.js';
import { HappeningsWatch, operationStepOf } from '../overview/happenings.js';
import type { Checks, Happenings, Outcome, Overview } from '../overview/overview.js';

/** More bars would cover each other. */
const OPERATIONS_MAX = 5_000;

export interface OperationBar {
  readonly host: NodeId;
  readonly kind: string;
  /** Index of the event with which it begins. */
  readonly event: number;
  readonly fromMicros: Micros;
  readonly toMicros: Micros;
  readonly outcome: Outcome;
}

export interface WholeRun extends Happenings {
  readonly endMicros: Micros;
  readonly bars: readonly OperationBar[];
  /** These are absent if the command has made no overview of the run. */
  readonly system?: string;
  readonly checks?: Checks;
  readonly tlc?: CrossCheck;
}

export interface RecordedRun {
  readonly run: Run;
  readonly trace: readonly TraceEvent[];
  readonly overview?: Overview;
  readonly tlc?: CrossCheck;
}

export function wholeRunOf({ run, trace, overview, tlc }: RecordedRun): WholeRun {
  return { ...(overview ?? happeningsOf(run, trace)), ...(tlc && { tlc }), endMicros: run.simMicros, bars: barsOf(trace, run.simMicros) };
}

export function happeningsOf(run: Run, trace: readonly TraceEvent[]): Happenings {
  const watch = new HappeningsWatch();
  for (const event of trace) watch.observe(event);
  return watch.happenings(run);
}

const ENDS: ReadonlySet<string> = new Set(['kill', 'crash', 'exit']);

function barsOf(trace: readonly TraceEvent[], endMicros: Micros): readonly OperationBar[] {
  const bars: { -readonly [Field in keyof OperationBar]: OperationBar[Field] }[] = [];
  const openOn = new Map<NodeId, Map<string, (typeof bars)[number]>>();
  for (const event of trace) {
    const { node: host, at, index, body } = event;
    const open = openOn.get(host);
    if (ENDS.has(body.type)) {
      for (const bar of open?.values() ?? []) bar.toMicros = at;
      openOn.delete(host);
    }
    const step = operationStepOf(event);
    if (step === undefined) continue;
    if ('outcome' in step) {
      Object.assign(open?.get(step.id) ?? {}, { toMicros: at, outcome: step.outcome });
      open?.delete(step.id);
    } else if (bars.length < OPERATIONS_MAX) {
      const bar = { host, kind: step.kind, event: index, fromMicros: at, toMicros: endMicros, outcome: 'open' as const };
      bars.push(bar);
      openOn.set(host, (open ?? new Map()).set(step.id, bar));
    }
  }
  return bars;
}
