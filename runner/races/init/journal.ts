/** What the recorder inside the tests leaves for `init`, in a temporary directory. */

/** The variable that names the directory. */
export const DIRECTORY_VARIABLE = 'KELPIE_DST_RECORDING';
/** A list in JSON of the variables that the recorder may store. */
export const VARIABLES_FILE = 'variables.json';
/** It exists once a database has exceeded a limit, and has its name. */
export const TOO_LARGE_FILE = 'too-large';
/** Each thread appends to a file with this ending, one `Exchange` a line. */
export const JOURNAL_ENDING = '.jsonl';

/** Each file with this ending has one `Peer` in JSON. */
export const PEER_ENDING = '.peer';

export const ROWS_MAX = 20_000;
export const DATA_BYTES_MAX = 10_000_000;
export const BODY_BYTES_MAX = 1_000_000;

/** A server to which the tests have connected. */
export interface Peer {
  readonly maker: 'postgres' | 'mongodb' | 'redis' | 'smtp';
  /** `localhost` for a Unix socket. */
  readonly host: string;
  readonly port: number;
}

export interface Database extends Peer {
  readonly maker: 'postgres' | 'mongodb';
  readonly name: string;
}

/** A database at one moment. */
export interface State {
  readonly database: Database;
  /** The name of the file with the rows. */
  readonly rows: string;
  readonly bytes: number;
  /** The name of the file with the schema. If it does not exist, the same name with `.error` says why. */
  readonly schema: string;
  /** The name of the file with the roles and settings of PostgreSQL, as SQL. */
  readonly session?: string;
  /** The tables that the app's role may not read. */
  readonly unreadable?: readonly string[];
}

export interface Exchange {
  /** Within its file. A later line with the same id replaces this one. */
  readonly id?: number;
  readonly method: string;
  readonly url: string;
  /** The pattern of the path, if the framework shows it. */
  readonly route?: string | undefined;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** In Base64. */
  readonly body: string;
  readonly status: number;
  /** The beginning of the response's body, if it was seen. */
  readonly reply?: string | undefined;
  /** On the app's clock, which a test may have faked. */
  readonly atMs: number;
  readonly env: Readonly<Record<string, string>>;
  /** Before its first statement. Absent if it sent none. */
  readonly state?: State | undefined;
  /** How many of its statements wrote. */
  readonly writes: number;
  /** Whether another request was in progress, whose statements may count as its own. */
  readonly overlaps: boolean;
  /** Why it cannot be used. */
  readonly problem?: string | undefined;
}
