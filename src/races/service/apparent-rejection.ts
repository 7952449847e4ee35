/** Guesses from its fields that a body reports a failure. A guess decides no verdict: it only asks the user to declare `rejections`. */
import { isObject } from '../../core/values.js';

/** A GraphQL mutation may return its expected errors as a member of a union, or in a list beside its result. */
function isTypedError(payload: unknown): boolean {
  if (!isObject(payload)) return false;
  const { __typename: type, errorCode, userErrors, errors } = payload as Readonly<Record<string, unknown>>;
  const isErrorType = typeof type === 'string' && /(?:Error|ErrorResult|Exception|Failure)$/.test(type);
  const hasOnlyCode = type === undefined && typeof errorCode === 'string' && !('id' in payload);
  return isErrorType || hasOnlyCode || [userErrors, errors].some((list) => Array.isArray(list) && list.length > 0);
}

/** A record may have a field `error` or `errors` too, so these count only in the envelopes of GraphQL and JSON-RPC, or alone. */
export function looksLikeRejection(body: unknown): boolean {
  if (!isObject(body)) return false;
  const { ok, success, error, errors, jsonrpc, data } = body as Readonly<Record<string, unknown>>;
  const isEnvelope = jsonrpc !== undefined || Object.keys(body).every((key) => /^(?:errors?|data|extensions|message)$/.test(key));
  if (isEnvelope && isObject(data) && !Array.isArray(data) && Object.values(data).some(isTypedError)) return true;
  return ok === false || success === false || (isEnvelope && (Boolean(error) || (Array.isArray(errors) && errors.length > 0)));
}
