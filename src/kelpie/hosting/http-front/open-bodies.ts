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
    const bytes = encoding === undefined ? Number(length) : this.#bodyBytesMax;
    // The framework refuses a longer one without reading it.
    if (bytes === 0 || bytes > this.#bodyBytesMax) return;
    this.#take(request, bytes);
    onRequestEnd(reply, () => this.#release(request));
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
