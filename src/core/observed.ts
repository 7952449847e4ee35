/** What a recorded run knows about an event besides its body: what it says in its protocol, and which data it touches. Neither hashed nor stored. */
import type { Micros, NodeId } from './ports.js';

/** Names of data, such as `table accounts`, `key limit:ann` or `file bank:deposits`. */
export interface Access {
  readonly reads?: readonly string[];
  readonly writes?: readonly string[];
}

/** Something that is no event of the trace: an operation on a file, the expiry of a key, a timer, an abort or a thread's message. */
export interface Note extends Access {
  readonly at: Micros;
  readonly node: NodeId;
  /** `unsynced` changes a file or a name, and `sync` makes the changes of the same data durable. A `turn` touches no data. */
  readonly kind: 'read' | 'unsynced' | 'sync' | 'expiry' | 'turn';
  /** On a file, such as `read` or `rename`; or `abort` or `message`. */
  readonly operation?: string;
  readonly path?: string;
  /** How late a timer has fired, if that is noticeable. Negative for an early one. */
  readonly lateMicros?: Micros;
  readonly words: string;
  readonly source?: string | undefined;
  readonly within?: number | undefined;
}

/** A fault has changed what happens to a message, a timer or an operation. */
export interface Interference {
  readonly at: Micros;
  readonly fault: string;
  readonly seam: string;
  /** The kind of its verdict, such as `delay` or `fail`. */
  readonly verdict: string;
  /** The host of the timer or the operation, or the sender of the message. */
  readonly node: NodeId;
  readonly to?: NodeId | undefined;
  readonly operation?: string | undefined;
  /** The number of a datagram. Absent for a part of a stream, which also holds up the parts behind it. */
  readonly datagram?: number | undefined;
}

/** A program ends a TCP connection that its peer has not ended. */
export interface Closing {
  readonly at: Micros;
  readonly node: NodeId;
  readonly peer: NodeId;
  /** The error with which it has destroyed the socket. */
  readonly error?: string | undefined;
  readonly source?: string | undefined;
}

/** The operation on a file that a process has begun, and that a fault precedes. */
export interface Interrupted {
  readonly operation: string;
  readonly path: string;
  /** Whether the process has finished an equal operation directly before it. */
  readonly isRepeated: boolean;
}

/** The user's code awaits a promise. */
export interface Awaiting {
  readonly node: NodeId;
  readonly source: string;
  readonly sinceMicros: Micros;
  readonly within?: number | undefined;
}

/** One write to a TCP connection, or one datagram of UDP. */
export interface SentMessage {
  readonly bytes: Uint8Array;
  readonly from: NodeId;
  readonly to: NodeId;
  /** The same in both directions; undefined for UDP. With it, a decoder can join the writes of one frame. */
  readonly connection: string | undefined;
}

/** Returns the text that reports show for a message, or undefined to show only text as it is. */
export type DescribeMessage = (message: SentMessage) => string | undefined;

export interface Observed extends Access {
  /** The request, statement or command, such as `POST /transfer {"amount":1}`. */
  readonly request?: string;
  /** A statement for which `request` has no room, with more of its values. */
  readonly statement?: string;
  /** What a request of AWS, GraphQL or JSON-RPC does, such as `SendMessage`. */
  readonly operation?: string | undefined;
  /** Its response, such as `500 {"error":"locked"}`. */
  readonly result?: string;
  /** The parts of that: the status of HTTP or a summary such as `UPDATE 1`, and the body or the rows. */
  readonly status?: number;
  readonly summary?: string;
  readonly returned?: string;
  /** The message with which a server has rejected the statement or command. */
  readonly error?: string | undefined;
  /** Whether the server has discarded its transaction, although the client did not ask for that. */
  readonly isRolledBack?: boolean;
  /** Whether it has found no row, document or value. */
  readonly isEmpty?: boolean;
  /** Of the request and the response, with credentials masked. */
  readonly headers?: Readonly<Record<string, string>>;
  /** For an HTTP `handle` event, the index of the client's `request` event. For the `send` of a response, that of its `handle` event. */
  readonly partner?: number | undefined;
  /** Of a request that `races` has held back: the index of the event that sent it. */
  readonly heldUntil?: number | undefined;
  /** For a `send` with several responses of HTTP/2, the `handle` events of all but the first. */
  readonly otherPartners?: readonly number[];
  /** For a `send` over a WebSocket or in the program's own protocol, the messages that it completes. */
  readonly messages?: readonly string[];
  /** A longer beginning of their text, to search in. */
  readonly uncut?: string;
  /** What carries these, unless it is a WebSocket. */
  readonly carrier?: 'tcp' | 'udp';
  /** What happened after this event and before the next one. */
  readonly notes?: readonly Note[];
  /** The file calls, timers and aborts of the same stretch, each when it took effect. `notes` has file calls when they begin. */
  readonly steps?: readonly Note[];
  /** What faults have done in the same stretch. */
  readonly interferences?: readonly Interference[];
  /** The host whose output the simulation has read last in that stretch. */
  readonly outputOf?: NodeId;
  /** On a failed check or a crash: the data that the simulation has read directly in the same step, the latest first. */
  readonly checked?: readonly string[];
  /** Connections that were closed after this event and before the next one. */
  readonly closings?: readonly Closing[];
  /** On the beginning of a fault at a step, and on a kill by a disk. */
  readonly interrupted?: Interrupted;
  /** On a kill or a pause, where that process waits. On the last event of a run, where all do. */
  readonly awaiting?: readonly Awaiting[];
}

/** The events of database hosts, such as `postgres.wait`. Their types begin with the function that has made the host. */
const SESSION_EVENT = /^(?:postgres|mysql|mongodb)\.(\w+)$/;

export const isLockWait = (type: string): boolean => SESSION_EVENT.exec(type)?.[1] === 'wait';

/** Whether the event says that a transaction was rolled back because its session has ended. */
export const isAbandoned = (type: string): boolean => SESSION_EVENT.exec(type)?.[1] === 'abandoned';

const USUAL_WAIT_FACTOR = 1.25;

/** Whether an open request has waited no longer than one like it that got its response, as a long poll does. It explains no stall. */
export const isUsualWait = (waitedMicros: Micros, answeredMicros = 0): boolean => waitedMicros <= USUAL_WAIT_FACTOR * answeredMicros;
