/** Tells a compensation from the report of a failure by its argument: a report says something new, and a compensation does not. */
import type { OutgoingCall } from '../calls/call.js';
import type { ActorKey } from '../values/ids.js';
import type { Json } from '../values/json.js';
import { callDigest } from './nested-call.js';

type Value = string | number | boolean;

/** A call that has changed its actor. */
export interface Effect {
  readonly target: ActorKey;
  readonly digest: string;
  readonly values: ReadonlySet<Value>;
}

/** Numbers lose their signs. */
function valuesIn(json: Json): Value[] {
  if (json === null) return [];
  if (typeof json === 'object') return Object.values(json).flatMap(valuesIn);
  return [typeof json === 'number' ? Math.abs(json) : json];
}

/** A string in a result may be the id of a booking. A number there is often a count, which would match by accident. */
export const effectOf = (call: OutgoingCall, result: Json): Effect => ({
  target: call.target.key,
  digest: callDigest(call),
  values: new Set([...valuesIn(call.payload), ...valuesIn(result).filter((value) => typeof value === 'string')]),
});

/** Whether the call passes nothing but the values of one earlier effect back to its actor, without being the same call again. */
export function undoesOneOf(call: OutgoingCall, effects: readonly Effect[]): boolean {
  const passed = valuesIn(call.payload);
  if (passed.length === 0) return false;
  const own = callDigest(call);
  return effects.some(
    ({ target, digest, values }) => target === call.target.key && digest !== own && passed.every((one) => values.has(one)),
  );
}
