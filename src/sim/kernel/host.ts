/** The part of the kernel that simulated devices use (disk, database, services, network). Tests can implement it without a kernel. */
import type { CallTracker } from '../../core/calls.js';
import type { Interrupted } from '../../core/observed.js';
import type { Micros, NodeId, Random, TraceValue } from '../../core/ports.js';
import type { WorldEvent } from '../../core/trace.js';
import type { Judge } from '../../core/seams.js';
import type { StepKind } from '../../core/steps.js';

/** One incarnation of a node. A dead one never runs again. */
export interface Incarnation {
  readonly node: NodeId;
  /** Counts from 1. */
  readonly incarnation: number;
  readonly alive: boolean;
  /** The first host of its machine, whose address and ports it uses. `node` if absent. */
  readonly machine?: NodeId;
  /** Of a worker of a cluster: its primary. Workers of one primary share their ports. */
  readonly cluster?: Incarnation | undefined;
  /** Distinguishes the processes and threads of a host in the labels of random streams. `incarnation` if absent. */
  readonly label?: string;
}

type Details = Readonly<Record<string, TraceValue>>;

/** Not part of the hash. A function is called only if the event is recorded. */
export type EventDetails = Details | (() => Details);

export interface Scheduled {
  cancel(): void;
}

/** What reports say about a kill. None of it is hashed. */
export interface KillFacts {
  /** Replaces the reason. */
  readonly shown?: string | undefined;
  readonly interrupted?: Interrupted | undefined;
}

/** Where devices announce a step before it happens. True if a fault has begun there. It may have killed the process. */
export interface StepGate {
  before(owner: Incarnation, kind: StepKind, verb: string, object: string): boolean;
  /** @param content the topic of the message, or bytes of a connection. */
  message(owner: Incarnation, verb: 'send' | 'receive', peer: NodeId, content?: string | Uint8Array): boolean;
}

export interface Host {
  now(): Micros;
  /** How far computing has taken the running process ahead of `now`. `after` adds it. */
  lead?(): Micros;
  /**
   * Runs `callback` after `micros` of simulated time; 0 means after the events that are ready now. With an owner, it runs as that process:
   * later if the process is paused, and never if it is dead by then. Without an owner, it runs as the world.
   */
  after(micros: Micros, owner: Incarnation | undefined, what: string, callback: () => void): Scheduled;
  /** Adds an event of the world to the trace of this node. */
  emit(owner: Incarnation | undefined, event: WorldEvent, details?: EventDetails): void;
  /** A labelled random stream of the run. */
  random(label: string): Random;
  readonly judge: Judge;
  /** Undefined while nothing watches steps. */
  readonly steps?: StepGate | undefined;
  /** Only in recorded runs. */
  readonly calls?: CallTracker | undefined;
  /** Index of the trace event that the next event of this step follows from. A host without a trace has none. */
  cause?: number;
  /** Kills the process immediately. Nothing that it still does in this step has an effect, and it never runs again. */
  kill(owner: Incarnation, reason: string, facts?: KillFacts): void;
}

/**
 * A reliable, ordered stream between two addresses, like TCP. Retransmission repairs loss and takes time. A connection that cannot deliver
 * anything for long breaks. The sender learns of a break, but never of an arrival.
 */
export interface StreamLink {
  /**
   * `arrived` runs as `receiver` (as the world if undefined), `broken` as `sender`. At most one of them runs, and neither runs in a dead
   * process.
   */
  send(message: StreamMessage): void;
}

export interface StreamMessage {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly bytes: number;
  readonly sender: Incarnation | undefined;
  readonly receiver: Incarnation | undefined;
  arrived(): void;
  broken(): void;
}

/** Single packets, for a protocol that repairs loss and order itself. */
export interface PacketLink {
  carry(packet: Packet): void;
}

/** At most one of its functions runs, as the world. `dropped` may run before `carry` returns. */
export interface Packet {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly bytes: number;
  readonly arrived: () => void;
  /** @param isByFault false if the scenario has changed the link itself */
  dropped(isByFault: boolean): void;
}
