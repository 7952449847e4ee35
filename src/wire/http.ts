/** Reads HTTP/1 messages from bytes that a program has written, which may end in the middle of one. */
import { HTTPParser } from 'http-parser-js';

// As in Node. The default would drop the highest bit of each byte.
HTTPParser.encoding = 'latin1';

const REQUEST_LINE = /^([A-Z]{3,7}) (\S+) HTTP\/1\.[01]\r\n/;
/** Informational responses, except that of an upgrade, are followed by another one. */
const STATUS_LINE = /^HTTP\/1\.[01] (101|[2-5]\d\d)/;
export const END_OF_HEAD = '\r\n\r\n';

export interface HttpMessage {
  /** Empty in a response. */
  readonly method: string;
  readonly path: string;
  /** 0 in a request. */
  readonly status: number;
  /** In their order and spelling. */
  readonly rawHeaders: readonly (readonly [name: string, value: string])[];
  /** With names in lower case. */
  readonly headers: ReadonlyMap<string, string>;
  /** Without the framing of chunks. */
  readonly body: Buffer;
  readonly isComplete: boolean;
}

export type Direction = 'REQUEST' | 'RESPONSE';

export const isReadMethod = (method: string): boolean => /^(?:GET|HEAD|OPTIONS)$/i.test(method);

/** Undefined unless a request begins with this string. */
export function requestLineOf(start: string): Pick<HttpMessage, 'method' | 'path'> | undefined {
  const [, method, path = ''] = REQUEST_LINE.exec(start) ?? [];
  return method === undefined ? undefined : { method, path };
}

/** Undefined unless the last response to a request begins with this string. */
export const finalStatusOf = (start: string): string | undefined => STATUS_LINE.exec(start)?.[1];

/** The messages whose head is complete, up to the first byte that is not HTTP. */
export function httpMessagesIn(bytes: Buffer, direction: Direction): readonly HttpMessage[] {
  const heads: Omit<HttpMessage, 'body' | 'isComplete'>[] = [];
  const bodies: Buffer[][] = [];
  let completed = 0;

  const parser = new HTTPParser(direction);
  parser[HTTPParser.kOnHeadersComplete] = (head) => {
    const rawHeaders = head.headers.flatMap((name, at) => (at % 2 === 0 ? [[name, head.headers[at + 1] ?? ''] as const] : []));
    const headers = new Map(rawHeaders.map(([name, value]) => [name.toLowerCase(), value]));
    heads.push({ method: HTTPParser.methods[head.method] ?? '', path: head.url ?? '', status: head.statusCode ?? 0, rawHeaders, headers });
    bodies.push([]);
  };
  parser[HTTPParser.kOnBody] = (chunk, offset, length) => void bodies.at(-1)?.push(chunk.subarray(offset, offset + length));
  parser[HTTPParser.kOnMessageComplete] = () => void completed++;
  parser.execute(bytes);

  return heads.map((head, at) => ({ ...head, body: Buffer.concat(bodies[at] ?? []), isComplete: at < completed }));
}

/** As much of one message as there is, even if its head is cut off. */
export function startOfMessage(bytes: Buffer, direction: Direction): HttpMessage | undefined {
  const whole = bytes.includes(END_OF_HEAD) ? bytes : Buffer.from(bytes.toString('latin1').trimEnd() + END_OF_HEAD, 'latin1');
  return httpMessagesIn(whole, direction)[0];
}

/** A response whose body is everything after its head, whatever its headers say. */
export function unframedResponse(bytes: Buffer): Pick<HttpMessage, 'rawHeaders' | 'body'> {
  const bodyAt = bytes.indexOf(END_OF_HEAD) + END_OF_HEAD.length;
  const [head] = httpMessagesIn(bytes.subarray(0, bodyAt), 'RESPONSE');
  return { rawHeaders: head?.rawHeaders ?? [], body: bytes.subarray(bodyAt) };
}
