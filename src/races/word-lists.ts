/**
 * The words by which 0.6.0 guessed what a route, a field or a header means. They apply without `ignoresNames`, so that released descriptions keep
 * their verdicts. This file is frozen: add no word, and remove none.
 */
import { isObject } from '../core/values.js';

export const SAYS_IT_REMOVES = /log.?out|sign.?out|revoke/i;
/** No experiment tells a code that is only checked off from a session that is only deleted. So these words keep the error. */
export const SAYS_IT_REDEEMS = /code|otp|pin\b|nonce|verif|confirm|redeem|consume|claim|lock|lease|book|reserv/i;
export const DELETION_EVENT = /^[a-z_.:]+[.:](?:delete|remove|restore)d?$/i;
/** Fields that select, guard or authorize an update, and are not its data. */
export const NO_DATA = /^_|^(?:id|uuid)$|_id$|Id$|[vV]ersion|[rR]evision|[pP]ass|[sS]ecret|[tT]oken|[kK]ey$/;
export const CREDENTIAL_HEADER = /auth|token|api-?key/i;

/** A GraphQL mutation may return its expected errors as a member of a union, or in a list beside its result. */
function isTypedError(payload: unknown): boolean {
  if (!isObject(payload)) return false;
  const { __typename: type, errorCode, userErrors, errors } = payload as Readonly<Record<string, unknown>>;
  const isErrorType = typeof type === 'string' && /(?:Error|ErrorResult|Exception|Failure)$/.test(type);
  const hasOnlyCode = type === undefined && typeof errorCode === 'string' && !('id' in payload);
  return isErrorType || hasOnlyCode || [userErrors, errors].some((list) => Array.isArray(list) && list.length > 0);
}

/** A record may have a field `error` or `errors` too, so these count only in the envelopes of GraphQL and JSON-RPC, or alone. */
export function failsByWords(body: unknown): boolean {
  if (!isObject(body)) return false;
  const { ok, success, error, errors, jsonrpc, data } = body as Readonly<Record<string, unknown>>;
  const isEnvelope = jsonrpc !== undefined || Object.keys(body).every((key) => /^(?:errors?|data|extensions|message)$/.test(key));
  if (isEnvelope && isObject(data) && !Array.isArray(data) && Object.values(data).some(isTypedError)) return true;
  return ok === false || success === false || (isEnvelope && (Boolean(error) || (Array.isArray(errors) && errors.length > 0)));
}
