/** Contract: a protocol reads the bytes of a connection into operations. Nothing above it parses a statement, a command or a request. */

/** `lock` reads and locks. `none` uses no data: a handshake, a setting, or the edge of a transaction. */
export type Verb = 'none' | 'read' | 'lock' | 'insert' | 'update' | 'delete' | 'expire';

/** A statement, command or call. */
export interface Operation {
  /** The name of its kind of store. Otherwise `call` for an HTTP/1 request or a mail, and `other` for anything else. */
  readonly protocol: string;
  /** The SQL, the command, or method and path. */
  readonly text: string;
  /** The text without its values. Saved cases aim at it, so it must never change. */
  readonly signature: string;
  readonly verb: Verb;
  /** The single items that it names, such as keys. */
  readonly keys: readonly string[];
  /** The collections that it names, where its protocol has them in fields. */
  readonly collections?: { readonly database: string; readonly reads: readonly string[]; readonly writes: readonly string[] };
  readonly isWrite: boolean;
  /** Whether it can be held. Handshakes and the beginning of a transaction cannot. */
  readonly isStep: boolean;
  readonly transaction?: 'begin' | 'end' | undefined;
  /** What its transaction belongs to, if not to its connection. A transaction of MongoDB may use another one for each command. */
  readonly session?: string | undefined;
  /** It makes its transaction read from one snapshot, without protection from write skew. */
  readonly takesSnapshot?: boolean;
  /** It creates, alters or drops something such as a table. */
  readonly changesSchema?: boolean;
  /** It is a write that contains a query. */
  readonly hasQuery?: boolean;
  /** Another session can write between its own read and its own write. */
  readonly hasGapWithin?: boolean;
  /** It has an effect that no store shows, as a published message does. */
  readonly leavesNoState?: boolean;
  /** Those of a query string that has several. The other fields say what any of them does. */
  readonly statements?: readonly Operation[] | undefined;
  /** The indexes of its statements before which another session can make a difference. */
  readonly gaps?: readonly number[];
  /** It follows others in one write, and the server may serve another client before it. */
  readonly pipelined?: Pipelined | undefined;
}

export interface Pipelined {
  /** Where it begins in the bytes. */
  readonly offset: number;
  /** Whether the write is longer than what the server reads at once. A shorter one is seldom divided. */
  readonly isLong: boolean;
}

export const changesStore = ({ isWrite, changesSchema }: Operation): boolean => isWrite || changesSchema === true;

/** The next query string with this signature stops within the server, and other sessions run meanwhile. */
export interface Pause {
  readonly signature: string;
  /** One of its `gaps`. */
  readonly before: number;
  readonly ms: number;
}

/** Follows one connection. */
export interface Reader {
  /** Returns the operations that begin in these bytes of the client. */
  sent(bytes: Buffer): readonly Operation[];
  /** Returns true if these bytes of the server say that the last operation found nothing to change. */
  received?(bytes: Buffer): boolean;
  /** The values that the last bytes of the client have bound to statements, as text. */
  readonly bound?: readonly string[];
  /** What the server's own status says. Undefined while it owes a reply, or if its last reply had no status. */
  readonly isInTransaction?: boolean | undefined;
}

/** @param peer the host that the client has connected to */
export type Protocol = (peer: string) => Reader;
