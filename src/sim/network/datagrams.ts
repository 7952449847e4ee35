/** Datagrams between the transports of processes, and of UDP. They may be lost, repeated, damaged or misdelivered, and a sender learns nothing. */
import { callsIo } from '../../core/io-calls.js';
import type { Micros, NodeId, Transport } from '../../core/ports.js';
import type { Kernel } from '../kernel/kernel.js';
import type { Process } from '../kernel/process.js';
import { decodeDamaged } from './damaged-frames.js';
import { Endpoint } from './endpoint.js';
import { keepBeside } from '../trace/event-sources.js';
import type { UdpArrival } from './udp.js';
import { type Datagram, FRAME_OVERHEAD_BYTES, type Pair, type Paths } from './paths.js';

/** The sender of stray messages. No node has this name. */
const STRANGER: NodeId = 'stranger';
/** A connection that was unused for this long may be closed to make room for another. */
const CONNECTION_IDLE_MICROS: Micros = 10_000_000;

/** No fault of a network reaches a loopback interface. */
const isOnLoopback = ({ from, to }: Pair, { arrived }: Datagram): boolean => arrived !== undefined && from === to;

export class Datagrams {
  readonly #kernel: Kernel;
  readonly #paths: Paths;
  readonly #endpoints = new Map<NodeId, Endpoint>();
  readonly #connections = new Map<NodeId, Map<NodeId, Micros>>();
  readonly #connectionsMax = new Map<NodeId, number>();

  constructor(kernel: Kernel, paths: Paths) {
    this.#kernel = kernel;
    this.#paths = paths;
  }

  /** Creates the transport of one incarnation of a node. It replaces that of the previous incarnation. */
  attach(owner: Process): Transport {
    const endpoint = new Endpoint(owner, (to, bytes) => this.send(owner, to, bytes));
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
    this.#paths.count('strays');
    this.#deliverTo(endpoint, STRANGER, this.#paths.nextNumber(), new Uint8Array(0));
    return true;
  }

  send(sender: Process, to: NodeId, bytes: Uint8Array, arrived?: UdpArrival): void {
    callsIo(sender.node, 'send', to);
    this.#kernel.steps?.message(sender, 'send', to, this.#paths.topicOf?.(bytes));
    if (!sender.alive) return;
    const number = this.#paths.nextNumber();
    this.#paths.count('datagrams');
    const sent = this.#kernel.tracePacket(sender, 'send', number, () => {
      const event = { type: 'send', to, message: number, bytes: bytes.length } as const;
      if (arrived !== undefined) keepBeside(event, { datagram: bytes });
      return event;
    });
    const from = arrived === undefined ? sender.node : sender.machine;
    if (arrived === undefined && !this.#connected(from, to)) return this.#lose(sender, from, to, number, sent, 'no connection free');
    const pair = this.#paths.pair(from, to);
    const latency = this.#paths.latency(pair, bytes.length + FRAME_OVERHEAD_BYTES);
    if (this.#losesDatagram(pair)) return this.#lose(sender, pair.from, to, number, sent, 'lost on its way');
    // The sender may reuse its buffer.
    const datagram: Datagram = { number, from, sender, sent, payload: new Uint8Array(bytes), damage: undefined, arrived };
    const verdict = isOnLoopback(pair, datagram) ? undefined : this.#paths.ask('send', pair, 'datagram', bytes, number, latency);
    if (verdict === undefined) return this.#travelInOrder(pair, datagram, latency);
    switch (verdict.kind) {
      case 'drop':
        return this.#lose(sender, pair.from, to, number, sent, 'dropped on sending');
      case 'delay':
        return this.#travel(pair, datagram, latency + verdict.micros);
      case 'duplicate':
        this.#paths.count('duplicated');
        this.#travelInOrder(pair, datagram, latency);
        for (let i = 0; i < verdict.copies; i++) {
          this.#travel(pair, { ...datagram, payload: new Uint8Array(bytes) }, latency + pair.random.int(verdict.spreadMicros + 1));
        }
        return;
      case 'corrupt':
      case 'truncate':
        return this.#travelInOrder(pair, { ...datagram, damage: verdict }, latency);
      case 'misdeliver':
        this.#paths.count('misdelivered');
        return this.#travel(this.#paths.pair(from, verdict.to), datagram, latency);
      case 'throttle':
        return this.#travelInOrder(pair, datagram, latency + this.#paths.queueing(pair, bytes.length + FRAME_OVERHEAD_BYTES, verdict));
      case 'hold':
        return this.#kernel.judge.hold({ release: () => this.#travel(pair, datagram, latency) });
    }
  }

  #losesDatagram({ from, to, random }: Pair): boolean {
    const { lossPerMille = 0 } = this.#paths.shape;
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
    const verdict = isOnLoopback(pair, datagram)
      ? undefined
      : this.#paths.ask('arrive', pair, 'datagram', datagram.payload, number, latency);
    switch (verdict?.kind) {
      case 'drop':
        return this.#lose(undefined, pair.from, pair.to, number, datagram.sent, 'dropped on the way');
      case 'delay':
        return void this.#kernel.after(verdict.micros, undefined, pair.what, () => this.#deliver(pair, datagram));
      case 'duplicate':
        this.#paths.count('duplicated');
        for (let i = 0; i < verdict.copies; i++) {
          const copy: Datagram = { ...datagram, payload: datagram.payload.slice() };
          this.#kernel.after(pair.random.int(verdict.spreadMicros + 1), undefined, pair.what, () => this.#deliver(pair, copy));
        }
        break;
      case 'corrupt':
      case 'truncate':
        return this.#deliver(pair, { ...datagram, damage: verdict });
      case 'misdeliver':
        this.#paths.count('misdelivered');
        return this.#deliver(this.#paths.pair(from, verdict.to), datagram);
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
    else if (this.#paths.links.find(pair.from, pair.to)?.holds(() => this.#deliver(pair, datagram, true)) === true) return;
    const { number, from } = datagram;
    if (datagram.arrived !== undefined) return this.#deliverUdp(pair, datagram, datagram.arrived);
    const endpoint = this.#endpoints.get(pair.to);
    if (endpoint === undefined || !endpoint.listening) return this.#lose(undefined, from, pair.to, number, datagram.sent, 'nobody listens');
    let payload = datagram.payload;
    if (datagram.damage !== undefined) {
      // Framing would not change undamaged messages, so only damaged ones are framed and checked.
      const survivor = decodeDamaged(payload, datagram.damage, pair.random);
      this.#paths.count('damaged');
      if (survivor === undefined) return this.#lose(undefined, from, pair.to, number, datagram.sent, 'frame damaged');
      payload = survivor;
    }
    const isHit = this.#kernel.steps?.message(endpoint.owner, 'receive', from, this.#paths.topicOf?.(payload)) === true;
    // An isolation that begins at this step takes the message too.
    if (isHit && this.#paths.ask('arrive', pair, 'datagram', payload, number, 0)?.kind === 'drop') {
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

  #connected(node: NodeId, peer: NodeId): boolean {
    const max = this.#connectionsMax.get(node) ?? this.#paths.shape.connectionsMax ?? 0;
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
    this.#paths.count('lost');
    const { cause } = this.#kernel;
    this.#kernel.cause = sent;
    this.#kernel.tracePacket(owner, 'lose', message, () => ({ type: 'lose', from, to, message, why }));
    this.#kernel.cause = cause;
  }
}
