/** The statements of a MySQL client. A prepared one begins when it is executed. */
import type { Operation, Protocol, Reader } from '../../wire/protocol.js';
import { sqlOperation } from '../../wire/sql.js';
import { Messages } from '../lockstep/wire.js';
import { COMMAND, Fields, HEADER_BYTES, MARK, messageLength, payloadOf, sequenceOf } from './packets.js';
import { remembered } from './remembered.js';
import { standardSql, withoutComments } from './sql-text.js';

export const MYSQL = 'MySQL';

const REPLACES = /^\s*replace\b/i;
const USES_NO_DATA = /^(?:use|describe|desc|explain|release savepoint)\b[^;]*;?$/i;
/** Unlike in PostgreSQL, it may have a query or call a function. */
const SETS_FROM_DATA = /^set\s+@\w.*\(/i;
const SETS_AUTOCOMMIT = /^set\b.*\bautocommit\s*=\s*(?:(\?|on|true)|off|false)/i;
const TURNS_OFF = /\bautocommit\s*=\s*0/i;
const ENDS_IMPLICITLY = /^(?:(?:create|drop)\b(?! temporary)|alter|rename|truncate|lock tables?)\b/i;

function operationOf(sql: string): Operation {
  const standard = standardSql(sql);
  const operation = { ...sqlOperation(MYSQL, standard), text: withoutComments(sql).replace(/\s+/g, ' ').trim() };
  const line = standard.trim();
  if (USES_NO_DATA.test(line)) return { ...operation, verb: 'none', isWrite: false, isStep: false };
  if (SETS_FROM_DATA.test(line)) return { ...operation, verb: 'read', isStep: true };
  return REPLACES.test(operation.text) ? { ...operation, verb: 'update' } : operation;
}

export const mysqlOperation = remembered(operationOf);

const BEGIN = mysqlOperation('begin');
const ROLLBACK = mysqlOperation('rollback');

class MysqlReader implements Reader {
  readonly #messages = new Messages(messageLength);
  readonly #prepared = new Map<number, string>();
  /** Its reply has yet to say which id it has. */
  #preparing: string | undefined;
  #isAwaitingWrite = false;
  #commitsAutomatically = true;
  #isInTransaction = false;

  sent(bytes: Buffer): readonly Operation[] {
    // The packets of the login go on counting from the greeting.
    const commands = this.#messages.in(bytes).filter((message) => sequenceOf(message) === 0);
    return commands.flatMap((message) => this.#operationsOf(payloadOf(message)));
  }

  received(bytes: Buffer): boolean {
    const reply = new Fields(bytes, HEADER_BYTES);
    const isOk = reply.integer(1) === MARK.ok;
    if (isOk && this.#preparing !== undefined) this.#prepared.set(reply.integer(4), this.#preparing);
    const changesNothing = isOk && this.#isAwaitingWrite && reply.encodedInteger() === 0;
    this.#preparing = undefined;
    this.#isAwaitingWrite = false;
    return changesNothing;
  }

  #operationsOf(payload: Buffer): readonly Operation[] {
    const fields = new Fields(payload);
    const command = fields.integer(1);
    if (command === COMMAND.query) return this.#followed(fields.rest().toString());
    if (command === COMMAND.execute) return this.#followed(this.#prepared.get(fields.integer(4)) ?? 'execute');
    if (command === COMMAND.prepare) this.#preparing = fields.rest().toString();
    if (command === COMMAND.closeStatement) this.#prepared.delete(fields.integer(4));
    if (command !== COMMAND.resetConnection && command !== COMMAND.changeUser) return [];

    const wasInTransaction = this.#isInTransaction;
    this.#commitsAutomatically = true;
    this.#isInTransaction = false;
    return wasInTransaction ? [{ ...ROLLBACK, isStep: false }] : [];
  }

  /** Adds the edges of transactions that no statement names. */
  #followed(sql: string): readonly Operation[] {
    const operation = mysqlOperation(sql);
    const { signature, isStep, isWrite, transaction } = operation;
    this.#isAwaitingWrite = isWrite && !/^(?:call|truncate)\b/i.test(signature);

    const setting = SETS_AUTOCOMMIT.exec(signature);
    if (setting !== null) this.#commitsAutomatically = setting[1] !== undefined && !TURNS_OFF.test(sql);
    const isEdge = ENDS_IMPLICITLY.test(signature) || (setting !== null && this.#commitsAutomatically);
    const endsImplicitly = this.#isInTransaction && isEdge;
    const beginsImplicitly = !this.#commitsAutomatically && !this.#isInTransaction && isStep && !isEdge && transaction === undefined;

    if (transaction === 'begin' || beginsImplicitly) this.#isInTransaction = true;
    if (transaction === 'end' || endsImplicitly) this.#isInTransaction = false;
    if (beginsImplicitly) return [BEGIN, operation];
    return [endsImplicitly ? { ...operation, transaction: 'end' } : operation];
  }
}

export const mysqlProtocol: Protocol = () => new MysqlReader();
