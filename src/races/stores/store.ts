/** Contract: a store reads and restores the state of one server, without network or faults. `index.ts` lists the kinds. */
import type { HostHandle } from '../../core/hosts.js';
import type { Operation, Pause, Protocol } from '../../wire/protocol.js';
import type { Access } from '../access.js';
import type { Fact } from '../facts.js';
import type { Habits } from '../habits.js';
import type { Message } from '../observation.js';

export interface Store<Saved = unknown> {
  /** The sources that exist even without items, such as tables. */
  readonly collections?: readonly string[];
  /** Whether an open transaction of a client would block `prepare` and `restore` now. */
  isInUse?(): boolean;
  /** Called after the setup. @param firstId where the first range of ids begins in this run */
  prepare?(habits: Habits, firstId: number): void;
  /** The sources that an operation of its protocol uses. */
  accessOf(operation: Operation): Access;
  /** The committed state. */
  facts(): readonly Fact[];
  /** Undefined if it has data that it cannot restore. */
  save(): Saved | undefined;
  /** What keeps `save` from working, such as `the stream redis events`. */
  unsaved?(): readonly string[];
  /** Clients may be connected, but have no open transaction. */
  restore(saved: Saved): void;
  /** Replaces all its data with that of a file in the option `data`. Throws the server's error. */
  load?(text: string): void;
  /** What `save` cannot hold, such as tables that the app has created. A later run opens the store with it. */
  image?(): unknown;
  /** The paths of values that come from its sequences, or refer to such. */
  idPaths?(): readonly string[];
  /** Skips the time that a patient client would wait for the locks of a killed process. Returns their sources. */
  expire?(): readonly string[];
  /** Makes the operations that arrive next run at the same time. */
  overlap?(): void;
  /** Replaces a pause that no query string has met. */
  pause?(pause: Pause | null): void;
}

export interface StorePlace {
  /** How many hosts come before it whose sources have the same prefix. */
  readonly nth: number;
  /** The `image` of an earlier run, on which the server is to start. */
  readonly image?: unknown;
  /** What all runs of a thread share about this host, such as its tables. The first run makes it. */
  remember<T>(make: () => T): T;
}

export interface StoreKind {
  /** The `product` of its server program, and the `protocol` of its operations. */
  readonly name: string;
  /** What it calls one fact, such as `row`. */
  readonly item: string;
  /** Its sources begin with this. */
  readonly prefix: string;
  /** Whether the requests of an app usually share one connection, on which the server runs one operation at a time. */
  readonly isMultiplexed: boolean;
  /** Its server has no limit of connections that an app could reach, so it needs no pool. */
  readonly takesAnyConnections?: true;
  readonly protocol: Protocol;
  /** It has no unique indexes and no locks of rows, so remedies with those do not apply. */
  readonly isKeyValue?: true;
  /** The edges of a batch that is atomic but keeps no transaction open on the server, such as MULTI. */
  edgeOf?(operation: Operation): Operation['transaction'];
  /** Whether a source has messages to other systems, so that one too many is a repeated call. */
  isOfMessages?(source: string): boolean;
  /** By the kind of finding, where the usual remedy does not fit this store. */
  readonly remedies: Readonly<Record<string, string>>;
  /** Whether a statement, command or request of the app names this source. `method` is that of a call, such as `SendMessage`. */
  isNamedIn(text: string, source: string, method?: string): boolean;
  /** What reports call one of `Habits.counters`. Undefined if the name is not one that this kind gives. */
  labelOfCounter?(name: string): string | undefined;
  /** What these messages would create, and `prepare` should create before them as `Habits.missing`. */
  missingIn?(messages: readonly Message[], collections: readonly string[]): readonly string[];
  open(host: HostHandle<unknown>, place: StorePlace): Store;
}
