/** Sends one request to the service, on a connection of its own. */
import http from 'node:http';
import { noteSecrets } from '../../core/secrets/known-secrets.js';
import type { JsonValue } from '../../simulation-api/sim.js';
import { decodedWithin, encoded, firstHalfOf } from '../bodies.js';
import type { RaceHeaders, RaceRequest, RaceResponse } from '../definition.js';
import { TEXT_LENGTH_MAX } from '../judge/digests.js';
import { isTooDeep, RESPONSE_DEPTH_MAX } from '../nesting.js';
import { structured } from '../sources.js';
import type { Sent } from '../trial.js';

/** Longer than any lock timeout that a service is likely to have. */
const RESPONSE_TIMEOUT_MS = 120_000;
const DEEP = Symbol('deep');
const HOLD_MARGIN = 1.5;
/** A string of V8 holds little more. */
const RESPONSE_BYTES_MAX = 500_000_000;
const TOO_LARGE = `the response has more than ${RESPONSE_BYTES_MAX / 1e6} MB, which is the limit of races; request a smaller page, or leave the request out`;
const TOO_DEEP = `the response is nested more than ${RESPONSE_DEPTH_MAX} levels deep, which is the limit of races; request less of it, or leave the request out`;

/** Whether a response exceeds a limit of `races`. Its body then says which. */
export const exceedsLimit = ({ status, body }: Pick<RaceResponse, 'status' | 'body'>): boolean =>
  status === 0 && (body === TOO_LARGE || body === TOO_DEEP);

/** The client of a held request waits longer, so that no hold causes a timeout. @param busyMs how long the holds and all requests may take */
export function outlasting(busyMs: number, sent: Sent): Sent {
  const timeoutMs = Math.ceil(HOLD_MARGIN * busyMs);
  return timeoutMs > RESPONSE_TIMEOUT_MS ? { ...sent, timeoutMs } : sent;
}

/** With names in lower case. A `Headers` or a `Map` has no properties, and would otherwise count as empty. */
export function plainHeaders(headers: RaceHeaders = {}): RaceHeaders {
  const entries = Symbol.iterator in headers ? [...(headers as Iterable<readonly [string, string]>)] : Object.entries(headers);
  return Object.fromEntries(entries.map(([name, value]) => [name.toLowerCase(), value]));
}

/** A redirect has its result in `Location`. The app's own origin is left out, since it differs between instances. */
export function contentOf({ body, headers: { location } }: RaceResponse, apps: readonly string[]): JsonValue {
  if (typeof location !== 'string') return body as JsonValue;
  const target = location.replace(/^https?:\/\/([^/:]+)(?::\d+)?/, (origin, host: string) => (apps.includes(host) ? '' : origin));
  return { location: target, ...(body !== '' && { body: body as JsonValue }) };
}

export const setsCookie = ({ headers }: RaceResponse): boolean =>
  [headers['set-cookie'] ?? []].flat().some((one) => /^[^=]*=[^;]/.test(one));

export interface Received extends RaceResponse {
  /** Of a large response that is compared: a string with all that its content is made from. */
  readonly source?: string;
}

export interface Exchange {
  /** Never rejects. Without a response, the status is 0 and the body says why. */
  readonly response: Promise<Received>;
  disconnect(): void;
}

interface Manner extends Pick<Sent, 'isCut' | 'timeoutMs'> {
  readonly isCompared?: boolean;
}

export function send(
  url: URL,
  [method, path, given, headers]: RaceRequest,
  { isCut, timeoutMs = RESPONSE_TIMEOUT_MS, isCompared = true }: Manner = {},
): Exchange {
  noteSecrets('', path);
  for (const [name, value] of Object.entries(plainHeaders(headers))) noteSecrets(name, value);
  const request = http.request({
    host: url.hostname,
    port: url.port,
    method: method.toUpperCase(),
    // What is encoded already stays so.
    path: url.pathname.replace(/\/$/, '') + path.replace(/[^!-~]+/g, encodeURIComponent),
    headers: plainHeaders(headers),
    agent: false,
  });
  const timer = setTimeout(() => request.destroy(new Error(`no response in ${timeoutMs / 1_000} s`)), timeoutMs);
  const response = new Promise<Received>((resolve) => {
    const failed = ({ message }: Error): void => resolve({ status: 0, headers: {}, body: message });
    request.on('error', failed).on('response', (message) => {
      const parts: Buffer[] = [];
      let bytes = 0;
      message.on('data', (part: Buffer) => {
        parts.push(part);
        bytes += part.length;
        if (Math.max(bytes, Number(message.headers['content-length']) || 0) <= RESPONSE_BYTES_MAX) return;
        failed(new Error(TOO_LARGE));
        request.destroy();
      });
      message.on('error', failed).on('end', () => {
        const text = decodedWithin(RESPONSE_BYTES_MAX, Buffer.concat(parts), message.headers['content-encoding']);
        if (text === undefined) return failed(new Error(TOO_LARGE));
        const { 'content-type': type, location } = message.headers;
        const parsed = structured(text, type, DEEP);
        if (parsed === DEEP && isCompared && isTooDeep(text, RESPONSE_DEPTH_MAX)) return failed(new Error(TOO_DEEP));
        const body = parsed === DEEP ? text : parsed;
        const large = isCompared && text.length > TEXT_LENGTH_MAX && { source: JSON.stringify([type, location]) + text };
        resolve({ status: message.statusCode ?? 0, headers: message.headers, body, ...large });
      });
    });
  }).finally(() => clearTimeout(timer));
  encoded(given).then(
    ([body, type]) => {
      noteSecrets('', body);
      const usual = { 'content-type': type, 'content-length': body === undefined ? undefined : Buffer.byteLength(body) };
      // With the header Expect, Node has sent them already.
      for (const [name, value] of request.headersSent ? [] : Object.entries(usual))
        if (value !== undefined && !request.hasHeader(name)) request.setHeader(name, value);
      if (isCut === true) request.write(firstHalfOf(Buffer.from(body ?? '')));
      else request.end(body);
    },
    (error: Error) => request.destroy(error),
  );
  return { response, disconnect: () => void request.destroy(new Error('the client has disconnected')) };
}
