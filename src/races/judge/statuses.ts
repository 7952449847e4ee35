/** Whether a request has succeeded, by its status and, as in GraphQL, by its body. */
import { isObject } from '../../core/values.js';
import type { Result } from '../observation.js';

type Response = Pick<Result, 'status' | 'body'>;

/** By these a service says: somebody else was faster, try again. */
const CONFLICT_STATUSES: readonly number[] = [409, 412, 423, 429, 503];

export const isConflict = ({ status }: Response): boolean => CONFLICT_STATUSES.includes(status);

/** By the status alone. */
export const isSuccess = ({ status }: Pick<Result, 'status'>): boolean => status > 0 && status < 400;

/** A GraphQL mutation may return its expected errors as a member of a union, or in a list beside its result. */
function isTypedError(payload: unknown): boolean {
  if (!isObject(payload)) return false;
  const { __typename: type, errorCode, userErrors, errors } = payload as Readonly<Record<string, unknown>>;
  const isErrorType = typeof type === 'string' && /(?:Error|ErrorResult|Exception|Failure)$/.test(type);
  const hasOnlyCode = type === undefined && typeof errorCode === 'string' && !('id' in payload);
  return isErrorType || hasOnlyCode || [userErrors, errors].some((list) => Array.isArray(list) && list.length > 0);
}

/** A record may have a field `error` or `errors` too, so these count only in the envelopes of GraphQL and JSON-RPC, or alone. */
function failsInBody({ body }: Response): boolean {
  if (!isObject(body)) return false;
  const { ok, success, error, errors, jsonrpc, data } = body as Readonly<Record<string, unknown>>;
  const isEnvelope = jsonrpc !== undefined || Object.keys(body).every((key) => /^(?:errors?|data|extensions|message)$/.test(key));
  if (isEnvelope && isObject(data) && !Array.isArray(data) && Object.values(data).some(isTypedError)) return true;
  return ok === false || success === false || (isEnvelope && (Boolean(error) || (Array.isArray(errors) && errors.length > 0)));
}

export const isAccepted = (response: Response): boolean => isSuccess(response) && !failsInBody(response);

export const isRejected = (response: Response): boolean => response.status !== 0 && !isAccepted(response);

/** The status as it is compared and shown. */
export function statusOf(response: Response | undefined): string {
  if (response === undefined || response.status === 0) return 'no response';
  return `${response.status}${isSuccess(response) && failsInBody(response) ? ' (error)' : ''}`;
}
