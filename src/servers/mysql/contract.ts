/** What the relay of MySQL offers besides lockstep: queries of checks, and what `races` needs to read and restore the data. */
import type { JsonValue } from '../../simulation-api/sim.js';
import type { Pause } from '../../wire/protocol.js';
import type { Moment, Relay } from '../lockstep/relay.js';

export type Row = Readonly<Record<string, JsonValue>>;

/** The statement that creates a view, a routine or a trigger. */
export interface Definition {
  readonly kind: 'view' | 'procedure' | 'function' | 'trigger';
  readonly name: string;
  readonly sql: string;
  readonly sqlMode: string;
}

export interface TableImage {
  readonly name: string;
  /** Without the counter of AUTO_INCREMENT. */
  readonly create: string;
  readonly triggers: readonly Definition[];
  readonly inserts: readonly string[];
  /** The next value of its AUTO_INCREMENT column, if that is not 1. */
  readonly nextId?: string | undefined;
}

export interface DatabaseImage {
  /** Its character set and collation, in SQL. */
  readonly options: string;
  readonly tables: readonly TableImage[];
  readonly definitions: readonly Definition[];
}

export interface Image {
  /** The name of the database with the schema. */
  readonly main: string;
  readonly databases: Readonly<Record<string, DatabaseImage>>;
  /** The global variables that differ from those of a new server, as SQL. */
  readonly globals: Readonly<Record<string, string>>;
}

export type Queried =
  /** `isIndirect`: it has named a view or a routine, which may read the clock. */
  | { readonly rows: readonly Row[]; readonly isIndirect: boolean }
  | { readonly error: { readonly message: string; readonly errno: number; readonly sqlState: string } }
  /** It would wait for a lock. */
  | { readonly isBlocked: true };

export interface TableLayout {
  /** `database/table`, or only the name in the main database. */
  readonly path: string;
  /** Whether it has a unique index besides its primary key. */
  readonly isGuarded: boolean;
  /** Those with AUTO_INCREMENT or a foreign key. */
  readonly idColumns: readonly string[];
}

export interface Layout {
  readonly tables: readonly TableLayout[];
  /** Names through which a statement can reach any table: views and routines. */
  readonly indirect: readonly string[];
  /** Tables whose triggers have queries. */
  readonly triggering: readonly string[];
}

/** Where the AUTO_INCREMENT columns are to go on. */
export interface IdRanges {
  /** By the path of a table. */
  readonly starts: Readonly<Record<string, number>>;
  /** A column that is too small for its start skips so many values instead. */
  readonly shift: number;
}

export interface Contents {
  readonly digest: string;
  /** Left out if the caller has them. */
  readonly rows?: readonly Row[];
  /** Of a table that was very large at `spreadIds`: how many of its rows it had then. `rows` are the rest. */
  readonly others?: number | undefined;
}

/** With its rows. */
export type WholeContents = Contents & Required<Pick<Contents, 'rows'>>;

export interface MysqlRelay extends Relay<Image> {
  query(sql: string, database: string | null, moment: Moment): Promise<Queried>;
  /** While one is open, nothing can be restored, and no counter can be set. */
  hasOpenTransaction(): Promise<boolean>;
  /** Tables that nobody has written keep the counters of `spreadIds`. */
  restore(image: Image): Promise<void>;
  layout(): Promise<Layout>;
  /** Leaves alone the tables that have their range still. */
  spreadIds(ranges: IdRanges): Promise<void>;
  /** The committed rows of every table, by its path. @param known the digests that the caller has the rows of */
  contents(known: Readonly<Record<string, string>>): Promise<Readonly<Record<string, Contents>>>;
  /** The next statement of each session pauses between its reads and its commit. */
  overlap(): Promise<void>;
  /** Replaces a pause that no query string has met. */
  pause(pause: Pause | null): Promise<void>;
}
