/** What callers say in headers and in the query, and the fields of their JSON bodies. */
import type { FastifyRequest } from 'fastify';
import { KelpieError } from '../../values/errors.js';
import type { Json } from '../../values/json.js';
import type { Micros } from '../../../core/ports.js';

type Fields = Readonly<Record<string, Json>>;

/** The idempotency key, also in the quotes that its draft standard asks for. The runtime checks its characters. */
export function keyOf({ headers }: FastifyRequest): { readonly key?: string } {
  const key = headers['idempotency-key'];
  if (key === undefined) return {};
  if (typeof key !== 'string') throw new KelpieError('invalid-argument', 'send one header Idempotency-Key, not several');
  return { key: key.replace(/^"(.*)"$/, '$1') };
}

/** `Prefer: wait=SECONDS` and `Prefer: respond-async`, as in RFC 7240. Parameters and other preferences are ignored, as it demands. */
export function preferencesOf({ headers }: FastifyRequest, microsMax: Micros): { readonly waitMicros: Micros; readonly isAsync: boolean } {
  const preferences = String(headers.prefer ?? '')
    .split(',')
    .map((one) => one.replace(/;.*/, '').trim().toLowerCase());
  const seconds = preferences.flatMap((one) => /^wait *= *"?(\d{1,9})"?$/.exec(one)?.[1] ?? [])[0];
  const waitMicros = seconds === undefined ? microsMax : Math.min(microsMax, Number(seconds) * 1_000_000);
  // With wait=0, the sender of a message wants it stored and does not wait for the agent. As a time limit, no request could meet it.
  return {
    waitMicros: waitMicros || microsMax,
    isAsync: waitMicros === 0 || preferences.includes('respond-async'),
  };
}

export const wantsEvents = ({ headers }: FastifyRequest): boolean => /\btext\/event-stream\b/i.test(headers.accept ?? '');

/**
 * The `known` fields of a body. The `readOnly` ones are left out, so that a caller can send back what it has read. Errors: `invalid-argument`
 * when the value is no object, or has any other field.
 */
export function fieldsOf(value: unknown, what: string, known: readonly string[], readOnly: readonly string[] = []): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new KelpieError('invalid-argument', `${what} must be an object in JSON with ${known.join(', ')}`);
  }
  const fields: Fields = Object.fromEntries(Object.entries(value).filter(([field]) => !readOnly.includes(field)));
  const unknown = Object.keys(fields).find((field) => !known.includes(field));
  if (unknown !== undefined) throw new KelpieError('invalid-argument', `${what} has no field ${unknown}; it has ${known.join(', ')}`);
  return fields;
}

/** A whole number in the query or the path; undefined when absent. Errors: `invalid-argument`. */
export function numberIn(text: string | undefined, name: string): number | undefined {
  if (text === undefined) return undefined;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new KelpieError('invalid-argument', `${name} must be a whole number, is ${JSON.stringify(text.slice(0, 80))}`);
}
