/** The events of a workload's operations. */
import type { EventDescription, EventDescriptions, OperationOutcome } from '../../core/event-descriptions.js';
import { plainRequests } from '../simulation-events.js';

export type WorkloadOutcome = 'ok' | 'failed' | 'unknown';

/** A call that is part of the history has its position there as its `operation`. `text` is the name of the operation with its input. */
export type WorkloadCall = {
  readonly type: 'workload.call';
  readonly id: number;
  readonly name: string;
  readonly text: string;
  readonly to: string;
};

export type WorkloadResult = {
  readonly type: 'workload.result';
  readonly to: string;
  /** The value that it writes, or 0. */
  readonly value: number;
  readonly id: number;
  readonly text: string;
  readonly outcome: WorkloadOutcome;
  /** Its value, or its error. */
  readonly result: string;
};

const OUTCOMES: Readonly<Record<WorkloadOutcome, OperationOutcome>> = { ok: 'succeeded', failed: 'failed', unknown: 'indeterminate' };

/** @param shown replaces the `text` of the event */
export const describedCall = (shown?: string): EventDescription<WorkloadCall> => ({
  sentence: ({ text, to }) => `calls ${shown ?? text} at ${to}`,
  importance: 56,
  operationStep: ({ id, name, text }) => ({ id: `workload ${id}`, kind: name, text: shown ?? text }),
});

const resultText = ({ text, to, outcome, result: shown }: WorkloadResult): string =>
  `${text} at ${to}: ${outcome}${shown === '' ? '' : `, ${shown}`}`;

/** @param text of an operation on a key, with its value if it has one */
export const keyedResult = (text: string): EventDescription<WorkloadResult> => ({
  sentence: (event) => resultText({ ...event, text, result: event.outcome === 'ok' ? '' : event.result }),
});

const result: EventDescription<WorkloadResult> = {
  sentence: resultText,
  importance: 57,
  links: ({ value }) => (value === 0 ? [] : [String(value)]),
  operationStep: ({ id, outcome }) => ({ id: `workload ${id}`, outcome: OUTCOMES[outcome] }),
};

export const workloadEvents = { ...plainRequests, 'workload.call': describedCall(), 'workload.result': result } as EventDescriptions;
