/** The operations of the requests that a process sends, for its events. */
import type http from 'node:http';
import { NAMING_BYTES_MAX, operationBegunBy, requestOperationOf } from '../../core/operations/request-operation.js';
import { isObject } from '../../core/values.js';

/** What a request has written while it has no socket. */
interface Unsent {
  readonly outputData: readonly { readonly data: string | Uint8Array }[];
}

const startOf = (data: string | Uint8Array): string =>
  typeof data === 'string' ? data.slice(0, NAMING_BYTES_MAX) : Buffer.from(data.subarray(0, NAMING_BYTES_MAX)).toString('latin1');

const headersIn = (entries: Iterable<readonly unknown[]>): Map<string, string> =>
  new Map(Array.from(entries, ([name, value]) => [String(name).toLowerCase(), typeof value === 'string' ? value : '']));

/** Headers may name it at once. A body does so only when it is written. */
export function namerOfRequest(request: http.ClientRequest): () => string | undefined {
  const { method, path } = request;
  let name = requestOperationOf({ method, path, headers: headersIn(Object.entries(request.getHeaders())), body: '' })?.name;
  if (name === undefined && method === 'POST') {
    request.once('socket', () => {
      const written = (request as unknown as Unsent).outputData.map(({ data }) => startOf(data));
      name = operationBegunBy(written.join(''))?.name;
    });
  }
  return () => name;
}

export function nameOfFetch(method: string, url: URL, init: RequestInit | undefined): string | undefined {
  const { headers: given, body } = init ?? {};
  // To read another iterable would use it up.
  const isListed = Array.isArray(given) || (isObject(given) && 'getSetCookie' in given);
  const headers = headersIn(isListed ? (given as Iterable<readonly unknown[]>) : Object.entries(given ?? {})).set('host', url.host);
  const start = typeof body === 'string' || body instanceof Uint8Array ? startOf(body) : '';
  return requestOperationOf({ method: method.toUpperCase(), path: url.pathname + url.search, headers, body: start })?.name;
}
