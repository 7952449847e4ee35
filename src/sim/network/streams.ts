/** Streams to the database and to services. A message is retransmitted until it arrives in order, or its stream counts as broken. */
import type { Micros } from '../../core/ports.js';
import type { Incarnation, StreamMessage } from '../kernel/host.js';
import type { Kernel } from '../kernel/kernel.js';
import { FRAME_OVERHEAD_BYTES, type Pair, type Paths, type StreamEntry } from './paths.js';

/** First retransmission time-out of a stream. It doubles with each attempt (RFC 6298 has 1 s, data centres use 200 ms). */
const RETRANSMIT_MICROS: Micros = 200_000;
/** Attempts after which a stream counts as broken. They take about 6 s. */
const STREAM_ATTEMPTS_MAX = 5;

export class Streams {
  readonly #kernel: Kernel;
  readonly #paths: Paths;

  constructor(kernel: Kernel, paths: Paths) {
    this.#kernel = kernel;
    this.#paths = paths;
  }

  send(message: StreamMessage): void {
    const { sender, to, bytes } = message;
    if (sender !== undefined && bytes > 0) this.#kernel.steps?.message(sender, 'send', to);
    if (sender?.alive === false) return;
    const pair = this.#paths.pair(message.from, message.to);
    const entry: StreamEntry = { message, number: this.#paths.nextNumber(), cause: this.#kernel.cause, state: 'travelling' };
    this.#paths.count('streamed');
    pair.stream.push(entry);
    this.#transmit(pair, entry, 0);
  }

  #transmit(pair: Pair, entry: StreamEntry, attempts: number): void {
    const { bytes } = entry.message;
    const latency = this.#paths.latency(pair, bytes + FRAME_OVERHEAD_BYTES);
    const verdict = this.#paths.ask('send', pair, 'stream', bytes, entry.number, latency);
    let extra = 0;
    if (verdict?.kind === 'delay') extra = verdict.micros;
    if (verdict?.kind === 'throttle') extra = this.#paths.queueing(pair, bytes + FRAME_OVERHEAD_BYTES, verdict);
    if (verdict?.kind === 'hold') {
      return this.#kernel.judge.hold({ release: () => this.#transmit(pair, entry, attempts) });
    }
    if (verdict?.kind === 'drop') return this.#retransmit(pair, entry, attempts);
    this.#kernel.after(latency + extra, undefined, pair.what, () => this.#streamArrive(pair, entry, attempts, latency), pair.stream);
  }

  #streamArrive(pair: Pair, entry: StreamEntry, attempts: number, latency: Micros): void {
    const verdict = this.#paths.ask('arrive', pair, 'stream', entry.message.bytes, entry.number, latency);
    switch (verdict?.kind) {
      case 'drop':
        return this.#retransmit(pair, entry, attempts);
      case 'hold':
        return this.#kernel.judge.hold({ release: () => this.#handOver(pair, entry, 'arrived') });
      case 'delay':
        return void this.#kernel.after(verdict.micros, undefined, pair.what, () => this.#handOver(pair, entry, 'arrived'));
      default:
        // The stream's own checksums and sequence numbers correct damage and repetition.
        return this.#handOver(pair, entry, 'arrived');
    }
  }

  #retransmit(pair: Pair, entry: StreamEntry, attempts: number): void {
    this.#paths.count('retransmitted');
    const wait = RETRANSMIT_MICROS * 2 ** attempts;
    this.#kernel.after(wait, undefined, pair.what, () => {
      if (attempts + 1 >= STREAM_ATTEMPTS_MAX) this.#handOver(pair, entry, 'broken');
      else this.#transmit(pair, entry, attempts + 1);
    });
  }

  /** Delivers in the order of sending. A message that arrives early waits for the earlier ones. */
  #handOver(pair: Pair, entry: StreamEntry, state: 'arrived' | 'broken', isReleased = false): void {
    if (!isReleased && this.#paths.links.find(pair.from, pair.to)?.holds(() => this.#handOver(pair, entry, state, true)) === true) return;
    entry.state = state;
    while (pair.stream.first !== undefined && pair.stream.first.state !== 'travelling') {
      const head = pair.stream.shift() as StreamEntry; // the loop condition saw it
      const { receiver, sender, from, bytes } = head.message;
      if (head.state === 'arrived' && receiver !== undefined && bytes > 0) this.#kernel.steps?.message(receiver, 'receive', from);
      if (head.state === 'arrived' && (receiver === undefined || receiver.alive)) {
        pair.handed.push(head);
        const arrive = (): void => {
          const { message, cause } = this.#takeFirst(pair, receiver);
          this.#kernel.cause = cause;
          message.arrived();
        };
        this.#kernel.after(0, receiver, pair.what, arrive, pair);
      } else if (head.state === 'arrived') {
        // The machine answers that no process has this connection any more.
        this.#kernel.after(pair.baseMicros, sender, pair.what, () => head.message.broken());
      } else {
        this.#paths.count('broken');
        this.#run(sender, pair.what, () => head.message.broken());
      }
    }
  }

  /** Removes and returns the first delivered message for this receiver. */
  #takeFirst(pair: Pair, receiver: Incarnation | undefined): StreamEntry {
    const { handed } = pair;
    if (handed.length > 0 && handed[0]?.message.receiver === receiver) return handed.shift() as StreamEntry; // it is not empty
    let first: StreamEntry | undefined;
    let kept = 0;
    for (const entry of handed) {
      const { receiver: other } = entry.message;
      if (first === undefined && other === receiver) first = entry;
      else if (other?.alive !== false) handed[kept++] = entry;
    }
    handed.length = kept;
    if (first === undefined) throw new Error(`a stream to ${pair.to} handed over more events than messages`);
    return first;
  }

  #run(owner: Incarnation | undefined, what: string, callback: () => void): void {
    this.#kernel.after(0, owner, what, callback);
  }
}
