/** The real connection of one simulated client, with the command that it runs. */
import type { Caveat } from '../../../core/run.js';
import type { Command, Moment, Outcome, Reply } from '../../lockstep/relay.js';
import { COMMAND, commandOf, errorPayload, Fields, preparedIn, STATUS } from '../packets.js';
import { codeOf } from '../sql-text.js';
import { type Connection, LOCK_WAIT_TIMEOUT } from './connection.js';
import { EXPIRED_VARIABLE, OVERLAP_VARIABLE } from './functions.js';
import { allowsSeveralStatements, type Login } from './login.js';
import type { QueryString } from './query-string.js';
import { Running } from './rest.js';
import { bytesOf, failureIn, failureOf, type Response, withStatus } from './results.js';
import { pinning, settingClock } from './rewriting.js';
import type { Statement } from './statement.js';
import { assignmentsOf, mentionsTimeouts, takeTimeouts, type Timeouts } from './timeouts.js';
import { Parameters } from './values.js';

/** A statement before these would change their result. */
const READS_DIAGNOSTICS =
  /^show\s+(?:count\(\*\)\s+)?(?:warnings|errors)\b|^get\b|^(?!create\b)[^;]*(?:\b(?:row_count|found_rows)\s*\(|@@(?:session\.)?(?:warning|error)_count\b)/i;
/** BEGIN would release these. */
const TABLE_LOCKS = /\b(un)?lock\s+tables?\b/gi;
const IS_CALL = /^call\b/i;
const SEVERAL_STATEMENTS_ON = 0;

export const TIMEOUT_ERRORS = {
  lock: errorPayload(LOCK_WAIT_TIMEOUT, 'HY000', 'Lock wait timeout exceeded; try restarting transaction'),
  statement: errorPayload(3_024, 'HY000', 'Query execution was interrupted, maximum statement execution time exceeded'),
} as const;

const NESTED_BEGIN: Caveat = {
  id: 'mysql/nested-begin',
  text: "A client began a transaction inside another, which MySQL then commits. Two requests may share a connection, as with pool.query('begin'). Give each transaction its own connection, and always end it.",
};

/** What the sessions of a run share. */
export interface Shared {
  nextTransaction(): number;
  caveat(caveat: Caveat): void;
}

interface Current {
  readonly payload: Buffer;
  readonly statement?: Statement;
  /** Undefined for a command that reports do not show. */
  readonly literals?: readonly string[];
  /** The relay has put it into a transaction, to delay its commit. */
  readonly isWrapped?: boolean;
  running: Running;
}

export class Session {
  readonly number: number;
  readonly connection: Connection;
  /** 0 outside of one. */
  transaction = 0;
  /** Undefined before the login. */
  timeouts: Timeouts | undefined;
  overlapsNext = false;
  /** Whether a query string may have several statements. */
  takesSeveral = false;
  /** Until the last of its statements has ended. */
  string: QueryString | undefined;
  current: Current | undefined;
  readonly #shared: Shared;
  readonly #prepared = new Map<number, { readonly statement: Statement; readonly parameters: Parameters }>();
  #commitsAutomatically = true;
  #hasTableLocks = false;

  constructor(number: number, connection: Connection, shared: Shared) {
    this.number = number;
    this.connection = connection;
    this.#shared = shared;
  }

  /** Of the statement that it runs. */
  get command(): Command {
    const { statement, literals = [] } = this.current ?? {};
    return statement?.commandWith(literals, this.transaction) ?? { text: '', transaction: this.transaction };
  }

  async logIn(login: Login): Promise<Response> {
    const response = await this.connection.logIn(login);
    this.takesSeveral = allowsSeveralStatements(login);
    if (failureOf(response) === undefined) this.timeouts = await takeTimeouts(this.connection);
    return response;
  }

  /** For a command without SQL. */
  pass(payload: Buffer): void {
    if (payload[0] === COMMAND.setOption) this.takesSeveral = payload[1] === SEVERAL_STATEMENTS_ON;
    this.current = { payload, running: this.#run(payload) };
  }

  /** For the commands that get no response. */
  post(payload: Buffer): void {
    const fields = new Fields(payload, 1);
    const id = fields.integer(4);
    if (payload[0] === COMMAND.closeStatement) this.#prepared.delete(id);
    else this.#prepared.get(id)?.parameters.long.add(fields.integer(2));
    this.connection.post(payload);
  }

  prepare(statement: Statement): void {
    if (/^kill\b/i.test(statement.code)) throw new Error('KILL is not simulated as a prepared statement; send it as a plain query');
    const payload = commandOf(COMMAND.prepare, statement.rewritten.sql, 'latin1');
    this.current = { payload, statement, running: this.#run(payload) };
  }

  preparedFor(execution: Buffer): Statement | undefined {
    return this.#prepared.get(new Fields(execution, 1).integer(4))?.statement;
  }

  query(statement: Statement, moment: Moment): Promise<void> {
    return this.#begin(commandOf(COMMAND.query, statement.rewritten.sql, 'latin1'), statement, [], moment);
  }

  execute(payload: Buffer, statement: Statement, moment: Moment): Promise<void> {
    const fields = new Fields(payload, 1);
    const parameters = this.#prepared.get(fields.integer(4))?.parameters;
    if (fields.integer(1) !== 0) throw new Error('cursors of prepared statements are not simulated; fetch all rows at once');
    // The number of iterations.
    fields.integer(4);
    return this.#begin(payload, statement, parameters?.literalsIn(fields) ?? [], moment);
  }

  /** After its wait for GET_LOCK was interrupted, the statement runs again and does not wait. */
  repeatExpired(current: Current, moment: Moment): void {
    current.running = this.#run(current.payload, `${pinning(moment, this.number)}, ${EXPIRED_VARIABLE} = 1`);
  }

  /** After its statement was interrupted, the client gets this error instead. */
  failWith({ running }: Current, error: Buffer): void {
    const { results = [], firstSequence = 1 } = running.response ?? {};
    running.response = { results: [...results.slice(0, -1), failureIn(error)], firstSequence };
  }

  /** Ends the statement or command that has its response. Undefined if the statement is to run again. */
  async finish(current: Current, real: Response): Promise<Reply | undefined> {
    const { payload, statement, literals, isWrapped } = current;
    if (statement !== undefined && this.string?.joinsRest(statement, real) === true) {
      this.current = undefined;
      return undefined;
    }

    const isBinary = payload[0] === COMMAND.execute;
    const unwrapped = isWrapped === true ? withStatus(real, (status) => status & ~STATUS.inTransaction) : real;
    const response = statement?.rewritten.restore(unwrapped, !isBinary) ?? unwrapped;
    const [first] = response.results;
    if (payload[0] === COMMAND.prepare && first?.kind === 'table' && statement !== undefined) {
      const { id, parameters } = preparedIn(first.head[0] as Buffer);
      this.#prepared.set(id, { statement, parameters: new Parameters(parameters) });
    }

    const isReset = payload[0] === COMMAND.resetConnection;
    if (isReset) this.#prepared.clear();
    if (isReset || (literals !== undefined && mentionsTimeouts(statement?.code ?? ''))) this.timeouts = await takeTimeouts(this.connection);
    if (isReset) this.transaction = 0;

    const caveat = statement?.caveatOf(response);
    if (caveat !== undefined) this.#shared.caveat(caveat);
    const outcome = statement === undefined || literals === undefined ? undefined : await this.#outcomeOf(current, statement, response);
    this.current = undefined;
    const whole = this.string === undefined ? response : this.string.end(response);
    if (whole === undefined) return { session: this.number, bytes: '', ...(outcome && { outcome }), hasMore: true };
    this.string = undefined;
    return { session: this.number, bytes: bytesOf(whole).toString('latin1'), ...(outcome && { outcome }) };
  }

  #run(payload: Buffer, before?: string): Running {
    return new Running(this.connection.thread, this.connection.exchange(payload, before));
  }

  async #begin(payload: Buffer, statement: Statement, literals: readonly string[], moment: Moment): Promise<void> {
    const { code, operation, isSingle } = statement;
    const overlaps = (this.overlapsNext || this.string?.isOverlapping === true) && operation.isStep;
    if (overlaps) this.overlapsNext = false;
    // A procedure commits by itself, so it pauses before its writes instead.
    const commitsAtOnce = this.transaction === 0 && this.#commitsAutomatically && isSingle && !IS_CALL.test(code);
    const isFollowedByReader = READS_DIAGNOSTICS.test(codeOf(this.string?.following ?? '').trim());
    const isWrapped =
      overlaps &&
      commitsAtOnce &&
      !isFollowedByReader &&
      !this.#hasTableLocks &&
      operation.transaction === undefined &&
      operation.changesSchema !== true;
    if (isWrapped) await this.connection.run('begin');
    for (const [, isUnlock] of code.matchAll(TABLE_LOCKS)) this.#hasTableLocks = isUnlock === undefined;

    // The moment of a later statement may be that of another session, which has drawn from its randomness.
    const pins = this.string?.hasBegun === true ? settingClock(moment) : pinning(moment, this.number);
    const settings = [pins, `${EXPIRED_VARIABLE} = 0`, `${OVERLAP_VARIABLE} = ${Number(overlaps && !isWrapped)}`];
    if (this.timeouts !== undefined && mentionsTimeouts(code)) settings.push(assignmentsOf(this.timeouts));
    const before = READS_DIAGNOSTICS.test(code) ? undefined : settings.join(', ');
    this.current = { payload, statement, literals, isWrapped, running: this.#run(payload, before) };
  }

  /** An error has no status, and may have rolled the transaction back. */
  async #statusAfter({ results }: Response): Promise<number> {
    const last = results.at(-1);
    return last === undefined || last.kind === 'failure'
      ? this.#statusAfter(await this.connection.exchange(commandOf(COMMAND.ping)))
      : last.status;
  }

  async #outcomeOf({ payload, literals = [] }: Current, statement: Statement, response: Response): Promise<Outcome> {
    const { operation, code } = statement;
    const status = await this.#statusAfter(response);
    const isInside = (status & STATUS.inTransaction) !== 0;
    const hasFailed = failureOf(response) !== undefined;
    this.#commitsAutomatically = (status & STATUS.autocommit) !== 0;

    const begins = operation.transaction === 'begin' && !hasFailed;
    if (begins && this.transaction !== 0 && this.#commitsAutomatically) this.#shared.caveat(NESTED_BEGIN);
    if (isInside && (begins || this.transaction === 0)) this.transaction = this.#shared.nextTransaction();
    const outcome: Outcome = {
      ...statement.commandWith(literals, this.transaction),
      ...statement.resultOf(response, payload[0] === COMMAND.execute),
      ...(!isInside && this.transaction !== 0 && { endsTransaction: true }),
      ...(!isInside && !hasFailed && (operation.isWrite || /^commit\b/i.test(code)) && { hasCommitted: true }),
    };
    if (!isInside) this.transaction = 0;
    return outcome;
  }
}
