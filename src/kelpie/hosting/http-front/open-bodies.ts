/** Bounds the memory of the bodies of open requests: first as bytes that are on their way, then as parsed values. */
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Tracer } from '../../../core/ports.js';
import { heapBytesOf, WaitingBytes } from '../../calls/waiting-bytes.js';
import type { KelpieEvent } from '../../events/kelpie-events.js';
import { KelpieError } from '../../values/errors.js';
import { onRequestEnd } from './request-end.js';

const ALL = 'all';

export class OpenBodies {
  readonly #bytes: WaitingBytes<typeof ALL>;
  readonly #bodyBytesMax: number;
  readonly #tracer: Tracer;
  /** Of the requests that are still open. */
  readonly #taken = new Map<FastifyRequest, number>();

  constructor(waitingBytesMax: number, bodyBytesMax: number, tracer: Tracer) {
    this.#bytes = new WaitingBytes(waitingBytesMax);
    this.#bodyBytesMax = bodyBytesMax;
    this.#tracer = tracer;
  }

  /** Call it before the body is read. Errors: `overloaded`. */
  announce(request: FastifyRequest, reply: FastifyReply): void {
    const { 'content-length': length = 0, 'transfer-encoding': encoding } = request.headers;
    // The framework refuses a longer one without reading it.
    if (encoding === undefined && (Number(length) === 0 || Number(length) > this.#bodyBytesMax)) return;
    this.#take(request, Number(length));
    onRequestEnd(reply, () => this.#release(request));
    if (encoding !== undefined) this.#countChunks(request);
  }

  /** The framework resumes the stream, and responds with its error. It stops listening at its own limit. */
  #countChunks(request: FastifyRequest): void {
    request.raw.pause().on('data', ({ length }: Buffer) => {
      const bytes = (this.#taken.get(request) ?? 0) + length;
      try {
        if (this.#release(request) && bytes <= this.#bodyBytesMax) this.#take(request, bytes);
      } catch (error) {
        request.raw.emit('error', error);
      }
    });
  }

  /** Errors: `overloaded`. */
  parsed(request: FastifyRequest, body: unknown): void {
    if (this.#release(request)) this.#take(request, heapBytesOf(body));
  }

  #take(request: FastifyRequest, bytes: number): void {
    if (!this.#bytes.enter(ALL, bytes)) {
      this.#tracer.emit({ type: 'node.memory-full' } satisfies KelpieEvent);
      throw new KelpieError('overloaded', 'the node has no memory for another large request; send fewer at once');
    }
    this.#taken.set(request, bytes);
  }

  #release(request: FastifyRequest): boolean {
    this.#bytes.leave(ALL, this.#taken.get(request) ?? 0);
    return this.#taken.delete(request);
  }
}
