/**
 * The network: datagrams between processes and of UDP, packets of TCP, and streams to the database and to services. Each ordered pair of addresses has its own
 * permanent base latency and its own random stream, so other traffic does not change what a pair observes. Faults judge a message when it
 * is sent and again when it would arrive, so a partition also drops messages on their way. A sender learns nothing.
 */
import type { Micros, NodeId, Random, Transport } from '../../core/ports.js';
import type { NetworkShape } from '../../core/run.js';
import type { Incarnation, Packet, PacketLink, StreamLink, StreamMessage } from '../kernel/host.js';
import type { Kernel } from '../kernel/kernel.js';
import type { Process } from '../kernel/process.js';
import type { PacketEvent, PacketVerdict } from '../../core/seams.js';
import { Links } from './links.js';
import { type Damage, decodeDamaged } from './damaged-frames.js';
import { Endpoint } from './endpoint.js';
import { keepBeside } from '../trace/event-sources.js';
import { SimUdp, type UdpArrival } from './udp.js';

const LOOPBACK_MICROS: Micros = 20;
/** The sender of stray messages. No node has this name. */
const STRANGER: NodeId = 'stranger';
/** First retransmission time-out of a stream. It doubles with each attempt (RFC 6298 has 1 s, data centres use 200 ms). */
const RETRANSMIT_MICROS: Micros = 200_000;
/** Attempts after which a stream counts as broken. They take about 6 s. */
const STREAM_ATTEMPTS_MAX = 5;
/** A connection that was unused for this long may be closed to make room for another. */
const CONNECTION_IDLE_MICROS: Micros = 10_000_000;
/** Length and checksum of every frame count towards bandwidth. */
const FRAME_OVERHEAD_BYTES = 16;

const DROPPED_BY_LINK: PacketVerdict = { kind: 'drop' };

interface Pair {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly what: string;
  readonly baseMicros: Micros;
  readonly random: Random;
  /** When the link will have sent all messages so far. */
  busyUntil: Micros;
  /** Stream messages in the order of sending. Only the first one may be delivered. */
  readonly stream: StreamEntry[];
  /** Delivered at this instant but not yet received. The scheduler may change the order of the events, but not of the messages. */
  readonly handed: StreamEntry[];
  /** Datagrams that keep their order, and the arrival time of the last one. */
  readonly inOrder: Datagram[];
  lastArrival: Micros;
}

interface StreamEntry {
  readonly message: StreamMessage;
  readonly number: number;
  /** Index of the trace event that led to the message. */
  readonly cause: number;
  state: 'travelling' | 'arrived' | 'broken';
}

interface Datagram {
  readonly number: number;
  readonly from: NodeId;
  readonly sender: Process;
  /** Index of the trace event of its sending. */
  readonly sent: number;
  readonly payload: Uint8Array;
  /** How a fault damages the frame; undefined if it does not. */
  readonly damage: Damage | undefined;
  /** For UDP, which goes between machines. Other datagrams go to the transport of a host. */
  readonly arrived: UdpArrival | undefined;
}

/** No fault of a network reaches a loopback interface. */
const isOnLoopback = ({ from, to }: Pair, { arrived }: Datagram): boolean => arrived !== undefined && from === to;

/** Returns the kind of a message, for faults that target kinds. */
export type TopicOf = (bytes: Uint8Array) => string | undefined;

export class Network implements StreamLink, PacketLink {
  readonly #kernel: Kernel;
  readonly #shape: NetworkShape;
  readonly #pairs = new Map<NodeId, Map<NodeId, Pair>>();
  readonly #endpoints = new Map<NodeId, Endpoint>();
  readonly #connections = new Map<NodeId, Map<NodeId, Micros>>();
  readonly #counts = new Map<string, number>();
  readonly #connectionsMax = new Map<NodeId, number>();
  #messages = 0;

  readonly #topicOf: TopicOf | undefined;
  readonly links: Links;
  readonly udp: SimUdp;

  constructor(kernel: Kernel, shape: NetworkShape, topicOf?: TopicOf) {
    this.#kernel = kernel;
    this.#shape = shape;
    this.#topicOf = topicOf;
    this.links = new Links(kernel);
    this.udp = new SimUdp(kernel, (sender, to, bytes, arrived) => this.#sendDatagram(sender, to, bytes, arrived));
  }

  /** Messages sent, lost and damaged, by name. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts;
  }

  /** Creates the transport of one incarnation of a node. It replaces that of the previous incarnation. */
  attach(owner: Process): Transport {
    const endpoint = new Endpoint(owner, (to, bytes) => this.#sendDatagram(owner, to, bytes));
    this.#endpoints.set(owner.node, endpoint);
    return endpoint;
  }

  /** Limits the number of peers with which a node has connections at once, below the limit in the shape of the network. */
  limitConnections(node: NodeId, max: number | undefined): void {
    if (max === undefined) this.#connectionsMax.delete(node);
    else this.#connectionsMax.set(node, max);
  }

  /** Sends an empty message from an unknown sender to a node. */
  stray(node: NodeId): boolean {
    const endpoint = this.#endpoints.get(node);
    if (endpoint === undefined || !endpoint.listening) return false;
    this.#count('strays');
    this.#deliverTo(endpoint, STRANGER, ++this.#messages, new Uint8Array(0));
    return true;
  }

  #sendDatagram(sender: Process, to: NodeId, bytes: Uint8Array, arrived?: UdpArrival): void {
    this.#kernel.steps?.message(sender, 'send', to, this.#topicOf?.(bytes));
    if (!sender.alive) return;
    const number = ++this.#messages;
    this.#count('datagrams');
    const sent = this.#kernel.tracePacket(sender, 'send', number, () => {
      const event = { type: 'send', to, message: number, bytes: bytes.length } as const;
      if (arrived !== undefined) keepBeside(event, { datagram: bytes });
      return event;
    });
    const from = arrived === undefined ? sender.node : sender.machine;
    if (arrived === undefined && !this.#connected(from, to)) return this.#lose(sender, from, to, number, sent, 'no connection free');
    const pair = this.#pair(from, to);
    const latency = this.#latency(pair, bytes.length + FRAME_OVERHEAD_BYTES);
    if (this.#losesDatagram(pair)) return this.#lose(sender, pair.from, to, number, sent, 'lost on its way');
    // The sender may reuse its buffer.
    const datagram: Datagram = { number, from, sender, sent, payload: new Uint8Array(bytes), damage: undefined, arrived };
    const verdict = isOnLoopback(pair, datagram) ? undefined : this.#ask('send', pair, 'datagram', bytes, number, latency);
    if (verdict === undefined) return this.#travelInOrder(pair, datagram, latency);
    switch (verdict.kind) {
      case 'drop':
        return this.#lose(sender, pair.from, to, number, sent, 'dropped on sending');
      case 'delay':
        return this.#travel(pair, datagram, latency + verdict.micros);
      case 'duplicate':
        this.#count('duplicated');
        this.#travelInOrder(pair, datagram, latency);
        for (let i = 0; i < verdict.copies; i++) {
          this.#travel(pair, { ...datagram, payload: new Uint8Array(bytes) }, latency + pair.random.int(verdict.spreadMicros + 1));
        }
        return;
      case 'corrupt':
      case 'truncate':
        return this.#travelInOrder(pair, { ...datagram, damage: verdict }, latency);
      case 'misdeliver':
        this.#count('misdelivered');
        return this.#travel(this.#pair(from, verdict.to), datagram, latency);
      case 'throttle':
        return this.#travelInOrder(
          pair,
          datagram,
          latency + this.#queueing(pair, bytes.length + FRAME_OVERHEAD_BYTES, verdict.bytesPerSecond),
        );
      case 'hold':
        return this.#kernel.judge.hold({ release: () => this.#travel(pair, datagram, latency) });
    }
  }

  #losesDatagram({ from, to, random }: Pair): boolean {
    const { lossPerMille = 0 } = this.#shape;
    return lossPerMille > 0 && from !== to && random.int(1_000) < lossPerMille;
  }

  /**
   * A healthy pair keeps the order of its messages, like the connection that a real transport has for each peer. A late message delays
   * those behind it. Only faults let one message overtake another.
   */
  #travelInOrder(pair: Pair, datagram: Datagram, latency: Micros): void {
    const now = this.#kernel.now();
    pair.lastArrival = Math.max(now + latency, pair.lastArrival);
    pair.inOrder.push(datagram);
    const arrive = (): void => {
      // The scheduler may run any of the events that are ready at the same time. Whichever runs first delivers the first message.
      const first = pair.inOrder.shift();
      if (first === undefined) throw new Error(`there are more arrivals than messages from ${pair.from} to ${pair.to}`);
      this.#arrive(pair, first, latency);
    };
    this.#kernel.after(pair.lastArrival - now, undefined, pair.what, arrive, pair.inOrder);
  }

  #travel(pair: Pair, datagram: Datagram, latency: Micros): void {
    this.#kernel.after(latency, undefined, pair.what, () => this.#arrive(pair, datagram, latency));
  }

  #arrive(pair: Pair, datagram: Datagram, latency: Micros): void {
    const { from, number } = datagram;
    // The event that runs now may have been scheduled for another message.
    this.#kernel.cause = datagram.sent;
    const verdict = isOnLoopback(pair, datagram) ? undefined : this.#ask('arrive', pair, 'datagram', datagram.payload, number, latency);
    switch (verdict?.kind) {
      case 'drop':
        return this.#lose(undefined, pair.from, pair.to, number, datagram.sent, 'dropped on the way');
      case 'delay':
        return void this.#kernel.after(verdict.micros, undefined, pair.what, () => this.#deliver(pair, datagram));
      case 'duplicate':
        this.#count('duplicated');
        for (let i = 0; i < verdict.copies; i++) {
          const copy: Datagram = { ...datagram, payload: datagram.payload.slice() };
          this.#kernel.after(pair.random.int(verdict.spreadMicros + 1), undefined, pair.what, () => this.#deliver(pair, copy));
        }
        break;
      case 'corrupt':
      case 'truncate':
        return this.#deliver(pair, { ...datagram, damage: verdict });
      case 'misdeliver':
        this.#count('misdelivered');
        return this.#deliver(this.#pair(from, verdict.to), datagram);
      case 'hold':
        return this.#kernel.judge.hold({ release: () => this.#kernel.after(0, undefined, pair.what, () => this.#deliver(pair, datagram)) });
      case 'throttle':
      case undefined:
        break;
    }
    this.#deliver(pair, datagram);
  }

  #deliver(pair: Pair, datagram: Datagram, isReleased = false): void {
    if (isReleased) this.#kernel.cause = datagram.sent;
    else if (this.links.find(pair.from, pair.to)?.holds(() => this.#deliver(pair, datagram, true)) === true) return;
    const { number, from } = datagram;
    if (datagram.arrived !== undefined) return this.#deliverUdp(pair, datagram, datagram.arrived);
    const endpoint = this.#endpoints.get(pair.to);
    if (endpoint === undefined || !endpoint.listening) return this.#lose(undefined, from, pair.to, number, datagram.sent, 'nobody listens');
    let payload = datagram.payload;
    if (datagram.damage !== undefined) {
      // Framing would not change undamaged messages, so only damaged ones are framed and checked.
      const survivor = decodeDamaged(payload, datagram.damage, pair.random);
      this.#count('damaged');
      if (survivor === undefined) return this.#lose(undefined, from, pair.to, number, datagram.sent, 'frame damaged');
      payload = survivor;
    }
    const isHit = this.#kernel.steps?.message(endpoint.owner, 'receive', from, this.#topicOf?.(payload)) === true;
    // An isolation that begins at this step takes the message too.
    if (isHit && this.#ask('arrive', pair, 'datagram', payload, number, 0)?.kind === 'drop') {
      return this.#lose(undefined, from, pair.to, number, datagram.sent, 'dropped on the way');
    }
    this.#deliverTo(endpoint, from, number, payload);
  }

  #deliverUdp({ to }: Pair, { from, number, sent, payload, damage }: Datagram, arrived: UdpArrival): void {
    // The checksum of UDP fails.
    if (damage !== undefined) this.#lose(undefined, from, to, number, sent, 'frame damaged');
    else if (!arrived(to, payload)) this.#lose(undefined, from, to, number, sent, 'nobody listens');
  }

  #deliverTo(endpoint: Endpoint, from: NodeId, number: number, payload: Uint8Array): void {
    const { owner } = endpoint;
    this.#kernel.runAs(owner, 'message', () => {
      this.#kernel.tracePacket(owner, 'deliver', number, () => ({ type: 'deliver', from, message: number }));
      endpoint.deliver(from, payload);
    });
  }

  send(message: StreamMessage): void {
    const { sender, to, bytes } = message;
    if (sender !== undefined && bytes > 0) this.#kernel.steps?.message(sender, 'send', to);
    if (sender?.alive === false) return;
    const pair = this.#pair(message.from, message.to);
    const entry: StreamEntry = { message, number: ++this.#messages, cause: this.#kernel.cause, state: 'travelling' };
    this.#count('streamed');
    pair.stream.push(entry);
    this.#transmit(pair, entry, 0);
  }

  carry(packet: Packet): void {
    const { from, to, bytes } = packet;
    const [pair, number, kernel] = [this.#pair(from, to), ++this.#messages, this.#kernel];
    const latency = this.#latency(pair, bytes + FRAME_OVERHEAD_BYTES);
    this.#count('streamed');
    // No fault of a network reaches a loopback interface.
    if (from === to) return void kernel.after(latency, undefined, pair.what, packet.arrived, pair.stream);
    const drop = (verdict: PacketVerdict): void => {
      this.#count('retransmitted');
      packet.dropped(verdict !== DROPPED_BY_LINK);
    };
    const deliver = (): void => {
      if (this.links.find(from, to)?.holds(packet.arrived) !== true) packet.arrived();
    };
    // Checksums and sequence numbers correct damage and repetition.
    const arrive = (): void => {
      const verdict = this.#ask('arrive', pair, 'stream', bytes, number, latency);
      if (verdict?.kind === 'drop') drop(verdict);
      else if (verdict?.kind === 'hold') kernel.judge.hold({ release: () => kernel.after(0, undefined, pair.what, deliver) });
      else if (verdict?.kind === 'delay') kernel.after(verdict.micros, undefined, pair.what, deliver);
      else deliver();
    };
    const travel = (extra: Micros): void => void kernel.after(latency + extra, undefined, pair.what, arrive, pair.stream);
    const verdict = this.#ask('send', pair, 'stream', bytes, number, latency);
    if (verdict?.kind === 'drop') drop(verdict);
    else if (verdict?.kind === 'hold') kernel.judge.hold({ release: () => travel(0) });
    else if (verdict?.kind === 'throttle') travel(this.#queueing(pair, bytes + FRAME_OVERHEAD_BYTES, verdict.bytesPerSecond));
    else travel(verdict?.kind === 'delay' ? verdict.micros : 0);
  }

  #transmit(pair: Pair, entry: StreamEntry, attempts: number): void {
    const { bytes } = entry.message;
    const latency = this.#latency(pair, bytes + FRAME_OVERHEAD_BYTES);
    const verdict = this.#ask('send', pair, 'stream', bytes, entry.number, latency);
    let extra = 0;
    if (verdict?.kind === 'delay') extra = verdict.micros;
    if (verdict?.kind === 'throttle') extra = this.#queueing(pair, bytes + FRAME_OVERHEAD_BYTES, verdict.bytesPerSecond);
    if (verdict?.kind === 'hold') {
      return this.#kernel.judge.hold({ release: () => this.#transmit(pair, entry, attempts) });
    }
    if (verdict?.kind === 'drop') return this.#retransmit(pair, entry, attempts);
    this.#kernel.after(latency + extra, undefined, pair.what, () => this.#streamArrive(pair, entry, attempts, latency), pair.stream);
  }

  #streamArrive(pair: Pair, entry: StreamEntry, attempts: number, latency: Micros): void {
    const verdict = this.#ask('arrive', pair, 'stream', entry.message.bytes, entry.number, latency);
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
    this.#count('retransmitted');
    const wait = RETRANSMIT_MICROS * 2 ** attempts;
    this.#kernel.after(wait, undefined, pair.what, () => {
      if (attempts + 1 >= STREAM_ATTEMPTS_MAX) this.#handOver(pair, entry, 'broken');
      else this.#transmit(pair, entry, attempts + 1);
    });
  }

  /** Delivers in the order of sending. A message that arrives early waits for the earlier ones. */
  #handOver(pair: Pair, entry: StreamEntry, state: 'arrived' | 'broken', isReleased = false): void {
    if (!isReleased && this.links.find(pair.from, pair.to)?.holds(() => this.#handOver(pair, entry, state, true)) === true) return;
    entry.state = state;
    while (pair.stream[0] !== undefined && pair.stream[0].state !== 'travelling') {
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
        this.#count('broken');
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

  #ask(
    phase: PacketEvent['phase'],
    pair: Pair,
    carrier: PacketEvent['carrier'],
    content: Uint8Array | number,
    message: number,
    latencyMicros: Micros,
  ): PacketVerdict | undefined {
    const link = this.links.find(pair.from, pair.to);
    if (link !== undefined && (link.isCut || (phase === 'send' && link.loses()))) return DROPPED_BY_LINK;
    const judge = this.#kernel.judge;
    if (!judge.active('packet')) return undefined;
    const bytes = typeof content === 'number' ? content : content.length;
    const topic = typeof content === 'number' ? undefined : this.#topicOf?.(content);
    return judge.ask({ seam: 'packet', phase, from: pair.from, to: pair.to, bytes, carrier, message, latencyMicros, topic });
  }

  #latency(pair: Pair, bytes: number): Micros {
    if (pair.from === pair.to) return LOOPBACK_MICROS;
    const fixed = this.links.find(pair.from, pair.to)?.latencyMicros;
    if (fixed !== undefined) return fixed;
    const { jitterMicros, tailOneIn, tailMicros, bytesPerSecond } = this.#shape;
    let latency = pair.baseMicros;
    if (jitterMicros > 0) latency += pair.random.int(jitterMicros + 1);
    if (tailOneIn > 0 && pair.random.chance(1, tailOneIn)) latency += tailMicros;
    if (bytesPerSecond > 0) latency += this.#queueing(pair, bytes, bytesPerSecond);
    return latency;
  }

  /** How long the message waits for earlier ones and is sent itself, on a link of this bandwidth. */
  #queueing(pair: Pair, bytes: number, bytesPerSecond: number): Micros {
    const now = this.#kernel.now();
    pair.busyUntil = Math.max(now, pair.busyUntil) + Math.ceil((bytes * 1_000_000) / bytesPerSecond);
    return pair.busyUntil - now;
  }

  #connected(node: NodeId, peer: NodeId): boolean {
    const max = this.#connectionsMax.get(node) ?? this.#shape.connectionsMax ?? 0;
    if (max === 0) return true;
    const now = this.#kernel.now();
    let peers = this.#connections.get(node);
    if (peers === undefined) {
      peers = new Map();
      this.#connections.set(node, peers);
    }
    if (!peers.has(peer) && peers.size >= max) {
      for (const [other, usedAt] of peers) {
        if (now - usedAt >= CONNECTION_IDLE_MICROS) {
          peers.delete(other);
          break;
        }
      }
      if (peers.size >= max) return false;
    }
    peers.set(peer, now);
    return true;
  }

  #lose(owner: Process | undefined, from: NodeId, to: NodeId, message: number, sent: number, why: string): void {
    this.#count('lost');
    const { cause } = this.#kernel;
    this.#kernel.cause = sent;
    this.#kernel.tracePacket(owner, 'lose', message, () => ({ type: 'lose', from, to, message, why }));
    this.#kernel.cause = cause;
  }

  #count(name: string): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
  }

  #pair(from: NodeId, to: NodeId): Pair {
    let row = this.#pairs.get(from);
    if (row === undefined) {
      row = new Map();
      this.#pairs.set(from, row);
    }
    let pair = row.get(to);
    if (pair === undefined) {
      const random = this.#kernel.random(`network/${from}->${to}`);
      const { latencyMicrosMin, latencyMicrosMax } = this.#shape;
      const baseMicros = from === to ? LOOPBACK_MICROS : random.between(latencyMicrosMin, latencyMicrosMax);
      pair = { from, to, what: `message to ${to}`, baseMicros, random, busyUntil: 0, stream: [], handed: [], inOrder: [], lastArrival: 0 };
      row.set(to, pair);
    }
    return pair;
  }
}
