/** What the recorder inside the tests leaves for `init`, in a temporary directory. */

/** The variable that names the directory. */
export const DIRECTORY_VARIABLE = 'KELPIE_DST_RECORDING';
/** A list in JSON of the variables that the recorder may store. */
export const VARIABLES_FILE = 'variables.json';
/** It exists once a database has exceeded a limit, and has its name. */
export const TOO_LARGE_FILE = 'too-large';
/** Each thread appends to a file with this ending, one `Exchange` a line. */
export const JOURNAL_ENDING = '.jsonl';

export const ROWS_MAX = 20_000;
export const DATA_BYTES_MAX = 10_000_000;
export const BODY_BYTES_MAX = 1_000_000;

export interface Database {
  readonly maker: 'postgres' | 'mongodb';
  /** `localhost` for a Unix socket. */
  readonly host: string;
  readonly port: number;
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
}

export interface Exchange {
  readonly method: string;
  readonly url: string;
  /** The pattern of the path, if the framework shows it. */
  readonly route?: string | undefined;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** In Base64. */
  readonly body: string;
  readonly status: number;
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
