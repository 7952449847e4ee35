/** What the page of a workload shows of its history: each operation with its outcome, and when faults were active. */
import type { Micros, NodeId } from '../../src/core/ports.js';
import type { Run } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { FaultEpisode } from '../overview/overview.js';
import { plainWords } from '../plain-events.js';

/** More bars would cover each other. */
const OPERATIONS_MAX = 5_000;

type WorkloadOutcome = 'ok' | 'failed' | 'unknown';

/** The fields of a workload's events that the page reads. */
type WorkloadEvent = { readonly id: number; readonly text: string } & (
  | { readonly type: 'workload.call' }
  | { readonly type: 'workload.result'; readonly outcome: WorkloadOutcome }
);

export interface HistoryOperation {
  readonly client: NodeId;
  /** Its name and input, such as `add 4`. */
  readonly text: string;
  /** With its node and result. */
  readonly words: string;
  /** Index of its last event. */
  readonly event: number;
  readonly fromMicros: Micros;
  readonly toMicros: Micros;
  /** `unknown` also for one that the end of the run has cut short. */
  readonly outcome: WorkloadOutcome;
}

export interface WorkloadHistory {
  readonly operations: readonly HistoryOperation[];
  /** How many further ones the run has. */
  readonly omitted: number;
  /** The episodes that fired. */
  readonly faults: readonly FaultEpisode[];
  readonly endMicros: Micros;
}

/**
 * Undefined unless the run is of a workload.
 * @param kept the events of operations that are shown however many there are.
 */
export function workloadHistoryOf(
  run: Run,
  trace: readonly TraceEvent[],
  faultsOf: () => readonly FaultEpisode[],
  kept: readonly number[],
): WorkloadHistory | undefined {
  const byId = new Map<number, HistoryOperation>();
  for (const event of trace) {
    const { node: client, at, index } = event;
    const body = event.body as WorkloadEvent;
    if (body.type !== 'workload.call' && body.type !== 'workload.result') continue;
    const step = event.meaning?.operationStep;
    const text = byId.get(body.id)?.text ?? (step !== undefined && 'text' in step ? step.text : body.text);
    const common = { client, text, words: plainWords(event), event: index, fromMicros: byId.get(body.id)?.fromMicros ?? at };
    const end =
      body.type === 'workload.call' ? { toMicros: run.simMicros, outcome: 'unknown' as const } : { toMicros: at, outcome: body.outcome };
    byId.set(body.id, { ...common, ...end });
  }
  if (byId.size === 0) return undefined;
  const operations = [...byId.values()].filter(({ event }, nth) => nth < OPERATIONS_MAX || kept.includes(event));
  return { operations, omitted: byId.size - operations.length, faults: faultsOf().filter(({ fired }) => fired), endMicros: run.simMicros };
}
