/**
 * The Services port on HTTP. A call is one POST to the service's base URL plus the operation. Calls are never repeated and redirects never
 * followed, because only the caller knows whether that is safe.
 */
import {
  type Clock,
  PortError,
  ServiceError,
  type ServiceErrorCode,
  type ServiceRequest,
  type ServiceResponse,
  type Services,
} from '../core/ports.js';

export interface HttpService {
  /** `http:` or `https:` URL. The operation is appended to its path. */
  readonly baseUrl: string;
  /** Sent with every call. Headers of the call itself take precedence. */
  readonly headers?: Readonly<Record<string, string>>;
}

export interface HttpServicesOptions {
  readonly services: ReadonlyMap<string, HttpService>;
  readonly clock: Clock;
  /** Limit of open calls. Further calls fail with `refused`. 1,000 by default. */
  readonly callsInFlightMax?: number;
}

const CALLS_IN_FLIGHT_MAX = 1_000;

/** Causes that prove that the request was not sent. */
const NOT_SENT: ReadonlySet<string> = new Set([
  'ECONNREFUSED',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EADDRNOTAVAIL',
  'UND_ERR_CONNECT_TIMEOUT',
]);
/** Prefixes of the codes of failed TLS handshakes. */
const TLS_FAILURE = /^(ERR_TLS|ERR_SSL|CERT_|UNABLE_TO_|SELF_SIGNED|DEPTH_ZERO)/;
const BROKEN_RECORD = /BAD_RECORD_MAC|DECRYPTION_FAILED|UNEXPECTED_EOF/;

type Dispatcher = NonNullable<RequestInit['dispatcher']>;

/** The dispatcher of `fetch`, which may be a proxy that the program has set. The newest version of its interface comes first. */
const globalDispatcher = (): Dispatcher =>
  (Reflect.get(globalThis, Symbol.for('undici.globalDispatcher.2')) ??
    Reflect.get(globalThis, Symbol.for('undici.globalDispatcher.1'))) as Dispatcher;

/** By itself, `fetch` gives up after five minutes without data. Each call has a time limit of its own. */
const WITHOUT_TIMEOUTS = {
  dispatch: (options, handler) => globalDispatcher().dispatch({ ...options, headersTimeout: 0, bodyTimeout: 0 }, handler),
} as Dispatcher;

export class HttpServices implements Services {
  readonly #options: HttpServicesOptions;
  readonly #open = new Set<AbortController>();
  #isClosed = false;

  constructor(options: HttpServicesOptions) {
    this.#options = options;
  }

  async call(request: ServiceRequest): Promise<ServiceResponse> {
    checkRequest(request);
    const service = this.#options.services.get(request.service);
    if (service === undefined) {
      throw new ServiceError('refused', `no service ${request.service} is configured; give it a URL under \`services\``);
    }
    if (this.#isClosed) throw new ServiceError('refused', 'the node has stopped');
    const most = this.#options.callsInFlightMax ?? CALLS_IN_FLIGHT_MAX;
    if (this.#open.size >= most) throw new ServiceError('refused', `${most} calls are open, which is the limit`);

    const stop = new AbortController();
    const timer = this.#options.clock.after(request.timeoutMicros, () => stop.abort());
    this.#open.add(stop);
    try {
      return await this.#exchange(request, service, stop);
    } catch (error) {
      if (stop.signal.aborted && !(error instanceof ServiceError)) {
        throw new ServiceError('timeout', `${nameOf(request)} took longer than ${request.timeoutMicros} µs`);
      }
      throw error;
    } finally {
      this.#open.delete(stop);
      timer.cancel();
    }
  }

  /** Ends the open calls as if their time had passed. A model may take minutes, and its call would keep the process alive. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const stop of this.#open) stop.abort();
  }

  async #exchange(request: ServiceRequest, service: HttpService, stop: AbortController): Promise<ServiceResponse> {
    const url = urlOf(service, request.operation);
    let response: Response;
    try {
      response = await fetch(url, {
        method: 'POST',
        headers: mergedHeaders({ 'content-type': 'application/octet-stream' }, service.headers, request.headers),
        body: request.body,
        redirect: 'manual',
        signal: stop.signal,
        dispatcher: WITHOUT_TIMEOUTS,
      });
    } catch (error) {
      if (stop.signal.aborted) throw error;
      throw failure(request, error, 'reset');
    }
    const body = await readBody(request, response, stop);
    if (isCutJson(response, body))
      throw new ServiceError('truncated', `${nameOf(request)}: the connection closed in the middle of the response`);
    return { status: response.status, headers: Object.fromEntries(response.headers), body };
  }
}

/** A response without a length or chunks ends with its connection, so only its content shows that it broke off. */
function isCutJson({ headers }: Response, body: Uint8Array): boolean {
  if (headers.has('content-length') || headers.has('transfer-encoding') || body[0] !== '{'.charCodeAt(0)) return false;
  try {
    JSON.parse(new TextDecoder().decode(body));
    return false;
  } catch {
    return true;
  }
}

/** Later headers replace earlier ones. `fetch` would join the values of names that differ only in case. */
const mergedHeaders = (...lists: readonly HttpService['headers'][]): Record<string, string> =>
  Object.fromEntries(lists.flatMap((list = {}) => Object.entries(list)).map(([name, value]) => [name.toLowerCase(), value]));

async function readBody(request: ServiceRequest, response: Response, stop: AbortController): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let got = 0;
  const refuseLarge = (size: number): void => {
    if (size <= request.responseBytesMax) return;
    stop.abort();
    throw new ServiceError('too-large', `${nameOf(request)} returned ${size} bytes or more, the limit is ${request.responseBytesMax}`);
  };
  refuseLarge(Number(response.headers.get('content-length') ?? 0));
  try {
    for await (const part of response.body ?? []) {
      parts.push(part);
      got += part.length;
      refuseLarge(got);
    }
  } catch (error) {
    if (stop.signal.aborted || error instanceof ServiceError) throw error;
    throw failure(request, error, 'truncated');
  }
  const body = new Uint8Array(got);
  let at = 0;
  for (const part of parts) {
    body.set(part, at);
    at += part.length;
  }
  return body;
}

function checkRequest({ timeoutMicros, responseBytesMax }: ServiceRequest): void {
  const check = (field: string, value: number, min: number): void => {
    if (Number.isSafeInteger(value) && value >= min) return;
    throw new PortError('invalid-argument', `${field} of a service request must be an integer of at least ${min}, is ${value}`);
  };
  check('timeoutMicros', timeoutMicros, 1);
  check('responseBytesMax', responseBytesMax, 0);
}

/** Each part of the operation is escaped, so that it cannot leave the base URL. */
function urlOf({ baseUrl }: HttpService, operation: string): string {
  const path = operation.split('/').map(encodeURIComponent);
  if (path.some((part) => part === '.' || part === '..')) {
    throw new PortError('invalid-argument', `the operation ${JSON.stringify(operation)} must not contain '.' or '..' as a part`);
  }
  return `${baseUrl.replace(/\/+$/, '')}/${path.join('/')}`;
}

function failure(request: ServiceRequest, error: unknown, otherwise: ServiceErrorCode): ServiceError {
  const cause = error instanceof Error ? (error.cause ?? error) : error;
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : '';
  const reason = cause instanceof Error ? cause.message || code : String(cause);
  // fetch never connects to ports that browsers block. It reports them without a code.
  const mayBeUnsent = NOT_SENT.has(code) || TLS_FAILURE.test(code) || reason === 'bad port';
  // A route or TLS can also fail on an open connection.
  const syscall = cause instanceof Error && 'syscall' in cause ? cause.syscall : undefined;
  const notSent = mayBeUnsent && otherwise !== 'truncated' && syscall !== 'read' && syscall !== 'write' && !BROKEN_RECORD.test(code);
  const kind = notSent ? 'refused' : code.endsWith('_TIMEOUT') ? 'timeout' : otherwise;
  return new ServiceError(kind, `${nameOf(request)}: ${reason}`);
}

const nameOf = ({ service, operation }: ServiceRequest): string => `call of ${service} (${operation})`;
