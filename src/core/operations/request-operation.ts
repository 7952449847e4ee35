/**
 * Names the operation of an HTTP request, for protocols in which one path serves many. Steps, reports and `races` show that name after the
 * path, as in `POST / (SendMessage)`.
 */
import { awsOperationOf } from './aws.js';
import { graphQlOperationOf } from './graphql.js';
import { jsonRpcOperationOf } from './json-rpc.js';
import type { HttpRequest, RequestOperation } from './request.js';

/** Of a request that is read from its bytes. A longer body names nothing. */
export const NAMING_BYTES_MAX = 32_768;

const NAME_LENGTH_MAX = 80;
const NOT_IN_NAME = /[^\w.:/$+@-]/g;
const SHOWN_NAME = /(\/\S*) \([\w.:/$+@#-]+\)/g;
const REQUEST = /^([A-Z]{3,7}) (\S+) HTTP\/1\.[01]\r\n((?:[^\r]+\r\n)*)\r\n/;
const ROUTE = /^\S*(?: \S+)?/;
/** The SDK adds it to requests of S3. */
const NAME_IN_QUERY = /[?&]x-id=\w+$/;
const CHUNK_SIZE = /^([\da-f]+)\r\n/i;

function jsonIn(body: string): unknown {
  if (!/"(?:query|operationName|jsonrpc)"/.test(body)) return undefined;
  try {
    return JSON.parse(body);
  } catch {
    return undefined;
  }
}

/** A batch has the names of all its members, and reads if all of them do. */
function operationInJson(content: unknown): RequestOperation | undefined {
  const members: readonly unknown[] = Array.isArray(content) ? content : [content];
  const all = members.flatMap((member) => graphQlOperationOf(member) ?? jsonRpcOperationOf(member) ?? []);
  if (all.length === 0 || all.length < members.length) return undefined;
  return { name: [...new Set(all.map(({ name }) => name))].sort().join('+'), isRead: all.every(({ isRead }) => isRead) };
}

function operationInBody({ headers, body }: HttpRequest): RequestOperation | undefined {
  const isDocument = /^application\/graphql(?:;|$)/.test(headers.get('content-type') ?? '');
  return operationInJson(isDocument ? { query: body } : jsonIn(body));
}

/** Undefined if its method and path say all. */
export function requestOperationOf(request: HttpRequest): RequestOperation | undefined {
  const operation = awsOperationOf(request) ?? (request.method === 'POST' ? operationInBody(request) : undefined);
  return operation && { ...operation, name: operation.name.replace(NOT_IN_NAME, '_').slice(0, NAME_LENGTH_MAX) };
}

/** The request that begins with this string, which has one character for each byte. Of a body in chunks, it has the first. */
export function requestBegunBy(start: string): HttpRequest | undefined {
  const [head, method, path, fields] = REQUEST.exec(start) ?? [];
  if (head === undefined || method === undefined || path === undefined || fields === undefined) return undefined;
  const headers = new Map([...fields.matchAll(/^([^:]+): *(.*)\r\n/gm)].map(([, name = '', value = '']) => [name.toLowerCase(), value]));
  const rest = start.slice(head.length);
  const [sizeLine, size = ''] = (headers.get('transfer-encoding') === 'chunked' && CHUNK_SIZE.exec(rest)) || [];
  const body = sizeLine === undefined ? rest : rest.slice(sizeLine.length, sizeLine.length + Number.parseInt(size, 16));
  return { method, path, headers, body };
}

/** The operation of the request that begins with this string. */
export function operationBegunBy(start: string): RequestOperation | undefined {
  const request = requestBegunBy(start);
  return request && requestOperationOf(request);
}

/** @param route a method and a path, which a body may follow */
export const withOperation = (route: string, name: string | undefined): string =>
  name === undefined ? route : route.replace(ROUTE, (start) => `${start.replace(NAME_IN_QUERY, '')} (${name})`);

/** Undoes `withOperation` within a longer string. */
export const withoutOperations = (text: string): string => (text.includes(' (') ? text.replace(SHOWN_NAME, '$1') : text);
