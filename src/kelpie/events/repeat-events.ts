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
   * `changed`: the run makes this earlier effect with another argument. `replaced`: it makes another effect in its place. `omitted`: it ends without
   * it. For a record without an input, `state`: the stored state has changed; `unordered`: it has a parallel namesake, and reads have come or gone.
   * `skipped` is only in stored traces: a reminder has given up, by returning without any call.
   */
  readonly how: 'changed' | 'replaced' | 'omitted' | 'state' | 'unordered' | 'skipped';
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
  /** It is listed for an operator, since its error will not pass by itself or has lasted for `finishMicros`. Kelpie still retries it. */
  | ({ readonly type: 'operation.stall'; readonly code: string; readonly effects: number } & Operation)
  /** An operator has it run again now. */
  | ({ readonly type: 'operation.retry' } & Operation)
  /** The node begins to store an operator's drop of an unfinished operation, and has stored it. */
  | ({ readonly type: 'operation.dropping' } & Operation)
  | ({ readonly type: 'operation.drop' } & Operation)
  /** The actor refuses waiting calls that would write, since it has a listed operation. */
  | { readonly type: 'operation.block'; readonly actor: string; readonly calls: number }
  /** The actor turns back this waiting call, since its own operation waits for `caller`. */
  | { readonly type: 'call.cycle'; readonly actor: string; readonly request: string; readonly caller: string };

const SAME_EFFECTS = [
  'make the same effects in every run',
  "take values from outside of Kelpie, and state that a cycle of calls may change, through ctx.record('name', null, () => value)",
  'under startNode, run node --import kelpie-dst/kelpie/register for libraries such as uuid',
].join('; ');

const DECLARE_INPUT = "declare what the record depends on, as in ctx.record('charge', { cents }, (input, key) => charge(input, key))";

export const remedyOf = (how: CallMismatch['how']): string => (how === 'state' || how === 'unordered' ? DECLARE_INPUT : SAME_EFFECTS);

export function mismatchText({ actor, target, operation, how }: CallMismatch): string {
  const effect = actor === target ? `record ${operation}` : `call of ${operation} of ${target}`;
  const difference = {
    changed: `makes its ${effect} with another ${actor === target ? 'input' : 'argument'} than before`,
    replaced: `makes another effect in place of its earlier ${effect}`,
    omitted: `ends without its earlier ${effect}, which is not undone`,
    state: `finds another state than before, so its ${effect} may no longer be the same work`,
    unordered: `cannot tell its parallel records ${operation} apart`,
    skipped: `succeeds without its earlier ${effect}, which may have taken effect`,
  }[how];
  return `${actor} runs again and ${difference}`;
}

export const REPEAT_SENTENCES: Sentences<RepeatEvent> = {
  'call.mismatch': mismatchText,
  'operation.interrupt': ({ actor, operation, code }) => `${operation} of ${actor} is interrupted after a possible effect: ${code}`,
  'operation.resume': ({ actor, operation }) => `${actor} continues its unfinished ${operation}`,
  'operation.finish': ({ actor, operation, outcome }) => `${actor} has finished its ${operation}: ${outcome}`,
  'operation.stall': ({ actor, operation, code }) => `${operation} of ${actor} stalls, and is listed for an operator: ${code}`,
  'operation.retry': ({ actor, operation }) => `retries ${operation} of ${actor} for an operator`,
  'operation.dropping': ({ actor, operation }) => `begins to drop ${operation} of ${actor}`,
  'operation.drop': ({ actor, operation }) => `drops ${operation} of ${actor}`,
  'operation.block': ({ actor, calls }) => `${actor} has a stalled operation, and refuses calls that would write: ${calls}`,
  'call.cycle': ({ actor, caller }) => `${actor} turns back a call of ${caller}, since they wait for each other`,
};
