/** Calls that change something elsewhere, as facts. */
import { isObject } from '../../../core/values.js';
import type { JsonValue } from '../../../simulation/sim.js';
import { isReadMethod } from '../../../wire/http.js';
import type { Fact } from '../../facts.js';
import { callSource, partsOf, structured } from '../../sources.js';
import type { Call } from './calls.js';

/** A service that fetches an access token twice has done no harm. */
const FETCHES_TOKEN = /^[^?]*\/(?:oauth\d?|(?:access_)?token)\/?(?:\?|$)/;
/** Providers take a key as a header, under a name of their own, or as a field of the body. */
const IDEMPOTENCY_FIELD = /idempoten(?:cy|ce)[_-]?(?:key|token)$|^paypal-request-id$/i;

const contentOfCall = ({ body, headers }: Call): unknown => structured(body, headers.get('content-type'));

function isGraphQlQuery({ body }: Call): boolean {
  const { query } = structured(body) as { readonly query?: unknown };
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

export function callFacts(calls: readonly Call[]): readonly Fact[] {
  const writing = calls.filter((call) => !isReadMethod(call.method) && !FETCHES_TOKEN.test(call.path) && !isGraphQlQuery(call));
  const identities = writing.map(identityOf);
  return writing.filter((_call, at) => identities.indexOf(identities[at] ?? '') === at).map(factOf);
}
