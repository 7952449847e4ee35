/**
 * Calls that the receiver recognizes as one count once.
 *
 * Needed by: a service that repeats a charge after a lost response, with the same `Idempotency-Key`.
 * Must not hide: a repetition with a new key.
 */
import { isObject } from '../../core/values.js';
import { type Call, contentOfCall, IDEMPOTENCY_FIELD, sourceOfCall } from '../stores/calls/calls.js';
import type { Tolerance } from './tolerance.js';

function idempotencyKeyOf(call: Call): string | undefined {
  const content = contentOfCall(call);
  const fields = [...call.headers, ...(isObject(content) ? Object.entries(content) : [])];
  const keys = fields.filter(([name]) => IDEMPOTENCY_FIELD.test(name)).map(([, value]): unknown => value);
  return keys.find((key): key is string => typeof key === 'string' && key !== '');
}

/** Equal for calls that count once. To repeat a PUT or a DELETE changes nothing. */
function identityOf(call: Call): string | symbol {
  const { method, peer, path, body } = call;
  const key = idempotencyKeyOf(call) ?? (method === 'PUT' || method === 'DELETE' ? body : undefined);
  return key === undefined ? Symbol('unique') : `${method} ${peer}${path} ${key}`;
}

export const repeatedCalls: Tolerance = {
  id: 'repeated-calls',
  omitsCalls(writing) {
    const identities = writing.map(identityOf);
    const why = 'its method or its key makes it idempotent';
    const areRepeated = identities.map((identity, at) => identities.indexOf(identity) < at);
    return writing.map((call, at) => (areRepeated[at] === true ? { what: `a repeated ${sourceOfCall(call)}`, why } : undefined));
  },
};
