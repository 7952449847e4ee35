/**
 * Events of the calls that actors get, and of what their code does. Clients emit `op.invoke` and its ends, which all scenarios have. The others
 * are emitted on the node that runs the code.
 */
import type { TraceValue } from '../../src/core/ports.js';
import type { Sentences } from '../../src/core/trace.js';

/** A call to an actor, as an argument of `op.invoke`. */
export interface CallArguments {
  readonly actor: string;
  readonly operation: string;
  readonly argument: TraceValue;
}

export type CodeEvent =
  /** Code of an actor uses the state for the first time in this run of it. */
  | { readonly type: 'code.state'; readonly actor: string; readonly request: string | null }
  /**
   * Code of an actor calls another one. `call` is the same when the code runs again, and then the call takes no second effect. Null in
   * `onActivate` and `onDeactivate`, whose runs have no id.
   */
  | ({ readonly type: 'code.call'; readonly by: string; readonly call: string | null } & CallArguments)
  | { readonly type: 'code.result'; readonly by: string; readonly call: string; readonly actor: string; readonly result: TraceValue }
  | {
      readonly type: 'code.answer';
      readonly actor: string;
      readonly operation: string;
      readonly argument: TraceValue;
      readonly answer: TraceValue;
    }
  | { readonly type: 'code.error'; readonly actor: string; readonly operation: string; readonly error: string }
  /** The simulation makes the operation run again, to compare the two runs, or after it has lost the result of a record. */
  | { readonly type: 'code.rehearsal'; readonly actor: string; readonly operation: string }
  | { readonly type: 'code.lost'; readonly actor: string; readonly record: string };

/** A value as it arrives at a caller; null for one that does not, which the runtime refuses. */
export function asJson(value: unknown): TraceValue {
  try {
    return JSON.parse(JSON.stringify(value ?? null)) as TraceValue;
  } catch {
    return null;
  }
}

const TEXT_MAX = 80;

export function shortJson(value: TraceValue | undefined): string {
  const text = value === undefined || value === null ? '' : JSON.stringify(value);
  return text.length <= TEXT_MAX ? text : `${text.slice(0, TEXT_MAX)}...`;
}

export const callText = ({ actor, operation, argument }: CallArguments): string => `${operation}(${shortJson(argument)}) of ${actor}`;

export const answerText = (answer: TraceValue): string => (answer === null ? 'nothing' : shortJson(answer));

export const CODE_SENTENCES: Sentences<CodeEvent> = {
  'code.state': ({ actor }) => `uses the state of ${actor}`,
  'code.call': ({ by, ...call }) => `${by} calls ${callText(call)}`,
  'code.result': ({ by, actor, result }) => `${by} gets the response of ${actor}: ${answerText(result)}`,
  'code.answer': ({ answer, ...call }) => `${callText(call)} returns ${answerText(answer)}`,
  'code.rehearsal': ({ actor, operation }) => `runs ${operation} of ${actor} again, as after a crash before its commit`,
  'code.lost': ({ actor, record }) => `loses the result of the record ${record} of ${actor}, as in a crash, and runs the operation again`,
  'code.error': ({ actor, operation, error }) => `${operation} of ${actor} throws ${error}`,
};
