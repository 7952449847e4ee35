/** The HTTP requests for a generated request: each of the ways in which users may write it, and mistakes that they make with it. */
import { named, PROFILES, type Request, textOf } from '../../invariants/clients/requests/request.js';
import type { Random } from '../../src/core/ports.js';

export interface Call {
  readonly method: string;
  readonly path: string;
  readonly body?: string | Uint8Array<ArrayBuffer>;
  readonly headers: Readonly<Record<string, string>>;
}

export const STREAM = 'text/event-stream';

const WAYS_TO_SEND: readonly Call['headers'][] = [
  { prefer: 'respond-async' },
  { prefer: 'wait=0' },
  { prefer: 'wait=1' },
  { prefer: 'wait=5' },
  { prefer: 'wait=5', accept: STREAM },
];

export const get = (path: string, headers: Call['headers'] = {}): Call => ({ method: 'GET', path, headers });
export const blockPath = (agent: string, label: string): string => `/v1/agents/${agent}/blocks/${encodeURIComponent(label)}`;

export function callOf(request: Request, random: Random): Call {
  const agent = `/v1/agents/${request.target}`;
  const keyed = (method: string, path: string, body?: unknown, headers: Call['headers'] = {}): Call => ({
    method,
    path,
    ...(body !== undefined && { body: JSON.stringify(body) }),
    headers: {
      'idempotency-key': random.chance(1, 4) ? `"${request.key}"` : request.key,
      ...(body !== undefined && { 'content-type': 'application/json' }),
      ...headers,
    },
  });
  switch (request.action) {
    case 'create':
      return keyed('POST', '/v1/agents', { id: request.target, ...named(PROFILES, request.profile)[0] });
    case 'update': {
      const [profile] = named(PROFILES, request.profile);
      const [block] = profile.name === undefined && profile.blocks?.length === 1 ? profile.blocks : [];
      if (block === undefined) return keyed('PATCH', agent, { ...profile, ...(random.chance(1, 2) && { version: 99 }) });
      const path = blockPath(request.target, block.label);
      return block.text === null ? keyed('DELETE', path) : keyed('PUT', path, { text: block.text });
    }
    case 'delete':
      return keyed('DELETE', agent);
    case 'get':
      return get(agent);
    case 'send':
      return keyed('POST', `${agent}/messages`, { text: textOf(request.text) }, random.pick(WAYS_TO_SEND));
    case 'read':
      return get(`${agent}/messages/${request.message}?incarnation=${request.incarnation}`);
    case 'list':
      return get(`/v1/agents?limit=${request.limit}${request.after === null ? '' : `&after=${request.after}`}`);
    case 'add':
      return keyed('POST', `/v1/actors/counter/${request.target}/add`, request.amount);
    case 'load':
      return get('/metrics');
    default:
      throw new RangeError(`these nodes have no sandboxes, so they cannot ${request.action}`);
  }
}

export interface Mistake {
  readonly what: string;
  /** Undefined for an error after which the client should try again. */
  readonly code: string | undefined;
  readonly call: Call;
}

const NESTING_MAX = 200;
const NOT_UTF8 = Uint8Array.from([...new TextEncoder().encode('{"text":"'), 0xe9, 0x22, 0x7d]);

/** A call that the node must reject. The reference model notices if it has an effect all the same, since its key is another. */
export function mistakeOf(right: Call, random: Random): Mistake {
  const call = { ...right, headers: { ...right.headers, 'idempotency-key': 'mistake' } };
  const withHeader = (name: string, value: string): Call => ({ ...call, headers: { ...call.headers, [name]: value } });
  const unauthorized: readonly Mistake[] = [
    { what: 'an empty token', code: 'unauthorized', call: withHeader('authorization', '') },
    { what: 'a part of the token', code: 'unauthorized', call: withHeader('authorization', 'Bearer a') },
  ];
  if (call.body === undefined) return random.pick(unauthorized);
  const bodies: Readonly<Record<string, NonNullable<Call['body']>>> = {
    'a body that is cut off': '{"text":',
    'a field that comes twice': '{"text":"a","text":"b"}',
    'a number that would change': '9007199254740993',
    'bytes that are not UTF-8': NOT_UTF8,
    'a value that is nested too deeply': `${'['.repeat(NESTING_MAX + 1)}1${']'.repeat(NESTING_MAX + 1)}`,
  };
  return random.pick([
    ...unauthorized,
    // Another node may have the type, or get it with its next version.
    { what: 'an unknown namespace', code: undefined, call: { ...call, method: 'POST', path: '/v1/actors/unknown/one/add' } },
    { what: 'an unknown route', code: 'not-found', call: { ...call, path: '/v1/unknown' } },
    { what: 'another type of content', code: 'invalid-argument', call: withHeader('content-type', 'text/plain') },
    ...Object.entries(bodies).map(([what, body]) => ({ what, code: 'invalid-argument', call: { ...call, body } })),
  ]);
}
