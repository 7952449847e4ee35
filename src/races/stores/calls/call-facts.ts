/** Calls that change something elsewhere, as facts. */
import { isObject } from '../../../core/values.js';
import type { JsonValue } from '../../../simulation/sim.js';
import { isReadMethod } from '../../../wire/http.js';
import { type Excuse, type Fact, sourcesOf } from '../../facts.js';
import { groupedBy, leavesIn } from '../../judge/paths.js';
import { isRejected } from '../../judge/statuses.js';
import { callSource, partsOf, structured } from '../../sources.js';
import type { Call } from './calls.js';

const CREDENTIAL_HEADER = /auth|token|api-?key/i;
/** Providers take a key as a header, under a name of their own, or as a field of the body. */
const IDEMPOTENCY_FIELD = /idempoten(?:cy|ce)[_-]?(?:key|token)$|^paypal-request-id$/i;

const contentOfCall = ({ body, headers }: Call): unknown => structured(body, headers.get('content-type'));

export function isGraphQlQuery(body: unknown): boolean {
  const { query } = (body ?? {}) as { readonly query?: unknown };
  return typeof query === 'string' && /^\s*(?:query\b[^{]*)?\{/.test(query) && !/\bmutation\b/.test(query);
}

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

function factOf(call: Call): Fact {
  const path = partsOf(call.path);
  return [callSource(call.method, call.peer, call.path), { path, body: contentOfCall(call) } as JsonValue, { name: Object.values(path) }];
}

/** Whether it is a token request of OAuth (RFC 6749), or another call presents a value of its response as a credential. */
function fetchesCredential(call: Call, credentials: readonly string[]): boolean {
  const reply = structured(call.reply ?? '') as JsonValue;
  if (/\bgrant_type\b/.test(call.body + call.path) || (isObject(reply) && 'access_token' in reply && 'expires_in' in reply)) return true;
  const isNew = (value: string): boolean => !credentialsOf(call).includes(value);
  return leavesIn([['', reply]]).some(({ value }) => typeof value === 'string' && credentials.includes(value) && isNew(value));
}

/** Without their schemes, such as `Bearer`. */
function credentialsOf({ headers }: Call): readonly string[] {
  const presented = [...headers].filter(([name]) => CREDENTIAL_HEADER.test(name) && !IDEMPOTENCY_FIELD.test(name));
  return presented.map(([, value]) => value.replace(/^\S+ /, ''));
}

interface CallFacts {
  readonly facts: readonly Fact[];
  readonly excuses: readonly Excuse[];
  /** As in `Outcome`. */
  readonly logins: readonly string[];
  readonly spent: readonly string[];
}

function spentIn(calls: readonly Call[]): readonly string[] {
  // Some providers reject a token with status 200.
  const isRefused = ({ status = 0, reply = '' }: Call): boolean =>
    status < 500 && isRejected({ status, body: structured(reply) as JsonValue });
  const repetitions = [...groupedBy(calls, (call) => JSON.stringify([call.peer, call.path, call.body, credentialsOf(call)])).values()];
  return sourcesOf(repetitions.filter((same) => same.some(isRefused) && !same.every(isRefused)).flatMap((same) => same.map(factOf)));
}

export function callFacts(calls: readonly Call[]): CallFacts {
  const credentials = calls.flatMap(credentialsOf);
  const writing = calls.filter((call) => !isReadMethod(call.method) && !isGraphQlQuery(structured(call.body)));
  const logins = sourcesOf(writing.filter((call) => fetchesCredential(call, credentials)).map(factOf));

  const facts: Fact[] = [];
  const excuses: Excuse[] = [];
  const identities = new Set<string | symbol>();
  for (const call of writing) {
    const fact = factOf(call);
    const identity = identityOf(call);
    if (logins.includes(fact[0])) excuses.push({ what: fact[0], why: 'it only fetches a credential' });
    else if (identities.has(identity)) excuses.push({ what: `a repeated ${fact[0]}`, why: 'its method or its key makes it idempotent' });
    else facts.push(fact);
    identities.add(identity);
  }
  return { facts, excuses, logins, spent: spentIn(writing) };
}
