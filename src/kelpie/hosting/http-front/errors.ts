/** Errors of the HTTP front. All of them have one shape in JSON, and a status that fits their code. */
import { type IncomingMessage, type ServerResponse, STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import { KelpieError, type KelpieErrorCode } from '../../values/errors.js';

/** Codes that only the HTTP front uses. */
type HttpErrorCode = 'unauthorized' | 'forbidden' | 'internal';

const STATUS: Readonly<Record<KelpieErrorCode | HttpErrorCode, number>> = {
  'invalid-argument': 400,
  unauthorized: 401,
  forbidden: 403,
  'not-found': 404,
  'already-exists': 409,
  'in-progress': 409,
  'too-large': 413,
  'idempotency-mismatch': 422,
  overloaded: 429,
  'actor-error': 500,
  corrupted: 500,
  internal: 500,
  'transaction-conflict': 503,
  'commit-unknown': 503,
  'node-unavailable': 503,
  'store-unavailable': 503,
  'not-owner': 503,
  'lease-lost': 503,
  'actor-deactivated': 503,
  'shutting-down': 503,
  timeout: 504,
  reentrant: 508,
};

/** The body of every answer that is not a success. */
export interface ErrorBody {
  readonly code: KelpieErrorCode | HttpErrorCode;
  readonly message: string;
  /** The same request may succeed later. With an idempotency key it takes effect at most once. */
  readonly retriable: boolean;
  /** The request may have taken effect, or may still. */
  readonly unsure: boolean;
}

/** A refusal by the front itself, for a reason that the runtime does not know. */
export class HttpError extends Error {
  override readonly name = 'HttpError';
  constructor(
    readonly code: HttpErrorCode,
    message: string,
  ) {
    super(message);
  }
}

export interface ErrorAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: ErrorBody;
}

const RETRY_SECONDS = '1';

/** Undefined for an error that neither the runtime nor the front knows. */
export function answerTo(error: unknown): ErrorAnswer | undefined {
  if (error instanceof HttpError) return answer({ code: error.code, message: error.message, retriable: false, unsure: false });
  if (codeOf(error) === 'FST_ERR_CTP_INVALID_MEDIA_TYPE') return NOT_JSON;
  const known = error instanceof KelpieError ? error : requestError(error);
  if (known === undefined) return undefined;
  const { code, message, unsure } = known;
  // The code of an actor can throw anything.
  if (!Object.hasOwn(STATUS, code)) return undefined;
  // The runtime does not repeat a request that is under way, but its sender may ask for the answer later.
  return answer({ code, message, retriable: known.retriable || code === 'in-progress', unsure });
}

export const internalError = (): ErrorAnswer =>
  answer({ code: 'internal', message: 'the node could not process the request; its log has the reason', retriable: false, unsure: true });

function answer(body: ErrorBody): ErrorAnswer {
  const status = STATUS[body.code];
  const headers: Record<string, string> = {};
  if (status === 429 || status === 503 || body.code === 'in-progress') headers['retry-after'] = RETRY_SECONDS;
  if (status === 401) headers['www-authenticate'] = 'Bearer realm="kelpie"';
  return { status, headers, body };
}

const codeOf = (error: unknown): unknown => (error instanceof Error ? (error as NodeJS.ErrnoException).code : undefined);

const NOT_JSON: ErrorAnswer = {
  ...answer({
    code: 'invalid-argument',
    message: 'send JSON, with the header Content-Type: application/json',
    retriable: false,
    unsure: false,
  }),
  status: 415,
};

/** What the HTTP framework says about a request that it cannot read. */
function requestError(error: unknown): KelpieError | undefined {
  if (!(error instanceof Error)) return undefined;
  if (codeOf(error) === 'FST_ERR_BAD_URL') return malformedUrl();
  if (codeOf(error) === 'FST_ERR_MAX_PARAM_LENGTH')
    return new KelpieError('too-large', 'a name in the path is too long; use a shorter one');
  const { statusCode } = error as { readonly statusCode?: unknown };
  if (typeof statusCode !== 'number' || statusCode < 400 || statusCode >= 500) return undefined;
  return new KelpieError(statusCode === 413 ? 'too-large' : 'invalid-argument', error.message);
}

export const malformedUrl = (): KelpieError =>
  new KelpieError('invalid-argument', 'the URL is not percent-encoded UTF-8; encode other characters than ASCII, and write % as %25');

/** Responds to a request that Node's HTTP parser rejects. No reply object exists for it, so this writes to the socket. */
export function rejectUnreadable(error: Error, socket: Socket): void {
  if (socket.writable && codeOf(error) !== 'ECONNRESET') {
    const [status, code, message] = unreadable(error);
    const body = JSON.stringify({ code, message, retriable: code === 'timeout', unsure: false } satisfies ErrorBody);
    const headers = `Connection: close\r\nContent-Type: application/json\r\nContent-Length: ${Buffer.byteLength(body)}`;
    socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${headers}\r\n\r\n${body}`);
  }
  socket.destroy();
}

/** Responds to a request with an `Expect` header other than `100-continue`. */
export function rejectExpectation(_: IncomingMessage, response: ServerResponse): void {
  const message = 'the header Expect can only be 100-continue; leave it out';
  const body: ErrorBody = { code: 'invalid-argument', message, retriable: false, unsure: false };
  response.writeHead(417, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}

function unreadable(error: Error): readonly [status: number, code: KelpieErrorCode, message: string] {
  const code = codeOf(error);
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT') return [408, 'timeout', 'the request did not arrive completely in time; send it again'];
  if (code === 'HPE_HEADER_OVERFLOW') return [431, 'too-large', 'the URL and the headers are too large; send large data in the body'];
  return [400, 'invalid-argument', `the request is not valid HTTP/1.1 (${error.message}); check its URL and headers`];
}
