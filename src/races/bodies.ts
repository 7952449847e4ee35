/** The bodies of HTTP messages: how a request of a description is encoded, and how a compressed one is read. */
import zlib from 'node:zlib';

type Encoded = readonly [body: string | Uint8Array | undefined, type?: string | undefined];

const BOUNDARY = 'kelpie-dst-form-7MA4YWxkTrZu0gW';

/** As browsers escape the names in a form. */
const quoted = (name: string): string => `"${name.replace(/["\r\n]/g, encodeURIComponent)}"`;

/** RFC 7578. `Response` would choose a random boundary. */
function multipart(form: FormData): Blob {
  const parts = [...form].flatMap(([name, value]) => {
    const file =
      typeof value === 'string' ? '' : `; filename=${quoted(value.name)}\r\nContent-Type: ${value.type || 'application/octet-stream'}`;
    return [`--${BOUNDARY}\r\nContent-Disposition: form-data; name=${quoted(name)}${file}\r\n\r\n`, value, '\r\n'];
  });
  return new Blob([...parts, `--${BOUNDARY}--\r\n`]);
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
  if (isForm(body)) return bytesOf(multipart(body), `multipart/form-data; boundary=${BOUNDARY}`);
  return [JSON.stringify(body), 'application/json'];
}

/** @param encoding the header Content-Encoding */
export function decoded(bytes: Buffer, encoding = ''): string {
  try {
    if (/^(?:gzip|deflate)$/i.test(encoding)) return zlib.unzipSync(bytes).toString();
    if (/^br$/i.test(encoding)) return zlib.brotliDecompressSync(bytes).toString();
  } catch {
    // A damaged body, or the empty one of a HEAD request, is compared as it is.
  }
  return bytes.toString();
}
