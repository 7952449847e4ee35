/**
 * Keeps signatures valid. Stripe signs each attempt again, and its library rejects a signature after five minutes. So a description with a signed
 * request is evaluated again before each attempt. Other descriptions are evaluated once, since a random idempotency key must stay the same.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Caveat } from '../../core/run.js';
import { isObject } from '../../core/values.js';
import { type Field, fieldsOf } from '../bodies.js';
import type { RaceRequest } from '../definition.js';
import { structured } from '../sources.js';

type Requests = ReadonlyMap<string, RaceRequest>;

/** Of a header, a query parameter or a field, such as `paypal-transmission-sig`, `X-Amz-Signature` and the `Signature` of SNS. */
const SIGNATURE = /signature|hmac|(?:^|[-_])sign?$/i;
const SIGNATURE_HEADER = new RegExp(`${SIGNATURE.source}|verification`, 'i');
/** The schemes of AWS, Azure, Hawk, OAuth 1 and HTTP Signatures. */
const SIGNED_AUTHORIZATION = /^(?:\S*hmac|hawk |signature |sharedkey)|signature=/i;
/** Beside a signature in the query or the body, these change with it. */
const OF_ATTEMPT = /timestamp|nonce|expires|date$|^(?:ts|token)$/i;
/** Such as `webhook-id` and `x-github-delivery`. A receiver recognizes a repeated event by them. */
const IDENTITY_HEADER = /idempoten|[-_]id$|delivery/;
const JWT_PAYLOAD = /\beyJ[\w-]+\.(eyJ[\w-]+)\./;
/** That of Stripe, Slack and Standard Webhooks. */
const TOLERANCE_MS = 300_000;

function isExpiredJwt(header: string): boolean {
  const payload = JWT_PAYLOAD.exec(header)?.[1] ?? '';
  const claims = structured(Buffer.from(payload, 'base64url').toString());
  return isObject(claims) && 'exp' in claims && Number(claims.exp) * 1_000 <= Date.now();
}

const isSignature = ([name]: Field): boolean => SIGNATURE.test(name);
const queryOf = (path: string): readonly Field[] => [...new URLSearchParams(path.split('?')[1])];

/** The headers with a signature or an expired JWT. Mailgun has its signature in the body, and a signed URL in the query. */
function signaturesOf([, path, body, headers = {}]: RaceRequest): readonly unknown[] {
  const isSigning = ([name, value]: readonly [string, string]): boolean =>
    SIGNATURE_HEADER.test(name) || (name === 'authorization' && SIGNED_AUTHORIZATION.test(value)) || isExpiredJwt(value);
  return [
    ...Object.entries(headers).filter(isSigning),
    ...[...queryOf(path), ...fieldsOf(body, headers['content-type'])].filter(isSignature),
  ];
}

const withoutAttempt = (fields: readonly Field[]): readonly Field[] =>
  fields.some(isSignature) ? fields.filter((field) => !isSignature(field) && !OF_ATTEMPT.test(field[0])) : fields;

/** What all attempts of one event have in common. */
function eventOf([method, path, body, headers = {}]: RaceRequest): unknown {
  const fields = fieldsOf(body, headers['content-type']);
  const content = fields.some(isSignature) ? withoutAttempt(fields) : body;
  return [
    method,
    path.split('?')[0],
    withoutAttempt(queryOf(path)),
    content,
    Object.entries(headers).filter(([name]) => IDENTITY_HEADER.test(name)),
  ];
}

function hasSameSignatures(request: RaceRequest, renewed: RaceRequest = request): boolean {
  return isDeepStrictEqual(signaturesOf(request), signaturesOf(renewed));
}

const staleSignature = (name: string): Caveat => ({
  id: `races/stale-signature/${name}`,
  text: `${name} was sent with a signature older than five minutes, because 'requests' gives it another id or body at each call. Make those in 'setUp', and only sign in 'requests'.`,
});

export class SignedRequests {
  readonly #evaluate: () => Requests;
  readonly #onCaveat: (caveat: Caveat) => void;
  #requests: Requests;
  #evaluatedMs = Date.now();
  #hasTrialSent = false;

  /** @param evaluate calls the functions of the description again */
  constructor(requests: Requests, evaluate: () => Requests, onCaveat: (caveat: Caveat) => void) {
    this.#requests = requests;
    this.#evaluate = evaluate;
    this.#onCaveat = onCaveat;
  }

  beginTrial(): void {
    this.#hasTrialSent = false;
  }

  /** The request as it is to be sent now. Undefined if the description has none of that name. */
  attemptOf(name: string): RaceRequest | undefined {
    const isFirst = !this.#hasTrialSent;
    this.#hasTrialSent = true;
    if (isFirst) this.#renewAll();
    const request = this.#requests.get(name);
    return isFirst || request === undefined ? request : this.#signedAgain(name, request);
  }

  /** A new trial may have new ids and bodies. Requests may share those, so all are replaced together. */
  #renewAll(): void {
    const signed = [...this.#requests].filter(([, request]) => signaturesOf(request).length > 0);
    if (signed.length === 0) return;
    const renewed = this.#evaluate();
    if (signed.every(([name, request]) => hasSameSignatures(request, renewed.get(name)))) return;
    this.#requests = renewed;
    this.#evaluatedMs = Date.now();
  }

  /** Within a trial, a retry or a second copy must stay the same event. */
  #signedAgain(name: string, request: RaceRequest): RaceRequest {
    if (signaturesOf(request).length === 0) return request;
    const renewed = this.#evaluate().get(name);
    if (renewed === undefined || hasSameSignatures(request, renewed)) return request;
    if (isDeepStrictEqual(eventOf(request), eventOf(renewed))) return renewed;
    if (Date.now() - this.#evaluatedMs > TOLERANCE_MS) this.#onCaveat(staleSignature(name));
    return request;
  }
}
