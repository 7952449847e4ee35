/** A call that an actor has made, and what is stored beside its outcome. All of this follows from the call itself. */
import { crc32c } from '../../core/frame.js';
import type { Bytes } from '../../core/ports.js';
import type { Call } from '../calls/call.js';
import type { ActorKey, RequestId } from '../values/ids.js';
import { utf8 } from '../values/json.js';
import { type DueTime, dueTimeOf, repeatKeys } from './repeat-keys.js';

export interface NestedCall {
  readonly target: ActorKey;
  readonly request: RequestId;
  readonly digest: string;
  /** Present if the chain of calls began with a reminder. */
  readonly dueTime: DueTime | undefined;
  /** The key for a copy of its outcome: see `repeat-keys.ts`. */
  readonly receipt: Bytes | undefined;
}

/** It finds mistakes and guards against nobody, so a checksum is enough. */
export const digestOfText = (operation: string, argument: string): string => crc32c(utf8(`${operation} ${argument}`)).toString(16);

export const callDigest = ({ operation, payload }: Pick<Call, 'operation' | 'payload'>): string =>
  digestOfText(operation, JSON.stringify(payload));

/** Undefined for the call of a client or the delivery of a reminder. */
export function nestedCallOf(call: Call | null): NestedCall | undefined {
  if (call === null || call.chain.length === 0) return undefined;
  const { actor, request } = call;
  return { target: actor.key, request, digest: callDigest(call), dueTime: dueTimeOf(call), receipt: repeatKeys.receipt(call) };
}
