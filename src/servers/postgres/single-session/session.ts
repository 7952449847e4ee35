/** For builds of PGlite whose binary cannot be edited: all connections share its one session, and runs report where that matters. */
import type net from 'node:net';
import type { RunningProcess } from '../../../core/environment.js';
import type { EventDescription } from '../../../core/event-descriptions.js';
import { UsageError } from '../../../core/usage-error.js';
import { unwatched } from '../../../sim/guard/gate.js';
import type { Handled } from '../../../simulation-api/simulation-events.js';
import { INSTALL } from '../binary/builds.js';
import { errorOf, MessageReader, query, sqlOf, statusAfter, sync, withOwnStatements } from '../messages.js';
import { withQueries } from '../setup/queries.js';
import type { Script } from '../../schema/schema.js';
import { scriptError } from '../setup/script-error.js';
import { SERIALIZED, SessionFeatures } from './caveats.js';
import type { PostgresInstance } from './instance.js';

/** Characters of a statement that the log shows. */
const LOGGED_MAX = 100;
/** No event of the client shows it, so reports need this one. */
const STATEMENT: EventDescription<Handled> = { sentence: ({ from, body }) => `runs a statement of ${from}: ${body}`, importance: 48 };
const REFUSED = 'N';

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

export class SingleSessionServer {
  readonly #instance: PostgresInstance;
  readonly #features = new SessionFeatures();
  #connections = 0;

  constructor(instance: PostgresInstance, scripts: readonly Script[]) {
    this.#instance = instance;
    for (const script of withQueries(scripts)) {
      for (const part of script.queries) {
        if (part.rows !== undefined)
          throw new UsageError(`COPY in ${script.name} of postgres() needs another version of PGlite: ${INSTALL}`);
        const error = errorOf(unwatched(() => instance.exchange(query(part.sql))));
        if (error !== undefined) throw scriptError(script, part, error);
      }
      this.#features.after(script.sql);
    }
  }

  /** Serves the connections of one incarnation of the host. */
  serve(running: RunningProcess, server: net.Server): void {
    const session = new Session(this.#instance, () => running.caveat(SERIALIZED));
    session.rollBack();
    server.on('connection', (socket) => {
      const connection = ++this.#connections;
      const reader = new MessageReader();
      socket.setNoDelay(true);
      socket.on('data', (bytes) => {
        for (const { type, message } of reader.read(bytes)) {
          if (type === 'ssl' || type === 'gss') socket.write(REFUSED);
          else if (type === 'cancel' || type === 'X' || type === 'invalid') socket.end();
          else {
            const sql = sqlOf(type, message);
            if (sql !== undefined && !running.step('statement', sql.trim().split(/\s+/, 3).join(' '))) return;
            if (sql !== undefined) for (const caveat of this.#features.after(sql, connection)) running.caveat(caveat);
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
  }
}
