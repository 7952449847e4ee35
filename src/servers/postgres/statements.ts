/** Follows the messages of one connection in both directions, and tells which statement has ended with which result. */
import { errorIn, Fields, type Message, type ServerError } from './messages.js';

/** Rows of a result that are kept. */
const ROWS_MAX = 3;

export interface Statement {
  readonly sql: string;
  readonly values: readonly (Buffer | null)[];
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
const endsWithReady = ({ type }: Pending): boolean => type === 'Q' || type === 'S';

export class Statements {
  readonly #prepared = new Map<string, string>();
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
    let statement: Statement;
    if (type === 'Q') statement = { sql: fields.string(), values: [] };
    else if (type === 'P') {
      const name = fields.string();
      statement = { sql: fields.string(), values: [] };
      this.#prepared.set(name, statement.sql);
    } else if (type === 'B') {
      const [portal, name] = [fields.string(), fields.string()];
      fields.list(() => fields.integer(2));
      statement = { sql: this.#prepared.get(name) ?? `execute ${name}`, values: fields.values() };
      this.#portals.set(portal, statement);
    } else if (type === 'E') statement = this.#portals.get(fields.string()) ?? NOTHING;
    // An implicit transaction commits at the Sync, so an error there belongs to the statement before.
    else if (type === 'S') statement = this.#last;
    else return undefined;
    this.#last = statement;
    this.#pending.push({ type, sql: statement.sql, values: statement.values, sent });
    return type === 'Q' || type === 'E' ? statement : undefined;
  }

  /** Returns the outcome of the statement that the message ends, if any. */
  fromServer(message: Message): Outcome | undefined {
    const { type } = message;
    const [first] = this.#pending;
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

  #end({ sql, values, sent }: Statement): Outcome {
    const outcome = { sql, values, sent, tags: this.#tags, firstRows: this.#firstRows };
    [this.#tags, this.#firstRows] = [[], []];
    return outcome;
  }
}
