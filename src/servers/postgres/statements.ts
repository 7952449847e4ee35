/** Follows the messages of one connection in both directions, and tells which statement has ended with which result. */
import { errorIn, Fields, type Message, type ServerError } from './messages.js';

/** Rows of a result that are kept. */
const ROWS_MAX = 3;

/** The OIDs of types are filled in when the server describes it. */
interface Prepared {
  readonly sql: string;
  parameterTypes: readonly number[];
  columnTypes: readonly number[];
}

/** The format codes of a Bind: none for text, one for all values, or one for each. */
export interface Formats {
  readonly parameters: readonly number[];
  readonly columns: readonly number[];
  readonly prepared: Prepared;
}

export interface Statement {
  readonly sql: string;
  readonly values: readonly (Buffer | null)[];
  /** Undefined if all parameters and columns are text. */
  readonly formats?: Formats | undefined;
  /** The index of the event in which the client sent it. */
  readonly sent?: number | undefined;
}

export interface Outcome extends Statement {
  /** The tag of each command, such as `UPDATE 1`. */
  readonly tags: readonly string[];
  readonly firstRows: readonly (readonly (Buffer | null)[])[];
  readonly error?: ServerError;
}

/** A message of the client that the server has yet to answer. */
interface Pending extends Statement {
  readonly type: string;
}

const NOTHING: Statement = { sql: '', values: [] };
/** The message of the client that each of these answers completes: ParseComplete, BindComplete, and three ends of Execute. */
const COMPLETES: Readonly<Record<string, string>> = { 1: 'P', 2: 'B', C: 'E', I: 'E', s: 'E' };
const BINARY = 1;
const endsWithReady = ({ type }: Pending): boolean => type === 'Q' || type === 'S';

/** The type of each value that is in binary format, 0 where it is not known, and undefined for text. */
export const binaryTypeAt = (at: number, codes: readonly number[], types: readonly number[]): number | undefined =>
  codes[codes.length === 1 ? 0 : at] === BINARY ? (types[at] ?? 0) : undefined;

function columnTypesIn(fields: Fields): readonly number[] {
  return fields.list(() => {
    fields.string();
    // Table, column, type, size, modifier and format.
    return ([4, 2, 4, 2, 4, 2] as const).map((bytes) => fields.integer(bytes))[2] ?? 0;
  });
}

export class Statements {
  readonly #prepared = new Map<string, Prepared>();
  /** What each Describe without a response is about. `ready` marks a Sync or a Query, up to which an error skips them. */
  readonly #described: (Prepared | 'ready' | undefined)[] = [];
  readonly #portals = new Map<string, Statement>();
  readonly #pending: Pending[] = [];
  #last = NOTHING;
  #tags: string[] = [];
  #firstRows: (Buffer | null)[][] = [];

  /** The statement that the server works on, if any. */
  get current(): Statement | undefined {
    const [first, second] = this.#pending;
    // A lock may be taken while the statement is parsed, before it has its values.
    return first?.type === 'P' && second?.type === 'B' ? second : first;
  }

  /** Returns the statement that the message starts, if any. */
  fromClient(message: Message, sent?: number): Statement | undefined {
    const { type } = message;
    const fields = new Fields(message);
    if (type === 'D') this.#describes(fields.string());
    if (type === 'Q' || type === 'S') this.#described.push('ready');
    let statement: Statement;
    if (type === 'Q') statement = { sql: fields.string(), values: [] };
    else if (type === 'P') {
      const name = fields.string();
      statement = { sql: fields.string(), values: [] };
      this.#prepared.set(name, { sql: statement.sql, parameterTypes: fields.list(() => fields.integer(4)), columnTypes: [] });
    } else if (type === 'B') {
      const [portal, name] = [fields.string(), fields.string()];
      statement = this.#bound(name, fields);
      this.#portals.set(portal, statement);
    } else if (type === 'E') statement = this.#portals.get(fields.string()) ?? NOTHING;
    // An implicit transaction commits at the Sync, so an error there belongs to the statement before.
    else if (type === 'S') statement = this.#last;
    else return undefined;
    this.#last = statement;
    this.#pending.push({ type, sql: statement.sql, values: statement.values, formats: statement.formats, sent });
    return type === 'Q' || type === 'E' ? statement : undefined;
  }

  /** Returns the outcome of the statement that the message ends, if any. */
  fromServer(message: Message): Outcome | undefined {
    const { type } = message;
    const [first] = this.#pending;
    this.#learnTypes(message);
    if (type === 'D' && this.#firstRows.length < ROWS_MAX) this.#firstRows.push(new Fields(message).values());
    if (type === 'C') this.#tags.push(new Fields(message).string());
    if (type === 'E') return { ...this.#end(first ?? NOTHING), error: errorIn(message) };
    if (type === 'Z') {
      // After an error, the server has skipped everything up to here.
      const ended = this.#pending.splice(0, this.#pending.findIndex(endsWithReady) + 1).at(-1);
      return ended?.type === 'Q' && this.#tags.length > 0 ? this.#end(ended) : undefined;
    }
    if (first === undefined || COMPLETES[type] !== first.type) return undefined;
    this.#pending.shift();
    return first.type === 'E' ? this.#end(first) : undefined;
  }

  #bound(name: string, fields: Fields): Statement {
    const prepared = this.#prepared.get(name);
    const parameters = fields.list(() => fields.integer(2));
    const values = fields.values();
    const columns = fields.list(() => fields.integer(2));
    if (prepared === undefined) return { sql: `execute ${name}`, values };
    const hasBinary = parameters.includes(BINARY) || columns.includes(BINARY);
    return { sql: prepared.sql, values, formats: hasBinary ? { parameters, columns, prepared } : undefined };
  }

  /** @param target `S` and the name of a statement, or `P` and that of a portal */
  #describes(target: string): void {
    const name = target.slice(1);
    this.#described.push(target.startsWith('S') ? this.#prepared.get(name) : this.#portals.get(name)?.formats?.prepared);
  }

  /** A description is ParameterDescription for a statement, and then RowDescription or NoData. */
  #learnTypes(message: Message): void {
    const { type } = message;
    const [first] = this.#described;
    if (type === 'Z') this.#described.splice(0, this.#described.indexOf('ready') + 1);
    if (first === 'ready' || !['t', 'T', 'n'].includes(type)) return;
    if (type !== 't') this.#described.shift();
    if (first === undefined) return;
    const fields = new Fields(message);
    if (type === 't') first.parameterTypes = fields.list(() => fields.integer(4));
    if (type === 'T') first.columnTypes = columnTypesIn(fields);
  }

  #end({ sql, values, formats, sent }: Statement): Outcome {
    const outcome = { sql, values, formats, sent, tags: this.#tags, firstRows: this.#firstRows };
    [this.#tags, this.#firstRows] = [[], []];
    return outcome;
  }
}
