/** Tells a compensation from the report of a failure by its argument: a report says something new, and a compensation does not. */
import { crc32c } from '../../core/frame.js';
import type { OutgoingCall } from '../calls/call.js';
import type { ActorKey } from '../values/ids.js';
import { type Json, utf8 } from '../values/json.js';
import { callDigest } from './nested-call.js';

type Value = string | number | boolean;

/** A run keeps the values of all its effects, and each may come from a megabyte. */
const VALUES_MAX = 1_000;
const STRING_LENGTH_MAX = 64;

/** A call that has changed its actor. */
export interface Effect {
  readonly target: ActorKey;
  readonly digest: string;
  readonly values: ReadonlySet<Value>;
}

/** Numbers lose their signs, and a long string is replaced by its checksum. */
function comparable(value: Value): Value {
  if (typeof value === 'number') return Math.abs(value);
  return typeof value === 'string' && value.length > STRING_LENGTH_MAX ? `#${crc32c(utf8(value))}` : value;
}

/** The outer ones first. It has no recursion, since a legal argument may be nested too deeply for that. */
function valuesIn(json: Json): Value[] {
  const values: Value[] = [];
  const containers: object[] = [[json]];
  for (const container of containers) {
    for (const item of Object.values(container) as readonly Json[]) {
      if (item === null) continue;
      if (typeof item === 'object') containers.push(item);
      else if (values.push(comparable(item)) === VALUES_MAX) return values;
    }
  }
  return values;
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
