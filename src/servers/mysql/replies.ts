/** Follows the packets with which a MySQL server replies to one command, as they arrive at the client. */
import { COMMAND, Fields, isEnd, MARK, preparedIn, statusIn, STATUS } from './packets.js';

/** The only error after which InnoDB has rolled back more than the statement. */
const DEADLOCK = 1_213;

export class ReplyReader {
  isComplete = false;
  /** The flags of the last result that had any. */
  status: number | undefined;
  /** Whether the server has ended the transaction with an error, which has no flags. */
  isRolledBack = false;
  /** Undefined unless every result has counted them. */
  affectedRows: number | undefined = 0;
  /** The id of the statement that the command has prepared. */
  prepared: number | undefined;
  readonly #command: number;
  /** How many lists of parameters, columns or rows are still to end in the current result. */
  #lists = 0;

  constructor(command: number) {
    this.#command = command;
  }

  take(payload: Buffer): void {
    if (payload[0] === MARK.error) this.#fail(payload);
    else if (this.#lists > 0) this.#takeItem(payload);
    else if (this.#command === COMMAND.prepare) this.#takePrepared(payload);
    else if (payload[0] === MARK.ok || isEnd(payload)) this.#takeDone(payload);
    else this.#lists = 2;
  }

  #fail(payload: Buffer): void {
    this.isRolledBack = new Fields(payload, 1).integer(2) === DEADLOCK;
    this.affectedRows = undefined;
    this.isComplete = true;
  }

  #takeItem(payload: Buffer): void {
    if (!isEnd(payload) || --this.#lists > 0) return;
    if (this.#command === COMMAND.prepare) this.isComplete = true;
    else this.#endResult(payload);
  }

  #takePrepared(payload: Buffer): void {
    const { id, columns, parameters } = preparedIn(payload);
    this.prepared = id;
    this.#lists = [columns, parameters].filter((count) => count > 0).length;
    this.isComplete = this.#lists === 0;
  }

  #takeDone(payload: Buffer): void {
    if (this.affectedRows !== undefined) this.affectedRows += new Fields(payload, 1).encodedInteger();
    this.#endResult(payload);
  }

  #endResult(payload: Buffer): void {
    this.status = statusIn(payload);
    this.isComplete = (this.status & STATUS.moreResults) === 0;
  }
}
