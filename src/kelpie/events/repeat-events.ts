/** The events of operations that are interrupted or run again, and their words for errors and reports. */
import type { Micros } from '../../core/ports.js';
import type { Sentences } from '../../core/trace.js';

export type CallMismatch = {
  readonly type: 'call.mismatch';
  /** The caller. */
  readonly actor: string;
  readonly request: string;
  readonly target: string;
  readonly operation: string;
  /**
   * `changed`: this call has another operation or argument. `replaced`: the run calls another actor in place of this earlier call. `omitted`: it
   * ends without this earlier call. `skipped`: a reminder that has failed gives up, by returning without any call. Only that run succeeds.
   */
  readonly how: 'changed' | 'replaced' | 'omitted' | 'skipped';
};

type Operation = { readonly actor: string; readonly request: string; readonly operation: string };

export type RepeatEvent =
  | CallMismatch
  /** A run has failed after a possible effect, and the actor runs the operation again after this pause. `mayHaveEnded`: it failed to store its end. */
  | ({
      readonly type: 'operation.interrupt';
      readonly code: string;
      readonly pauseMicros: Micros;
      readonly mayHaveEnded?: true;
    } & Operation)
  /** The actor begins such a run, or one of an operation that an earlier activation has left. */
  | ({ readonly type: 'operation.resume' } & Operation)
  /** An interrupted operation has ended, or any has failed after an effect. `outcome` is `ok` or the code of its error. */
  | ({ readonly type: 'operation.finish'; readonly outcome: string } & Operation)
  /** Kelpie no longer retries it. */
  | ({ readonly type: 'operation.stall'; readonly code: string; readonly effects: number } & Operation)
  /** An operator has dropped a stalled or unfinished operation. */
  | ({ readonly type: 'operation.drop' } & Operation)
  /** The actor turns back this waiting call, since its own operation waits for `caller`. */
  | { readonly type: 'call.cycle'; readonly actor: string; readonly request: string; readonly caller: string };

export const MISMATCH_REMEDY = [
  'make the same calls in every run, and get values from outside of Kelpie through ctx.record',
  'do the same for a timer in a parallel branch, and for state that a cycle of calls may change',
  'use ctx.wallMicros() if only some runs read Date',
  'under startNode, run node --import kelpie-dst/kelpie/register for libraries such as uuid',
].join('; ');

export function mismatchText({ actor, target, operation, how }: CallMismatch): string {
  const call = `${operation} of ${target}`;
  const difference = {
    changed: `calls ${call} with another operation or argument than before`,
    replaced: `calls another actor where it called ${call} before`,
    omitted: `ends without its earlier call of ${call}, which is not undone`,
    skipped: `succeeds without its earlier call of ${call}, which may have taken effect`,
  }[how];
  return `${actor} runs again and ${difference}`;
}

export const REPEAT_SENTENCES: Sentences<RepeatEvent> = {
  'call.mismatch': mismatchText,
  'operation.interrupt': ({ actor, operation, code }) => `${operation} of ${actor} is interrupted after a possible effect: ${code}`,
  'operation.resume': ({ actor, operation }) => `${actor} continues its unfinished ${operation}`,
  'operation.finish': ({ actor, operation, outcome }) => `${actor} has finished its ${operation}: ${outcome}`,
  'operation.stall': ({ actor, operation, code }) => `${operation} of ${actor} stalls, and waits for an operator: ${code}`,
  'operation.drop': ({ actor, operation }) => `drops ${operation} of ${actor}`,
  'call.cycle': ({ actor, caller }) => `${actor} turns back a call of ${caller}, since they wait for each other`,
};
