/** The bodies of HTTP messages: how a request of a description is encoded, and how a compressed one is read. */
import { constants } from 'node:buffer';
import zlib from 'node:zlib';
import { isObject } from '../core/values.js';
import { structured } from './sources.js';

type Encoded = readonly [body: string | Uint8Array | undefined, type?: string | undefined];

const BOUNDARY = 'kelpie-dst-form-7MA4YWxkTrZu0gW';
export const MULTIPART_TYPE = `multipart/form-data; boundary=${BOUNDARY}`;

/** As browsers escape the names in a form. */
const quoted = (name: string): string => `"${name.replace(/["\r\n]/g, encodeURIComponent)}"`;

export interface FormPart<Content> {
  readonly name: string;
  readonly content: Content;
  readonly filename?: string | undefined;
  readonly type?: string | undefined;
}

function headOf({ name, filename, type }: FormPart<unknown>): string {
  const disposition = `Content-Disposition: form-data; name=${quoted(name)}`;
  if (filename !== undefined) return `${disposition}; filename=${quoted(filename)}\r\nContent-Type: ${type || 'application/octet-stream'}`;
  return type === undefined ? disposition : `${disposition}\r\nContent-Type: ${type}`;
}

/** RFC 7578. `Response` would choose a random boundary. */
export function multipartPieces<Content>(parts: readonly FormPart<Content>[]): (string | Content)[] {
  return [...parts.flatMap((part) => [`--${BOUNDARY}\r\n${headOf(part)}\r\n\r\n`, part.content, '\r\n']), `--${BOUNDARY}--\r\n`];
}

function multipart(form: FormData): Blob {
  const parts = [...form].map(([name, content]) => ({
    name,
    content,
    ...(typeof content !== 'string' && { filename: content.name, type: content.type }),
  }));
  return new Blob(multipartPieces(parts));
}

/** Each process has its own classes of `fetch`, so `instanceof` cannot tell. */
const isForm = (value: unknown): value is FormData => Object.prototype.toString.call(value) === '[object FormData]';

const bytesOf = async (blob: Blob, type: string | undefined): Promise<Encoded> => [Buffer.from(await blob.arrayBuffer()), type];

export async function encoded(body: unknown): Promise<Encoded> {
  if (body === undefined || body === null) return [undefined];
  if (typeof body === 'string' || body instanceof Uint8Array) return [body];
  if (body instanceof ArrayBuffer) return [Buffer.from(body)];
  if (body instanceof URLSearchParams) return [body.toString(), 'application/x-www-form-urlencoded'];
  if (body instanceof Blob) return bytesOf(body, body.type || undefined);
  if (isForm(body)) return bytesOf(multipart(body), MULTIPART_TYPE);
  return [JSON.stringify(body), 'application/json'];
}

/** Undefined if it would have more than so many bytes. @param encoding the header Content-Encoding */
export function decodedWithin(maxOutputLength: number, bytes: Buffer, encoding = ''): string | undefined {
  try {
    if (/^(?:gzip|deflate)$/i.test(encoding)) return zlib.unzipSync(bytes, { maxOutputLength }).toString();
    if (/^br$/i.test(encoding)) return zlib.brotliDecompressSync(bytes, { maxOutputLength }).toString();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') return undefined;
    // A damaged body, or the empty one of a HEAD request, is compared as it is.
  }
  return bytes.toString();
}

export const decoded = (bytes: Buffer, encoding?: string): string =>
  decodedWithin(constants.MAX_STRING_LENGTH, bytes, encoding) ?? bytes.toString();

/** Of a form, it ends in the middle of the first file. */
export function firstHalfOf(body: Buffer): Buffer {
  const fileAt = body.indexOf('; filename="');
  const from = fileAt === -1 ? 0 : body.indexOf('\r\n\r\n', fileAt) + '\r\n\r\n'.length;
  const to = fileAt === -1 ? -1 : body.indexOf('\r\n--', from);
  return body.subarray(0, Math.floor((from + (to === -1 ? body.length : to)) / 2));
}

export type Field = readonly [name: string, value: unknown];

/** Of an object or a form, even if it is given as a string. */
export function fieldsOf(body: unknown, contentType: string | undefined): readonly Field[] {
  const content = typeof body === 'string' ? structured(body, contentType) : body;
  if (!isObject(content) || ArrayBuffer.isView(content) || Array.isArray(content)) return [];
  return Symbol.iterator in content ? [...(content as Iterable<Field>)] : Object.entries(content);
}
