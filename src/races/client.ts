/** Sends one request to the service, on a connection of its own. */
import http from 'node:http';
import type { JsonValue } from '../simulation/sim.js';
import type { RaceHeaders, RaceRequest, RaceResponse } from './definition.js';
import { structured } from './sources.js';

/** Longer than any lock timeout that a service is likely to have. */
const RESPONSE_TIMEOUT_MS = 120_000;

function encoded(body: unknown): readonly [body: string | Uint8Array | undefined, headers: RaceHeaders] {
  if (body === undefined || body === null) return [undefined, {}];
  if (typeof body === 'string' || body instanceof Uint8Array) return [body, {}];
  if (body instanceof URLSearchParams) return [body.toString(), { 'content-type': 'application/x-www-form-urlencoded' }];
  return [JSON.stringify(body), { 'content-type': 'application/json' }];
}

/** A redirect has its result in `Location`. The app's own origin is left out, since it differs between instances. */
export function contentOf({ body, headers: { location } }: RaceResponse, apps: readonly string[]): JsonValue {
  if (typeof location !== 'string') return body as JsonValue;
  const target = location.replace(/^https?:\/\/([^/:]+)(?::\d+)?/, (origin, host: string) => (apps.includes(host) ? '' : origin));
  return { location: target, ...(body !== '' && { body: body as JsonValue }) };
}

export interface Exchange {
  /** Never rejects. Without a response, the status is 0 and the body says why. */
  readonly response: Promise<RaceResponse>;
  disconnect(): void;
}

export function send(url: URL, [method, path, given, headers]: RaceRequest): Exchange {
  const [body, usual] = encoded(given);
  const request = http.request({
    host: url.hostname,
    port: url.port,
    method: method.toUpperCase(),
    // What is encoded already stays so.
    path: url.pathname.replace(/\/$/, '') + path.replace(/[^!-~]+/g, encodeURIComponent),
    headers: { ...usual, ...(body === undefined ? {} : { 'content-length': Buffer.byteLength(body) }), ...headers },
    agent: false,
  });
  const timer = setTimeout(() => request.destroy(new Error(`no response in ${RESPONSE_TIMEOUT_MS / 1_000} s`)), RESPONSE_TIMEOUT_MS);
  const response = new Promise<RaceResponse>((resolve) => {
    const failed = ({ message }: Error): void => resolve({ status: 0, headers: {}, body: message });
    request.on('error', failed).on('response', (message) => {
      const parts: Buffer[] = [];
      message.on('data', (part: Buffer) => parts.push(part));
      message.on('error', failed).on('end', () => {
        const text = Buffer.concat(parts).toString();
        resolve({ status: message.statusCode ?? 0, headers: message.headers, body: structured(text, message.headers['content-type']) });
      });
    });
  }).finally(() => clearTimeout(timer));
  request.end(body);
  return { response, disconnect: () => void request.destroy(new Error('the client has disconnected')) };
}
