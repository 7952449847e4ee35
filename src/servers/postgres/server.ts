/** A real PostgreSQL for the hosts of a simulation. Unmodified clients reach it over the simulated network. */
import net from 'node:net';
import { type PostgresInstance, postgresInstance } from './instance.js';
import { MessageReader, query, sqlOf, statusAfter, sync, withOwnStatements } from './messages.js';

const PORT = 5_432;
/** Characters of a statement that the log shows. */
const LOGGED_MAX = 100;
const REFUSED = 'N';

export interface PostgresOptions {
  /** 5432 when left out. */
  readonly port?: number;
  /** SQL that runs before the first client connects, such as the schema. */
  readonly schema?: string;
}

/** One session of PostgreSQL, which its connections use in turn: each until its transaction ends. */
class Session {
  readonly #instance: PostgresInstance;
  readonly #waiting: { readonly connection: object; readonly run: () => void }[] = [];
  #owner: object | undefined;

  constructor(instance: PostgresInstance) {
    this.#instance = instance;
  }

  /** Sends the message when it is the turn of the connection. */
  send(connection: object, message: Uint8Array, answered: (answers: Uint8Array) => void): void {
    this.#waiting.push({
      connection,
      run: () => {
        const answers = this.#instance.exchange(message);
        this.#owner = statusAfter(answers) === 'idle' ? undefined : connection;
        answered(answers);
      },
    });
    this.#next();
  }

  /** A connection has ended. Its transaction is rolled back, as by any server. */
  leave(connection: object): void {
    for (let at = this.#waiting.length - 1; at >= 0; at--) if (this.#waiting[at]?.connection === connection) this.#waiting.splice(at, 1);
    if (this.#owner !== connection) return;
    this.rollBack();
    this.#next();
  }

  rollBack(): void {
    this.#instance.exchange(sync());
    this.#instance.exchange(query('ROLLBACK'));
    this.#owner = undefined;
  }

  #next(): void {
    for (;;) {
      const at = this.#waiting.findIndex(({ connection }) => this.#owner === undefined || this.#owner === connection);
      const [next] = at < 0 ? [] : this.#waiting.splice(at, 1);
      if (next === undefined) return;
      next.run();
    }
  }
}

/**
 * A program for `sim.host` that answers as a PostgreSQL server: `sim.host('database', postgres())`. What was committed is still there after a
 * restart. Needs the package `@electric-sql/pglite`.
 */
export function postgres({ port = PORT, schema }: PostgresOptions = {}): () => Promise<void> {
  let instance: PostgresInstance | undefined;
  let connections = 0;
  return async () => {
    const isNew = instance === undefined;
    instance ??= await postgresInstance();
    const session = new Session(instance);
    session.rollBack();
    if (isNew && schema !== undefined) instance.exchange(query(schema));
    const server = net.createServer((socket) => {
      const connection = ++connections;
      const reader = new MessageReader();
      socket.setNoDelay(true);
      socket.on('data', (bytes) => {
        for (const { type, message } of reader.read(bytes)) {
          if (type === 'encrypt') socket.write(REFUSED);
          else if (type === 'cancel' || type === 'X') socket.end();
          else {
            const sql = sqlOf(type, message);
            session.send(socket, withOwnStatements(type, message, connection), (answers) => {
              if (sql !== undefined) server.emit('service-command', socket, sql.replace(/\s+/g, ' ').trim().slice(0, LOGGED_MAX));
              socket.write(answers);
            });
          }
        }
      });
      // A connection that broke is closed, and its client connects again.
      socket.on('error', () => undefined);
      socket.on('close', () => session.leave(socket));
    });
    server.listen(port);
  };
}
