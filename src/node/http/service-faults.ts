/**
 * Faults of outside services, for hosts that serve HTTP. A fault comes between the server and its listeners, as a proxy would: the program either
 * never sees the request, or handles it normally while its response is replaced.
 */
import http from 'node:http';
import https from 'node:https';
import type net from 'node:net';
import { PassThrough, Writable } from 'node:stream';
import type { RunningProcess } from '../../core/environment.js';
import type { ServiceVerdict } from '../../core/seams.js';
import { unframedResponse } from '../../wire/http.js';
import { peerOf } from '../net/addresses.js';
import { isHttp2Server } from './http2.js';

/** A connection without a response is reset after this time, as by a load balancer. */
const SILENCE_MICROS = 30_000_000;
/** Headers that describe how the original response was framed. */
const FRAMING = /^(?:content-length|transfer-encoding|connection|keep-alive)$/i;

const NEVER: PropertyDescriptor = { get: () => false, set: () => undefined };

interface Captured {
  readonly status: number;
  /** Names and values in turn. */
  readonly headers: readonly string[];
  readonly body: Buffer;
}

type Handle = (request: http.IncomingMessage, response: http.ServerResponse) => void;

const withSocketMethods = (stream: Writable): net.Socket =>
  Object.assign(stream, { setTimeout: () => stream, setNoDelay: () => stream }) as unknown as net.Socket;

/** Lets the program handle the request, and takes its response instead of sending it. */
function capture(handle: Handle, request: http.IncomingMessage, captured: (response: Captured) => void): void {
  const chunks: Buffer[] = [];
  const sink = new Writable({ write: (chunk: Buffer, _encoding, written) => written(void chunks.push(chunk)) });
  const response = new http.ServerResponse(request);
  // The body then has no framing, even if the program sets Transfer-Encoding.
  Object.defineProperty(response, 'chunkedEncoding', NEVER);
  response.assignSocket(withSocketMethods(sink));
  response.once('finish', () => {
    const { rawHeaders, body } = unframedResponse(Buffer.concat(chunks));
    const headers = rawHeaders.filter(([name]) => !FRAMING.test(name));
    request.resume();
    response.emit('close');
    captured({ status: response.statusCode, headers: headers.flat(), body });
  });
  handle(request, response);
}

/** For a request whose client has left. Body parsers skip a request whose socket is closed. */
const openSocket = (): net.Socket => withSocketMethods(new PassThrough());

/** Reads the request, and passes on a function that makes copies of it. */
function withCopies(request: http.IncomingMessage, then: (copy: () => http.IncomingMessage) => void): void {
  const chunks: Buffer[] = [];
  request.on('data', (chunk: Buffer) => chunks.push(chunk));
  request.once('end', () =>
    then(() => {
      const { method, url, rawHeaders, httpVersion, httpVersionMajor, httpVersionMinor } = request;
      const fields = {
        method,
        url,
        rawHeaders,
        httpVersion,
        httpVersionMajor,
        httpVersionMinor,
        headers: { ...request.headers },
        complete: true,
      };
      const copy = Object.assign(new http.IncomingMessage(request.socket.readable ? request.socket : openSocket()), fields);
      for (const chunk of [...chunks, null]) copy.push(chunk);
      return copy;
    }),
  );
}

/** Express sets `response.req` to the copy that it handles. Node asserts, in the first listener of 'finish', that it is the original. */
function finishWithOriginal(request: http.IncomingMessage, response: http.ServerResponse): void {
  let { req } = response;
  response.prependOnceListener('finish', () => {
    ({ req } = response);
    Object.assign(response, { req: request });
  });
  response.once('finish', () => Object.assign(response, { req }));
}

function apply(
  process: RunningProcess,
  verdict: ServiceVerdict,
  handle: Handle,
  request: http.IncomingMessage,
  response: http.ServerResponse,
): void {
  const { socket } = request;
  finishWithOriginal(request, response);
  const send = ({ status, headers, body }: Captured): http.ServerResponse =>
    response.writeHead(status, [...headers, 'Content-Length', String(body.length)]);
  const withBody = (change: (body: Buffer) => Buffer): void =>
    capture(handle, request, (captured) => {
      const body = change(captured.body);
      send({ ...captured, body }).end(body);
    });
  const afterActing = (acts: boolean, then: () => void): void =>
    acts ? capture(handle, request, then) : void request.resume().once('end', then);
  switch (verdict.kind) {
    case 'delay': {
      const later = (late: () => http.IncomingMessage): void => void process.ambient.after(verdict.micros, () => handle(late(), response));
      // Node drops an unread body when the client gives up.
      const hasBody = Number(request.headers['content-length']) > 0 || request.headers['transfer-encoding'] !== undefined;
      return hasBody ? withCopies(request, later) : later(() => request);
    }
    case 'status':
      return afterActing(verdict.acted, () => {
        const body = Buffer.from(http.STATUS_CODES[verdict.status] ?? '');
        send({ status: verdict.status, headers: ['Content-Type', 'text/plain', ...Object.entries(verdict.headers).flat()], body }).end(
          body,
        );
      });
    case 'fail':
      if (verdict.silence === 'before-response') return afterActing(verdict.acted, () => undefined);
      if (verdict.silence === 'within-response')
        return capture(
          handle,
          request,
          (captured) => captured.body.length > 0 && void send(captured).write(captured.body.subarray(0, captured.body.length >> 1)),
        );
      if (verdict.code !== 'truncated') {
        const micros = verdict.code === 'timeout' ? SILENCE_MICROS : 0;
        return afterActing(verdict.acted, () => process.ambient.after(micros, () => socket.destroy()));
      }
      return capture(handle, request, (captured) => {
        const half = captured.body.subarray(0, captured.body.length >> 1);
        // Without a body there is only the head to cut.
        if (captured.body.length === 0) socket.end('HTTP/1.1 ');
        else send(captured).write(half, () => socket.end());
      });
    case 'garble':
      return withBody((body) => Buffer.concat([body.subarray(0, body.length >> 1), Buffer.from([0xff, 0])]));
    case 'answer':
      return withBody(() => Buffer.from(JSON.stringify(verdict.body)));
    case 'inflate':
      return withBody((body) => Buffer.concat([body, Buffer.alloc(Math.max(0, verdict.bytes - body.length), ' ')]));
    case 'duplicate':
      return withCopies(request, (copy) => capture(handle, copy(), () => handle(copy(), response)));
  }
}

/** For a server of HTTP/2, where faults change only the responses that `allowHTTP1` permits. */
export function warnOfNoServiceFaults(process: RunningProcess): void {
  if (!process.isOutside()) return;
  const { node } = process.platform;
  process.caveat({
    id: `service/http2/${node}`,
    text: `The outside service '${node}' uses HTTP/2, and the faults of services change only HTTP/1.1 responses. To test how its errors are handled, let the fake return errors itself.`,
  });
}

/** Asks the faults about each request of the server. */
export function injectServiceFaults(process: RunningProcess, server: net.Server): void {
  if (!(server instanceof http.Server || server instanceof https.Server || isHttp2Server(server)) || Object.hasOwn(server, 'emit')) return;
  // Looked up for each call, because packages patch the prototype.
  const emit = (...args: unknown[]): boolean => Reflect.apply((Object.getPrototypeOf(server) as net.Server).emit, server, args) as boolean;
  const judged = (event: unknown, ...args: unknown[]): boolean => {
    const [request, response] = args;
    if (event !== 'request' || !(request instanceof http.IncomingMessage && response instanceof http.ServerResponse))
      return emit(event, ...args);
    const verdict = process.judgeRequest(peerOf(process, request.socket), `${request.method ?? ''} ${request.url ?? ''}`);
    if (verdict === undefined) return emit(event, ...args);
    apply(process, verdict, (...given) => void emit(event, ...given), request, response as http.ServerResponse);
    return true;
  };
  Object.defineProperty(server, 'emit', { value: judged, writable: true, configurable: true });
}
