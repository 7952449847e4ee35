/**
 * One direction of a connection: sends lost packets again, and hands them over in order. Acknowledgements are not simulated, because the network
 * says what it has dropped. The figures are Linux's defaults (tcp(7), and include/net/tcp.h).
 */
import type { Micros, NodeId } from '../../../core/ports.js';
import type { Scheduled } from '../../kernel/host.js';
import { machineTimer, type Segment, type Wire } from './wire.js';

/** The first wait, which doubles with each attempt, and the time after which the connection fails. */
export interface Patience {
  readonly firstMicros: Micros;
  readonly totalMicros: Micros;
}

/** TCP_RTO_MIN, and tcp_retries2 = 15. */
export const ESTABLISHED: Patience = { firstMicros: 200_000, totalMicros: 924_600_000 };
/** TCP_TIMEOUT_INIT, and tcp_syn_retries = 6. */
export const OPENING: Patience = { firstMicros: 1_000_000, totalMicros: 127_000_000 };
/** TCP_RTO_MAX. */
export const WAIT_MICROS_MAX: Micros = 120_000_000;
/** Time limits of a run count from the end of the last fault. With Linux's longest wait, a correct program would miss them. */
const WAIT_MICROS_MAX_UNDER_FAULTS: Micros = 3_200_000;
/** Writes within this time can share a packet. */
const TOGETHER_MICROS: Micros = 100;

/** The retransmission timer. */
export class Backoff {
  /** In place of the machine's patience. */
  limitMicros: Micros | undefined;
  readonly #wire: Wire;
  readonly #node: NodeId;
  readonly #patience: Patience;
  #timer: Scheduled | undefined;
  #waitMicros = 0;
  #since: Micros = 0;

  constructor(wire: Wire, node: NodeId, patience: Patience) {
    this.#wire = wire;
    this.#node = node;
    this.#patience = patience;
  }

  /** Whether something was lost since the last `reset`. */
  get isActive(): boolean {
    return this.#waitMicros > 0;
  }

  wait(isByFault: boolean, retry: () => void, giveUp: () => void): void {
    if (this.#timer !== undefined) return;
    const now = this.#wire.host.now();
    if (!this.isActive) this.#since = now;
    const doubled = Math.max(this.#patience.firstMicros, this.#waitMicros * 2);
    this.#waitMicros = Math.min(doubled, isByFault ? WAIT_MICROS_MAX_UNDER_FAULTS : WAIT_MICROS_MAX);
    const left = this.#since + (this.limitMicros ?? this.#wire.timeoutMicros ?? this.#patience.totalMicros) - now;
    const isLast = left <= this.#waitMicros;
    this.#timer = machineTimer(this.#wire, this.#node, Math.max(0, Math.min(left, this.#waitMicros)), () => {
      this.#timer = undefined;
      (isLast ? giveUp : retry)();
    });
  }

  reset(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#waitMicros = 0;
  }
}

/** Segments that arrive together. */
interface Packet {
  readonly segments: Segment[];
  readonly sentAt: Micros;
  readonly cause: number | undefined;
  bytes: number;
  state: 'travelling' | 'lost' | 'arrived';
}

/** The end that sends. */
export interface OutboxOwner {
  /** A packet is at the machine of the peer. Returns false if that does not know the connection. */
  reaches(segments: readonly Segment[]): boolean;
  /** The next packet in order. */
  handOver(segments: readonly Segment[]): void;
  timedOut(): void;
}

export class Outbox {
  readonly #wire: Wire;
  readonly #from: NodeId;
  readonly #to: NodeId;
  readonly #owner: OutboxOwner;
  readonly #backoff: Backoff;
  /** Not handed over yet, oldest first. */
  readonly #packets: Packet[] = [];
  #isStopped = false;

  constructor(wire: Wire, from: NodeId, to: NodeId, owner: OutboxOwner) {
    this.#wire = wire;
    this.#from = from;
    this.#to = to;
    this.#owner = owner;
    this.#backoff = new Backoff(wire, from, ESTABLISHED);
  }

  get isEmpty(): boolean {
    return this.#packets.length === 0;
  }

  get isRetransmitting(): boolean {
    return this.#backoff.isActive;
  }

  limitRetransmission(micros: Micros | undefined): void {
    this.#backoff.limitMicros = micros;
  }

  /** @param joins asked if the segment could share the last packet, with the bytes of that */
  send(segment: Segment, joins?: (bytes: number) => boolean): void {
    if (this.#isStopped) return;
    const { host } = this.#wire;
    const bytes = segment.kind === 'data' ? segment.bytes.length : 0;
    const last = this.#packets.at(-1);
    const sentAt = host.now() + (host.lead?.() ?? 0);
    if (last !== undefined && last.state !== 'arrived' && sentAt - last.sentAt <= TOGETHER_MICROS && joins?.(last.bytes) === true) {
      last.segments.push(segment);
      last.bytes += bytes;
      return;
    }
    const packet: Packet = { segments: [segment], sentAt, cause: host.cause, bytes, state: 'lost' };
    this.#packets.push(packet);
    // After a loss, nothing new leaves until the retransmission has arrived.
    if (!this.#backoff.isActive) this.#transmit(packet);
  }

  /** Never sends again what was lost so far, as after a reset. */
  forgetLost(): void {
    const first = this.#packets.findIndex(({ state }) => state === 'lost');
    if (first >= 0) for (const packet of this.#packets.slice(first)) packet.segments.length = 0;
  }

  /** Sends nothing more. What is on its way still arrives. */
  stop(): void {
    this.#isStopped = true;
    this.#backoff.reset();
  }

  #transmit(packet: Packet): void {
    packet.state = 'travelling';
    this.#wire.link.carry({
      from: this.#from,
      to: this.#to,
      bytes: packet.bytes,
      arrived: () => {
        if (!this.#wire.hasPower(this.#to)) this.#lost(packet, true);
        else if (this.#owner.reaches(packet.segments)) this.#arrived(packet);
        else this.#lost(packet, false);
      },
      dropped: (isByFault) => this.#lost(packet, isByFault),
    });
  }

  #lost(packet: Packet, isByFault: boolean): void {
    packet.state = 'lost';
    if (this.#isStopped) return;
    const retry = (): void => {
      const first = this.#packets.find(({ state }) => state === 'lost');
      if (first !== undefined) this.#transmit(first);
    };
    this.#backoff.wait(isByFault, retry, () => this.#owner.timedOut());
  }

  #arrived(packet: Packet): void {
    const packets = this.#packets;
    const { host } = this.#wire;
    packet.state = 'arrived';
    if (packet !== packets[0]) return;
    const wasRetransmitting = this.#backoff.isActive;
    this.#backoff.reset();
    for (let first = packets[0]; first?.state === 'arrived'; first = packets[0]) {
      packets.shift();
      if (first.cause !== undefined) host.cause = first.cause;
      this.#owner.handOver(first.segments);
    }
    if (wasRetransmitting && !this.#isStopped) for (const one of packets) if (one.state === 'lost') this.#transmit(one);
  }
}
