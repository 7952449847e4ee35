/** Contract of this folder: a history, recorded by a simulation or read from a file, is checked for linearizability against a model. */
import type { HistoryEvidence } from '../../core/run.js';
import { UsageError } from '../../core/usage-error.js';
import type { Linearizability } from '../linearizability/checker.js';
import type { HistoryOperation } from '../linearizability/sequential-model.js';
import { type Json, valueText } from '../linearizability/value-text.js';

export type HistoryValue = Json;

/** One entry of a history: a client invokes an operation, or gets its answer. */
export interface HistoryEvent {
  /** Where the entry begins in the file, or its place in the history, from 1. */
  readonly line: number;
  /** Present when the history has several files. */
  readonly file?: string;
  readonly type: 'invoke' | 'ok' | 'fail' | 'info';
  readonly process: string;
  readonly f: string;
  readonly value: HistoryValue;
  /** The whole entry, for formats that have more fields. */
  readonly fields: { readonly [field: string]: HistoryValue };
}

/** An operation of a client, with its answer. */
export interface Invocation {
  readonly call: HistoryEvent;
  /** Undefined when the client got none. */
  readonly answer: HistoryEvent | undefined;
  /** Positions in the history, which is in the order of time. */
  readonly callAt: number;
  readonly answerAt: number | undefined;
}

/** Why a pass of a history would say nothing about the system. */
export interface Undecided {
  /** A clause. */
  readonly reason: string;
  /** A sentence. */
  readonly remedy: string;
}

export const ONLY_UPDATES: Undecided = {
  reason: 'no operation that shows the state succeeded',
  remedy: 'End the test with one, such as a read or a dequeue.',
};

export interface Checked {
  readonly result: Linearizability<unknown, unknown>;
  /** How many operations were checked. Failed ones had no effect, and reads without an answer show nothing. */
  readonly operations: number;
  /** Whether a response has a result that could have been wrong. Mere acknowledgements fit every order. */
  readonly hasCompared: boolean;
  /** Whether each operation concerns one key. */
  readonly hasKeys: boolean;
  /** Present if the history has no valid order. */
  readonly evidence?: HistoryEvidence;
  /** A first value from which the history would be linearizable, if it fails only because of the first value. */
  readonly validInitial?: Json;
  invocationOf(operation: HistoryOperation<unknown, unknown>): Invocation;
}

/** An error about one entry of a history. */
export const misread = (file: string, line: number, message: string): UsageError => new UsageError(`${file}, line ${line}: ${message}`);

/** `read [x] = 2`: what a client asked and what it got. */
export function invocationText({ call, answer }: Invocation): string {
  const input = call.value === null ? '' : ` ${valueText(call.value)}`;
  const output = answer === undefined ? ' without a response' : answer.value === null ? '' : ` = ${valueText(answer.value)}`;
  return `${call.f}${input}${output}`;
}
