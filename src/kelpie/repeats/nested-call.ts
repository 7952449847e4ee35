/**
 * A call that an actor has made. Its id is only its number in the run of its caller, so a later run may send another call under the same id. A
 * digest beside the stored outcome shows that. All of this follows from the call itself.
 */
import { crc32c } from '../../core/frame.js';
import type { Call } from '../calls/call.js';
import type { Emitter } from '../emitter.js';
import type { ActorKey, RequestId } from '../values/ids.js';
import { utf8 } from '../values/json.js';
import { type DueTime, dueTimeOf } from './repeat-keys.js';

export interface NestedCall {
  readonly caller: ActorKey;
  readonly target: ActorKey;
  readonly request: RequestId;
  readonly operation: string;
  readonly digest: string;
  /** Present if the chain of calls began with a reminder. */
  readonly dueTime: DueTime | undefined;
}

/** It finds mistakes and guards against nobody, so a checksum is enough. */
export const callDigest = ({ operation, payload }: Pick<Call, 'operation' | 'payload'>): string =>
  crc32c(utf8(`${operation} ${JSON.stringify(payload)}`)).toString(16);

/** Undefined for the call of a client or the delivery of a reminder. */
export function nestedCallOf(call: Call | null): NestedCall | undefined {
  const caller = call?.chain.at(-1);
  if (call === null || caller === undefined) return undefined;
  const { actor, request, operation } = call;
  return { caller, target: actor.key, request, operation, digest: callDigest(call), dueTime: dueTimeOf(call) };
}

/** Reports a call that gets the result of an earlier one with another digest. */
export function compareDigests(
  emitter: Emitter,
  { caller, target, request, operation, digest }: NestedCall,
  earlier: string | undefined,
): void {
  if (earlier === undefined || earlier === digest) return;
  emitter.count('calls.mismatched');
  emitter.emit({ type: 'call.mismatch', actor: caller, request, target, operation, how: 'changed', isRejected: false });
}
