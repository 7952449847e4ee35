/** Whether a request has succeeded, by its status and, as in GraphQL, by its body. */
import { isObject } from '../../core/values.js';
import type { Result } from '../observation.js';
import type { JsonValue } from '../../simulation-api/sim.js';

type Response = Pick<Result, 'status' | 'body' | 'failsInBody'>;

/** By these a service says: somebody else was faster, try again. */
const CONFLICT_STATUSES: readonly number[] = [409, 412, 423, 429, 503];

export const isConflict = ({ status }: Response): boolean => CONFLICT_STATUSES.includes(status);

/** By the status alone. */
export const isSuccess = ({ status }: Pick<Result, 'status'>): boolean => status > 0 && status < 400;

/** The errors that the specifications of GraphQL and JSON-RPC define. */
const OF_GRAPHQL: JsonValue = { errors: [{ message: '*' }] };
const OF_JSON_RPC: JsonValue = { jsonrpc: '*', error: '*' };
const GRAPHQL_FIELDS: readonly string[] = ['data', 'errors', 'extensions'];

/** @param pattern an entry of the option `rejections` */
export function matchesBody(body: unknown, pattern: JsonValue): boolean {
  if (pattern === '*') return Array.isArray(body) ? body.length > 0 : Boolean(body);
  if (!isObject(pattern) || !isObject(body)) return body === pattern;
  return Object.entries(pattern).every(([name, inner]) =>
    (name === '*' ? Object.values(body) : [Reflect.get(body, name)]).some((field) => matchesBody(field, inner)),
  );
}

export function failsByProtocol(body: unknown): boolean {
  const isGraphQl = isObject(body) && Object.keys(body).every((name) => GRAPHQL_FIELDS.includes(name));
  return matchesBody(body, isGraphQl ? OF_GRAPHQL : OF_JSON_RPC);
}

const failsInBody = (response: Response): boolean => response.failsInBody ?? failsByProtocol(response.body);

export const isAccepted = (response: Response): boolean => isSuccess(response) && !failsInBody(response);

export const isRejected = (response: Response): boolean => response.status !== 0 && !isAccepted(response);

/** The status as it is compared and shown. */
export function statusOf(response: Response | undefined): string {
  if (response === undefined || response.status === 0) return 'no response';
  return `${response.status}${isSuccess(response) && failsInBody(response) ? ' (error)' : ''}`;
}
