/** What the parts of simulated TCP share. */
import type { Micros, NodeId, Random } from '../../../core/ports.js';
import type { TlsHello } from '../../../core/tcp.js';
import type { Host, Incarnation, PacketLink, Scheduled } from '../../kernel/host.js';

export type Segment =
  /** Completes the handshake. */
  | { readonly kind: 'open' }
  | { readonly kind: 'hello'; readonly hello: TlsHello }
  /** `cause` is the index of the trace event that sent it. `begins` is the whole write of its first part, and empty for the second. */
  | { readonly kind: 'data'; readonly bytes: Uint8Array; readonly begins: Uint8Array; readonly cause: number | undefined }
  | { readonly kind: 'end' }
  | { readonly kind: 'reset' }
  /** The program has read this many bytes more. With 0, it probes a peer whose window is closed. */
  | { readonly kind: 'read'; readonly bytes: number };

export interface Wire {
  readonly host: Host;
  readonly link: PacketLink;
  /** Replaces Linux's limits for retransmission, like TCP_USER_TIMEOUT. */
  readonly timeoutMicros: Micros | undefined;
  /** Whether the machine runs, with or without a process. One without power responds to nothing. */
  hasPower(node: NodeId): boolean;
  randomOf(node: NodeId): Random;
}

export const machineOf = (owner: Incarnation): NodeId => owner.machine ?? owner.node;

/** A timer of a machine's TCP. It runs even if the process is paused or has ended. The explorer assigns it to the machine by its name. */
export const machineTimer = ({ host }: Wire, node: NodeId, micros: Micros, callback: () => void): Scheduled =>
  host.after(micros, undefined, `message to ${node}`, callback);
