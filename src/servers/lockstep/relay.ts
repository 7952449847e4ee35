/**
 * Contract: a relay drives one private real server, in a thread of its own. Each method resolves when every command has its reply or provably
 * waits. Arguments and results are JSON. A result depends only on the calls since `begin`: never on real time, or on an earlier run.
 * A method that rejects ends the run with exit code 2, and its message says what to do.
 */
import type { Access } from '../../core/observed.js';
import type { Micros } from '../../core/ports.js';
import type { Caveat } from '../../core/run.js';
import type { Script } from '../schema/schema.js';

/** One character for each byte, as the encoding `latin1` has it. */
export type Bytes = string;

/** What the server would otherwise take from its own clock and randomness. */
export interface Moment {
  readonly wallMicros: Micros;
  /** An integer below 2^48. */
  readonly random: number;
}

/** A command in the words of its product, with its values. */
export interface Command extends Access {
  readonly text: string;
  /** See `Observed.statement`. */
  readonly statement?: string;
  /** The number of its transaction, from 1 in each run. 0 outside of one. */
  readonly transaction: number;
}

export interface Outcome extends Command {
  /** Such as `1 row (100)`, or the message of the error. */
  readonly result: string;
  readonly errorCode?: string;
  readonly endsTransaction?: true;
  /** It has made changes permanent. */
  readonly hasCommitted?: true;
}

export interface Reply {
  readonly session: number;
  /** Empty for a message that has no reply. */
  readonly bytes: Bytes;
  /** Undefined for a handshake or a heartbeat, which reports do not show. */
  readonly outcome?: Outcome;
  /** It is the outcome of one statement, and the command goes on. */
  readonly hasMore?: true;
  /** The server closes the connection after it. */
  readonly isLast?: true;
}

/** A session with its transaction. It may have been closed. */
export interface Party {
  readonly session: number;
  readonly transaction: number;
}

export interface Wait extends Command {
  readonly session: number;
  readonly blockers: readonly Party[];
}

/** What one step has led to. */
export interface Settled {
  readonly replies: readonly Reply[];
  /** Those that have begun. */
  readonly waits?: readonly Wait[];
  /** Transactions that were rolled back without a command of their client. */
  readonly abandoned?: readonly Party[];
  /** All that run now, in milliseconds by their names. A new name starts a simulated timer, and a missing one cancels it. */
  readonly timers?: Readonly<Record<string, number>>;
  readonly caveats?: readonly Caveat[];
}

export type Start<Image> = { readonly scripts: readonly Script[] } | { readonly image: Image };

export interface Relay<Image = unknown> {
  /** Forgets the previous run with its sessions, and leaves only this data. */
  begin(start: Start<Image>): Promise<void>;
  /** Replies once, with the greeting if the protocol has one. @param address of the simulated host, as `db:3306` */
  open(session: number, address: string, moment: Moment): Promise<Settled>;
  /**
   * Takes one whole message. The next of this session comes only after its reply, which may be part of a later step. A stream has several.
   * @param settings from `Product.settingsOf`
   */
  send(session: number, message: Bytes, moment: Moment, settings?: object): Promise<Settled>;
  /** Only for a session that has all its replies. */
  close(session: number, moment: Moment): Promise<Settled>;
  expire(timer: string, moment: Moment): Promise<Settled>;
  /** The simulated host has died. Waiting commands, transactions and sessions end, and committed data stays. */
  crash(): Promise<void>;
  /** The schema and the committed data. */
  image(): Promise<Image>;
}

/** The exports of the module of a relay. */
export interface RelayModule {
  /** @param cacheDirectory for what is worth keeping between commands */
  startRelay(cacheDirectory: string): Promise<Relay>;
}
