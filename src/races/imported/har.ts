/** The requests of a HAR 1.2 file, as browsers and proxies export it. */
import { UsageError } from '../../core/usage-error.js';
import type { RaceRequest } from '../definition.js';
import { isReadMethod } from '../../wire/http.js';
import { structured } from '../sources.js';
import { type Fields, fieldsOf, type Imported, isSendable, listOf, stringOf } from './document.js';
import { mayHaveLongNumber } from './exact-numbers.js';
import { type Answer, type Exchanged, needsIn } from './handed-values.js';

/** They describe the recorded connection, or would make the service respond with 304 or compressed. */
const OF_THE_RECORDING =
  /^(?::|sec-|proxy-)|^(?:host|connection|keep-alive|content-length|transfer-encoding|te|accept-encoding|if-none-match|if-modified-since)$/i;
const ASSET = /\.(?:m?js|css|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|ttf|otf|html?|wasm)$/i;
const ASSET_TYPES = /^(?:script|stylesheet|image|font|media|manifest|preflight)$/;

interface Entry {
  readonly method: string;
  readonly url: URL;
  readonly request: Fields;
  readonly response: Fields;
  readonly isAsset: boolean;
}

const LOOPBACK = /^(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1\])$/;

/** Equal for all addresses of one server, with or without TLS. */
const serverOf = ({ hostname, port }: URL): string => `${LOOPBACK.test(hostname) ? 'localhost' : hostname}:${port}`;
const siteOf = ({ hostname }: URL): string => hostname.split('.').slice(-2).join('.');

/** Whether a page of another site has sent it, as to an analytics service. */
function isCrossSite({ url, request }: Entry): boolean {
  const headers = listOf(request['headers']).map(fieldsOf);
  const page = stringOf(headers.find(({ name }) => /^(?:origin|referer)$/i.test(stringOf(name)))?.['value']);
  return URL.canParse(page) && siteOf(new URL(page)) !== siteOf(url);
}

/** An address of the recorded server that is most likely the service. Each clue narrows the candidates, unless none would be left. */
function recordedAddressOf(entries: readonly Entry[], service: URL): URL | undefined {
  const clues: readonly ((entry: Entry) => boolean)[] = [
    ({ url }) => url.hostname === service.hostname,
    ({ url }) => url.port === service.port,
    ({ url }) => LOOPBACK.test(url.hostname),
    ({ method }) => !isReadMethod(method),
    (entry) => !isCrossSite(entry),
  ];
  let candidates = entries.filter(({ isAsset }) => !isAsset);
  for (const clue of clues) if (candidates.some(clue)) candidates = candidates.filter(clue);
  const counts = new Map<string, number>();
  for (const { url } of candidates) counts.set(serverOf(url), (counts.get(serverOf(url)) ?? 0) + 1);
  const [busiest] = [...counts].sort(([, one], [, other]) => other - one)[0] ?? [];
  return candidates.find(({ url }) => serverOf(url) === busiest)?.url;
}

/** The request, or why there is none. */
function requestOf({ method, url, request }: Entry): RaceRequest | string {
  const headers: Record<string, string> = {};
  for (const { name, value } of listOf(request['headers']).map(fieldsOf)) {
    const [key, text] = [stringOf(name).toLowerCase(), stringOf(value)];
    if (key !== '' && !OF_THE_RECORDING.test(key))
      headers[key] = Object.hasOwn(headers, key) ? `${headers[key]}${key === 'cookie' ? '; ' : ', '}${text}` : text;
  }
  if (headers['upgrade'] !== undefined || url.protocol.startsWith('ws')) return 'it opens a WebSocket';
  const wrong = Object.entries(headers).find((header) => !isSendable(header));
  if (wrong !== undefined) return `its header '${wrong[0]}' has characters that HTTP does not allow`;
  const { text, params, mimeType, encoding } = fieldsOf(request['postData']);
  const type = headers['content-type'] ?? stringOf(mimeType);
  const fields = listOf(params).map(fieldsOf);
  if (type.startsWith('multipart/') && (stringOf(text) === '' || /filename="[^"]*"(?:\r\n.+)*\r\n\r\n\r\n--/.test(stringOf(text))))
    return 'the content of its upload was not recorded';
  if (stringOf(text) === '' && fields.length === 0 && Number(request['bodySize']) > 0) return 'its body was not recorded';
  const form =
    fields.length === 0
      ? undefined
      : new URLSearchParams(fields.map(({ name, value }): [string, string] => [stringOf(name), stringOf(value)]));
  const recorded = stringOf(text);
  const body = recorded === '' ? form : encoding === 'base64' ? Buffer.from(recorded, 'base64') : recorded;
  // Parsed only to tell GraphQL operations apart: other JSON may have numbers that parsing would change.
  const parsed =
    typeof body === 'string' && /^\s*\{\s*"(?:query|operationName)"/.test(body) && !mayHaveLongNumber(body) ? structured(body) : body;
  return [
    method,
    url.pathname + url.search,
    parsed,
    { ...headers, ...(body === undefined || type === '' ? {} : { 'content-type': type }) },
  ];
}

/** Undefined for a failure. */
function answerOf({ status, headers: given, content }: Fields): Answer | undefined {
  if (!(Number(status) >= 200 && Number(status) < 400)) return undefined;
  const headers = new Map<string, readonly string[]>();
  for (const { name, value } of listOf(given).map(fieldsOf)) {
    const key = stringOf(name).toLowerCase();
    headers.set(key, [...(headers.get(key) ?? []), ...stringOf(value).split('\n')]);
  }
  const { text, encoding } = fieldsOf(content);
  const body = encoding === 'base64' ? Buffer.from(stringOf(text), 'base64').toString() : stringOf(text);
  return { headers: Object.fromEntries(headers), body: structured(body) };
}

/** Throws UsageError for a file that is no HAR. */
export function harRequests(file: string, document: unknown, service: URL): Imported {
  const { entries: given } = fieldsOf(fieldsOf(document)['log']);
  if (!Array.isArray(given))
    throw new UsageError(`'${file}' is no HAR file, since it has no log.entries; export it from the network panel of a browser`);
  const entries = given.map(fieldsOf).flatMap((entry): readonly Entry[] => {
    const request = fieldsOf(entry['request']);
    const [method, address] = [stringOf(request['method']).toUpperCase(), stringOf(request['url'])];
    if (!/^(?:http|ws)s?:/.test(address) || !URL.canParse(address) || !/^[A-Z]+$/.test(method)) return [];
    const url = new URL(address);
    const isAsset =
      method === 'OPTIONS' || (method === 'GET' && ASSET.test(url.pathname)) || ASSET_TYPES.test(stringOf(entry['_resourceType']));
    return [{ method, url, request, response: fieldsOf(entry['response']), isAsset }];
  });
  const own = recordedAddressOf(entries, service) ?? service;
  const isOwn = ({ url }: Entry): boolean => serverOf(url) === serverOf(own);
  const others = new Set(entries.filter((entry) => !entry.isAsset && !isOwn(entry)).map(({ url }) => url.origin));
  const assets = entries.filter(({ isAsset }) => isAsset).length + given.length - entries.length;
  const unusable = [
    ...(others.size === 0
      ? []
      : [`${file}: requests to other origins than ${own.origin}: ${[...others].join(', ')}; 'url' chooses the host`]),
    ...(assets === 0 ? [] : [`${file}: ${assets} of its entries, which are static files, preflights or no HTTP requests`]),
  ];
  const ids = new Map<string, number>();
  const requests: (readonly [string, RaceRequest])[] = [];
  const session: Exchanged[] = [];
  for (const entry of entries.filter((one) => !one.isAsset && isOwn(one))) {
    const [name, request] = [`${entry.method} ${entry.url.pathname}`, requestOf(entry)];
    if (typeof request === 'string') {
      unusable.push(`${file}: ${name}: ${request}`);
      continue;
    }
    const key = JSON.stringify([...request.slice(0, 2), entry.request['postData'], request[3]?.['authorization'], request[3]?.['cookie']]);
    const id = ids.get(key) ?? ids.size;
    ids.set(key, id);
    requests[id] = [name, request];
    session.push({ id, request, answer: answerOf(entry.response) });
  }
  return { requests, unusable, needs: needsIn(session) };
}
