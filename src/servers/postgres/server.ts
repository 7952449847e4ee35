/** A real PostgreSQL for the hosts of a simulation. Unmodified clients reach it over the simulated network. */
import net from 'node:net';
import { type PostgresInstance, postgresInstance } from './instance.js';
import { MessageReader, query, sqlOf, statusAfter, sync, withOwnStatements } from './messages.js';
import { checkOptions, type OptionNames } from '../../core/options.js';
import { currentProcess } from '../../node/process/current-process.js';
import { SERIALIZED, SessionFeatures } from './caveats.js';
import { unwatched } from '../../sim/guard/gate.js';
import type { EventDescription } from '../../core/event-descriptions.js';
import type { Handled } from '../../simulation/simulation-events.js';

const PORT = 5_432;
/** Characters of a statement that the log shows. */
const LOGGED_MAX = 100;
/** No event of the client shows it, so reports need this one. */
const STATEMENT: EventDescription<Handled> = { sentence: ({ from, body }) => `runs a statement of ${from}: ${body}`, importance: 48 };
const REFUSED = 'N';

export interface PostgresOptions {
  /** 5432 when left out. */
  readonly port?: number;
  /** SQL that runs before the first client connects, such as the schema. */
  readonly schema?: string;
}

const OPTIONS: OptionNames<PostgresOptions> = { port: true, schema: true };

/** One session of PostgreSQL, which its connections use in turn: each until its transaction ends. */
class Session {
  readonly #instance: PostgresInstance;
  readonly #waiting: { readonly connection: object; readonly run: () => void }[] = [];
  readonly #onBlocked: () => void;
  #owner: object | undefined;
  #isInTransaction = false;

  /** @param onBlocked called when a connection has to wait for the transaction of another one. */
  constructor(instance: PostgresInstance, onBlocked: () => void) {
    this.#onBlocked = onBlocked;
    this.#instance = instance;
  }

  /** Sends the message when it is the turn of the connection. */
  send(connection: object, message: Uint8Array, answered: (answers: Uint8Array) => void): void {
    this.#waiting.push({
      connection,
      run: () => {
        const answers = this.#instance.exchange(message);
        const status = statusAfter(answers);
        this.#owner = status === 'idle' ? undefined : connection;
        if (status !== undefined) this.#isInTransaction = status !== 'idle';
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
    this.#isInTransaction = false;
  }

  #next(): void {
    for (;;) {
      const at = this.#waiting.findIndex(({ connection }) => this.#owner === undefined || this.#owner === connection);
      const [next] = at < 0 ? [] : this.#waiting.splice(at, 1);
      if (next === undefined) break;
      next.run();
    }
    if (this.#isInTransaction && this.#waiting.length > 0) this.#onBlocked();
  }
}

/**
 * A program for `sim.host` that answers as a PostgreSQL server: `sim.host('database', postgres())`. What was committed is still there after a
 * restart. Needs the package `@electric-sql/pglite`.
 */
export function postgres(options: PostgresOptions = {}): () => Promise<void> {
  checkOptions('postgres()', options, OPTIONS);
  const { port = PORT, schema } = options;
  let instance: PostgresInstance | undefined;
  let connections = 0;
  const features = new SessionFeatures();
  return async () => {
    const running = currentProcess('postgres()');
    const isNew = instance === undefined;
    instance ??= await postgresInstance();
    const session = new Session(instance, () => running.caveat(SERIALIZED));
    session.rollBack();
    if (isNew && schema !== undefined) {
      const started = instance;
      unwatched(() => started.exchange(query(schema)));
      features.after(schema);
    }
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
            if (sql !== undefined && !running.step('statement', sql.trim().split(/\s+/, 3).join(' '))) return;
            if (sql !== undefined) for (const caveat of features.after(sql, connection)) running.caveat(caveat);
            session.send(socket, withOwnStatements(type, message, connection), (answers) => {
              if (sql !== undefined)
                server.emit('service-command', socket, sql.replace(/\s+/g, ' ').trim().slice(0, LOGGED_MAX), STATEMENT);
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
