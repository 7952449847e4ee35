/** The events of a workload's operations. */
import type { EventDescription, EventDescriptions, OperationOutcome } from '../../core/event-descriptions.js';
import { plainRequests } from '../simulation-events.js';

export type WorkloadOutcome = 'ok' | 'failed' | 'unknown';

/** A call that is part of the history has its position there as its `operation`. `text` is the name of the operation with its input, and `result` its value or its error. */
export type WorkloadEvent =
  | { readonly type: 'workload.call'; readonly id: number; readonly name: string; readonly text: string; readonly to: string }
  | {
      readonly type: 'workload.result';
      readonly to: string;
      /** The value that it writes, or 0. */
      readonly value: number;
      readonly id: number;
      readonly text: string;
      readonly outcome: WorkloadOutcome;
      readonly result: string;
    };

const OUTCOMES: Readonly<Record<WorkloadOutcome, OperationOutcome>> = { ok: 'succeeded', failed: 'failed', unknown: 'indeterminate' };

const call: EventDescription<Extract<WorkloadEvent, { type: 'workload.call' }>> = {
  sentence: ({ text, to }) => `calls ${text} at ${to}`,
  importance: 56,
  operationStep: ({ id, name }) => ({ id: `workload ${id}`, kind: name }),
};

const result: EventDescription<Extract<WorkloadEvent, { type: 'workload.result' }>> = {
  sentence: ({ text, to, outcome, result: shown }) => `${text} at ${to}: ${outcome}${shown === '' ? '' : `, ${shown}`}`,
  importance: 57,
  links: ({ value }) => (value === 0 ? [] : [String(value)]),
  operationStep: ({ id, outcome }) => ({ id: `workload ${id}`, outcome: OUTCOMES[outcome] }),
};

export const workloadEvents = { ...plainRequests, 'workload.call': call, 'workload.result': result } as EventDescriptions;
