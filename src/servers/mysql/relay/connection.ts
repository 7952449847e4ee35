/** One connection to the private server. */
import { Wire } from '../../lockstep/wire.js';
import type { Row } from '../contract.js';
import { COMMAND, commandOf, MARK, messageLength, packetsOf, payloadOf } from '../packets.js';
import { type Login, loginAsRoot, OWN_LOGIN, threadIn } from './login.js';
import { type Failure, failureOf, readResponse, type Response } from './results.js';
import { type EncodedRows, rowsOf } from './values.js';

const SQL_SHOWN_MAX = 200;
export const LOCK_WAIT_TIMEOUT = 1_205;

export class StatementError extends Error {
  readonly failure: Failure;

  constructor(failure: Failure, sql: string) {
    const remedy =
      failure.errno === LOCK_WAIT_TIMEOUT ? '. A client keeps a transaction open or a table locked; end that after each request' : '';
    super(`the server rejects \`${sql.slice(0, SQL_SHOWN_MAX)}\`: ${failure.message}${remedy}`);
    this.failure = failure;
  }
}

const NO_ROWS: EncodedRows = { columns: [], rows: [] };

const lastTableOf = ({ results }: Response): EncodedRows => results.findLast((result) => result.kind === 'table') ?? NO_ROWS;

export const lastRowsOf = (response: Response): readonly Row[] => rowsOf(lastTableOf(response));

export class Connection {
  readonly greeting: Buffer;
  readonly #wire: Wire;

  private constructor(wire: Wire, greeting: Buffer) {
    this.#wire = wire;
    this.greeting = greeting;
  }

  static async open(socketPath: string): Promise<Connection> {
    const wire = await Wire.connect(socketPath, messageLength);
    return new Connection(wire, payloadOf(await wire.read()));
  }

  /** For the relay's own statements. */
  static async openOwn(socketPath: string, settings: string): Promise<Connection> {
    const connection = await Connection.open(socketPath);
    await connection.logIn(OWN_LOGIN);
    await connection.run(settings);
    return connection;
  }

  /** The server has no connection left. */
  get isRejected(): boolean {
    return this.greeting[0] === MARK.error;
  }

  /** Its real id in the server. */
  get thread(): number {
    return threadIn(this.greeting);
  }

  logIn(login: Login): Promise<Response> {
    this.#wire.write(packetsOf([loginAsRoot(login)], 1));
    return readResponse(this.#wire, COMMAND.ping);
  }

  /** For a command without a response. */
  post(command: Buffer): void {
    this.#wire.write(packetsOf([command]));
  }

  /** @param before SQL that runs first, and whose response nobody sees */
  async exchange(command: Buffer, before?: string): Promise<Response> {
    const first = before === undefined ? [] : [packetsOf([commandOf(COMMAND.query, before)])];
    this.#wire.write(Buffer.concat([...first, packetsOf([command])]));
    if (before !== undefined) {
      const failure = failureOf(await readResponse(this.#wire, COMMAND.query));
      if (failure !== undefined) throw new StatementError(failure, before);
    }
    return readResponse(this.#wire, command[0] ?? 0);
  }

  /** Resolves to the rows of the last statement that has any. Rejects with `StatementError`. */
  async run<Own = Row>(sql: string): Promise<readonly Own[]> {
    return rowsOf(await this.table(sql)) as readonly Own[];
  }

  /** Like `run`, without decoding the rows. */
  async table(sql: string): Promise<EncodedRows> {
    const response = await this.exchange(commandOf(COMMAND.query, sql));
    const failure = failureOf(response);
    if (failure !== undefined) throw new StatementError(failure, sql);
    return lastTableOf(response);
  }

  close(): void {
    this.#wire.close();
  }
}
