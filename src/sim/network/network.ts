/**
 * The network: datagrams between processes and of UDP, packets of TCP, and streams to the database and to services. Faults judge a message
 * when it is sent and again when it would arrive, so a partition also drops messages on their way.
 */
import type { Micros, NodeId, Transport } from '../../core/ports.js';
import type { NetworkShape } from '../../core/run.js';
import type { Packet, PacketLink, StreamLink, StreamMessage } from '../kernel/host.js';
import type { Kernel } from '../kernel/kernel.js';
import type { Process } from '../kernel/process.js';
import type { PacketVerdict } from '../../core/seams.js';
import type { Links } from './links.js';
import { SimUdp } from './udp.js';
import { Datagrams } from './datagrams.js';
import { DROPPED_BY_LINK, FRAME_OVERHEAD_BYTES, Paths, type TopicOf } from './paths.js';
import { Streams } from './streams.js';

export class Network implements StreamLink, PacketLink {
  readonly links: Links;
  readonly udp: SimUdp;
  readonly #kernel: Kernel;
  readonly #paths: Paths;
  readonly #datagrams: Datagrams;
  readonly #streams: Streams;

  constructor(kernel: Kernel, shape: NetworkShape, topicOf?: TopicOf) {
    this.#kernel = kernel;
    this.#paths = new Paths(kernel, shape, topicOf);
    this.#datagrams = new Datagrams(kernel, this.#paths);
    this.#streams = new Streams(kernel, this.#paths);
    this.links = this.#paths.links;
    this.udp = new SimUdp(kernel, (sender, to, bytes, arrived) => this.#datagrams.send(sender, to, bytes, arrived));
  }

  /** Messages sent, lost and damaged, by name. */
  get counts(): ReadonlyMap<string, number> {
    return this.#paths.counts;
  }

  get hasStraggled(): boolean {
    return this.#paths.hasStraggled;
  }

  /** See `Stage.evenOutNetwork`. */
  evenOut(): () => void {
    this.#paths.measurements++;
    return () => void this.#paths.measurements--;
  }

  attach(owner: Process): Transport {
    return this.#datagrams.attach(owner);
  }

  limitConnections(node: NodeId, max: number | undefined): void {
    this.#datagrams.limitConnections(node, max);
  }

  stray(node: NodeId): boolean {
    return this.#datagrams.stray(node);
  }

  send(message: StreamMessage): void {
    this.#streams.send(message);
  }

  /** Carries one packet of TCP. `tcp/` orders and retransmits them. */
  carry(packet: Packet): void {
    const { from, to, bytes } = packet;
    const [pair, number, kernel] = [this.#paths.pair(from, to), this.#paths.nextNumber(), this.#kernel];
    const latency = this.#paths.latency(pair, bytes + FRAME_OVERHEAD_BYTES);
    this.#paths.count('streamed');
    // No fault of a network reaches a loopback interface.
    if (from === to) return void kernel.after(latency, undefined, pair.what, packet.arrived, pair.stream);
    const drop = (verdict: PacketVerdict): void => {
      this.#paths.count('retransmitted');
      packet.dropped(verdict !== DROPPED_BY_LINK);
    };
    const deliver = (): void => {
      if (this.links.find(from, to)?.holds(packet.arrived) !== true) packet.arrived();
    };
    // Checksums and sequence numbers correct damage and repetition.
    const arrive = (): void => {
      const verdict = this.#paths.ask('arrive', pair, 'stream', bytes, number, latency);
      if (verdict?.kind === 'drop') drop(verdict);
      else if (verdict?.kind === 'hold') kernel.judge.hold({ release: () => kernel.after(0, undefined, pair.what, deliver) });
      else if (verdict?.kind === 'delay') kernel.after(verdict.micros, undefined, pair.what, deliver);
      else deliver();
    };
    const travel = (extra: Micros): void => void kernel.after(latency + extra, undefined, pair.what, arrive, pair.stream);
    const verdict = this.#paths.ask('send', pair, 'stream', bytes, number, latency);
    if (verdict?.kind === 'drop') drop(verdict);
    else if (verdict?.kind === 'hold') kernel.judge.hold({ release: () => travel(0) });
    else if (verdict?.kind === 'throttle') travel(this.#paths.queueing(pair, bytes + FRAME_OVERHEAD_BYTES, verdict));
    else travel(verdict?.kind === 'delay' ? verdict.micros : 0);
  }
}
