/** Contract: a session follows one connection of the app to a database, and can read the data through it. */
import type { Database, State } from '../journal.js';

/** Sends a message of the recorder. Resolves to the messages of its reply, which the app never sees. */
export type Send = (message: Buffer) => Promise<readonly Buffer[]>;

/**
 * A `preparation` uses no data, such as BEGIN or SET. A `first` statement uses data, and fails if a read precedes it in its transaction, since it also
 * sets the isolation level.
 */
export type Statement = 'preparation' | 'first' | 'ordinary';

export interface Session {
  readonly database: Database;
  /** Whether the server owes the app no reply. */
  readonly isIdle: boolean;
  /** Whether the recorder's statements would become a part of a transaction of the app. */
  readonly isInTransaction: boolean;
  /** Whether the last read has met row security, so that its result depends on the settings of the session. */
  readonly hidesRows: boolean;
  /** The length of the server's message that these bytes begin with. There are at least five. */
  lengthOf(bytes: Buffer): number;
  /** Whether the app's message continues in its next write, and cannot be understood without that. */
  isPartial?(bytes: Buffer): boolean;
  /** Undefined unless the app begins a statement with these bytes, as opposed to logging in or leaving. */
  statementIn(bytes: Buffer): Statement | undefined;
  onSent(bytes: Buffer): void;
  onReceived(message: Buffer): void;
  /** What a message is that arrives while the recorder waits for its reply. */
  roleOf(message: Buffer): 'part' | 'last' | 'for the app';
  read(send: Send): Promise<State>;
}

export type Address = Pick<Database, 'host' | 'port'>;
