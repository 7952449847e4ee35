/** Finds the JWTs in the text of a recorded request, and prolongs those that would not outlast a trial. */
import { createHmac } from 'node:crypto';
import type { Exchange } from './journal.js';

/** A token must outlast the start of the service and a trial. */
export const VALID_MS_MIN = 30_000;
const PROLONGED_SECONDS = 86_400;
const HASHES = ['sha256', 'sha384', 'sha512'];
const EXPIRY = /(?<="exp":\s*)\d+/;

/** Its group is the payload. */
export const JWT = /\beyJ[\w-]+\.(eyJ[\w-]+)\.[\w-]*/g;

export const claimsOf = (payload: string): string => Buffer.from(payload, 'base64url').toString();

function prolonged(token: string, { atMs, env }: Exchange): string {
  const [header, payload = '', signature] = token.split('.');
  const expiry = Number(EXPIRY.exec(claimsOf(payload))?.[0] ?? Infinity);
  const leftMs = expiry * 1_000 - atMs;
  if (leftMs <= 0 || leftMs > 2 * VALID_MS_MIN) return token;
  const signers = Object.values(env).flatMap((secret) =>
    HASHES.map((hash) => (text: string) => createHmac(hash, secret).update(text).digest('base64url')),
  );
  const sign = signers.find((one) => one(`${header}.${payload}`) === signature);
  const claims = claimsOf(payload).replace(EXPIRY, String(expiry + PROLONGED_SECONDS));
  const signed = `${header}.${Buffer.from(claims).toString('base64url')}`;
  return sign === undefined ? token : `${signed}.${sign(signed)}`;
}

/** Tests may sign a token for a few seconds. If its secret is one of the app's variables, it is signed again for a day. */
export function withProlongedTokens(exchange: Exchange): Exchange {
  const headers = JSON.stringify(exchange.headers).replace(JWT, (token) => prolonged(token, exchange));
  return { ...exchange, headers: JSON.parse(headers) as Exchange['headers'] };
}
