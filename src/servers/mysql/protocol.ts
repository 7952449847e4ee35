/** The statements of a MySQL client. A prepared one begins when it is executed. */
import type { Operation, Protocol, Reader } from '../../wire/protocol.js';
import { edgeOfAll, statementOperation, withStatements } from '../../wire/sql.js';
import { Messages } from '../lockstep/wire.js';
import { COMMAND, Fields, messageLength, payloadOf, sequenceOf, STATUS } from './packets.js';
import { remembered } from './remembered.js';
import { ReplyReader } from './replies.js';
import { standardSql, statementsOf, withoutComments } from './sql-text.js';

export const MYSQL = 'MySQL';

const REPLACES = /^\s*replace\b/i;
const USES_NO_DATA = /^(?:use|describe|desc|explain|release savepoint)\b[^;]*;?$/i;
/** Unlike in PostgreSQL, it may have a query or call a function. */
const SETS_FROM_DATA = /^set\s+@\w.*\(/i;
const SETS_AUTOCOMMIT = /^set\b.*\bautocommit\s*=\s*(?:(\?|on|true)|off|false)/i;
const TURNS_OFF = /\bautocommit\s*=\s*0/i;
const ENDS_IMPLICITLY = /^(?:(?:create|drop)\b(?! temporary)|alter|rename|truncate|lock tables?)\b/i;
const UNANSWERED: readonly number[] = [COMMAND.quit, COMMAND.longData, COMMAND.closeStatement];

function operationOfStatement(sql: string): Operation {
  const standard = standardSql(sql);
  const operation = { ...statementOperation(MYSQL, standard), text: withoutComments(sql).replace(/\s+/g, ' ').trim() };
  const line = standard.trim();
  if (USES_NO_DATA.test(line)) return { ...operation, verb: 'none', isWrite: false, isStep: false };
  if (SETS_FROM_DATA.test(line)) return { ...operation, verb: 'read', isStep: true };
  return REPLACES.test(operation.text) ? { ...operation, verb: 'update' } : operation;
}

function operationOf(sql: string): Operation {
  const statements = statementsOf(sql);
  return withStatements(operationOfStatement(sql), statements.length < 2 ? [] : statements.map(operationOfStatement));
}

export const mysqlOperation = remembered(operationOf);

const BEGIN = mysqlOperation('begin');
const ROLLBACK = mysqlOperation('rollback');

/** A command whose reply is not complete. */
interface Asked {
  readonly reply: ReplyReader;
  /** The SQL that it prepares. */
  readonly preparing: string | undefined;
  /** Whether its reply counts all the rows that it changes. */
  readonly isCounted: boolean;
}

function isCounted(operation: Operation): boolean {
  const { statements = [operation] } = operation;
  const isUncounted = ({ signature, changesSchema }: Operation): boolean =>
    changesSchema === true || /^(?:call|truncate)\b/i.test(signature);
  return operation.isWrite && !statements.some(isUncounted);
}

class MysqlReader implements Reader {
  isInTransaction: boolean | undefined;
  bound: readonly string[] = [];
  readonly #requests = new Messages(messageLength);
  readonly #replies = new Messages(messageLength);
  readonly #prepared = new Map<number, string>();
  readonly #asked: Asked[] = [];
  /** These two are predicted from the text, until a reply has the status. */
  #commitsAutomatically = true;
  #isInside = false;

  sent(bytes: Buffer): readonly Operation[] {
    this.isInTransaction = undefined;
    // The packets of the login go on counting from the greeting.
    const commands = this.#requests.in(bytes).filter((message) => sequenceOf(message) === 0);
    const payloads = commands.map(payloadOf);
    // The length before a short string is a control character, so it needs no decoding.
    this.bound = payloads.filter(([command]) => command === COMMAND.execute).map((payload) => payload.toString());
    return payloads.flatMap((payload) => {
      const [command = 0] = payload;
      const operations = this.#operationsOf(payload);
      const preparing = command === COMMAND.prepare ? payload.toString('utf8', 1) : undefined;
      if (!UNANSWERED.includes(command))
        this.#asked.push({ reply: new ReplyReader(command), preparing, isCounted: operations.some(isCounted) });
      return operations;
    });
  }

  received(bytes: Buffer): boolean {
    let changesNothing = false;
    for (const message of this.#replies.in(bytes)) {
      const [asked] = this.#asked;
      asked?.reply.take(payloadOf(message));
      if (asked?.reply.isComplete !== true) continue;
      this.#asked.shift();
      const { reply, preparing } = asked;
      if (preparing !== undefined && reply.prepared !== undefined) this.#prepared.set(reply.prepared, preparing);
      if (this.#asked.length === 0) this.#takeStatus(reply);
      changesNothing = asked.isCounted && reply.affectedRows === 0;
    }
    return changesNothing;
  }

  #takeStatus({ status, isRolledBack }: ReplyReader): void {
    if (status === undefined && !isRolledBack) return;
    if (status !== undefined) this.#commitsAutomatically = (status & STATUS.autocommit) !== 0;
    this.#isInside = !isRolledBack && ((status ?? 0) & STATUS.inTransaction) !== 0;
    this.isInTransaction = this.#isInside;
  }

  #operationsOf(payload: Buffer): readonly Operation[] {
    const fields = new Fields(payload);
    const command = fields.integer(1);
    if (command === COMMAND.query) return this.#followed(fields.rest().toString());
    if (command === COMMAND.execute) return this.#followed(this.#prepared.get(fields.integer(4)) ?? 'execute');
    if (command === COMMAND.closeStatement) this.#prepared.delete(fields.integer(4));
    if (command !== COMMAND.resetConnection && command !== COMMAND.changeUser) return [];

    const wasInside = this.#isInside;
    this.#commitsAutomatically = true;
    this.#isInside = false;
    return wasInside ? [{ ...ROLLBACK, isStep: false }] : [];
  }

  #followed(sql: string): readonly Operation[] {
    const operation = mysqlOperation(sql);
    if (operation.statements === undefined) return this.#withImplicitEdges(operation);
    const statements = operation.statements.flatMap((statement) => this.#withImplicitEdges(statement));
    return [{ ...operation, statements, transaction: edgeOfAll(statements) }];
  }

  /** Adds the edges of transactions that no statement names. */
  #withImplicitEdges(statement: Operation): readonly Operation[] {
    const { text, signature, isStep, transaction } = statement;
    const setting = SETS_AUTOCOMMIT.exec(signature);
    if (setting !== null) this.#commitsAutomatically = setting[1] !== undefined && !TURNS_OFF.test(text);
    const isEdge = ENDS_IMPLICITLY.test(signature) || (setting !== null && this.#commitsAutomatically);
    const endsImplicitly = this.#isInside && isEdge;
    const beginsImplicitly = !this.#commitsAutomatically && !this.#isInside && isStep && !isEdge && transaction === undefined;

    if (transaction === 'begin' || beginsImplicitly) this.#isInside = true;
    if (transaction === 'end' || endsImplicitly) this.#isInside = false;
    if (beginsImplicitly) return [BEGIN, statement];
    return [endsImplicitly ? { ...statement, transaction: 'end' } : statement];
  }
}

export const mysqlProtocol: Protocol = () => new MysqlReader();
