/** Carries the messages between the socket of a client and its backend. This is where statements become steps and events, and meet faults. */
import type net from 'node:net';
import type { RunningProcess } from '../../core/environment.js';
import type { Micros, Random } from '../../core/ports.js';
import type { SqlOperation, SqlVerdict } from '../../core/seams.js';
import type { Pause } from '../../wire/protocol.js';
import { createUser, provideDatabase, UNKNOWN_DATABASE, UNKNOWN_USER } from './accounts.js';
import { caveatOf } from './caveats.js';
import type { Cluster } from './engine/cluster.js';
import { CONNECTIONS_MAX } from './engine/postmaster.js';
import type { Session } from './engine/world.js';
import type { Origin } from '../session-events.js';
import type { ServerEvents } from './events.js';
import { LostClient } from './lost-client.js';
import { errorOf, fatal, type Message, MessageReader, startup, startupOf, statusAfter } from './messages.js';
import { type Statement, Statements } from './statements.js';
import type { WalWriter } from './wal-writer.js';
import { peerOf } from '../../node/net/addresses.js';
import { handleOf } from '../../node/net/socket-handle.js';

const TOO_MANY_CLIENTS = fatal('53300', 'sorry, too many clients already');
/** One in so many statements takes one of these times, if there are other connections. Those that write are the ones that race. */
const DELAY = { writes: 3, reads: 12, micros: [250, 1_000, 4_000, 16_000] };
/** For what one statement runs inside, as a function or a trigger does. Each delay costs a replay. */
const DELAYS_MAX = 2;
/** Longer than two messages that were sent together arrive apart, and in sum shorter than a usual `statement_timeout`. */
const LOCKSTEP = { micros: 16_000, delaysMax: 16 };
const WRITE_TAG = /^(?:COMMIT|INSERT|UPDATE|DELETE|MERGE|COPY|REFRESH)\b/;
const LEAVES_DATA = /^(?:SELECT|SHOW|SET|RESET|NOTIFY)\b/;

/** These fail while another session is connected to the database, or to its template. */
export const NEEDS_UNUSED_DATABASE = /\b(?:create|drop|alter)\s+database\b/i;

/** What the connections of one incarnation of the host share. */
export interface Shared {
  readonly cluster: Cluster;
  readonly process: RunningProcess;
  readonly random: Random;
  readonly events: ServerEvents;
  readonly walWriter: WalWriter;
  /** Those that have a backend, by its pid. */
  readonly connections: Map<number, Connection>;
  /** The databases that exist only because a client has named them. */
  readonly provided: Set<string>;
  nextTransaction(): number;
  /** The one that is meant for this query string, if any. */
  takePause(sql: string): Pause | undefined;
  /** Closes the sessions of `query()`. */
  closeDirectSessions(): void;
  /** Closes them if they would take the place of a client. */
  makeRoom(): void;
}

export class Connection {
  readonly #shared: Shared;
  readonly #socket: net.Socket;
  readonly #from: string;
  readonly #requests = new MessageReader('client');
  readonly #answers = new MessageReader('server');
  readonly #statements = new Statements();
  readonly #lostClient: LostClient;
  #session: Session | undefined;
  /** Messages that the backend has yet to get. */
  #unsent: Buffer[] = [];
  #isReady = false;
  #isClosed = false;
  #transaction = 0;
  #hasWritten = false;
  #delays = 0;
  #slowMicros: Micros = 0;
  #lockstep: 'next' | 'current' | undefined;
  /** A query string that is to stop, with the number of its statements that have begun. */
  #paused: { readonly sql: string; readonly pause: Pause; begun: number } | undefined;
  #blockers = '';

  constructor(shared: Shared, socket: net.Socket) {
    this.#shared = shared;
    this.#socket = socket;
    this.#from = peerOf(shared.process, socket);
    const connection = handleOf(socket)?.connection;
    connection?.keepWritesApart();
    this.#lostClient = new LostClient(connection, shared.process.ambient);
    socket.on('data', (bytes: Buffer) => this.#receive(bytes));
    // A connection that broke is closed, and its client connects again.
    socket.on('error', () => undefined);
    socket.on('close', () => this.#close());
  }

  get origin(): Origin {
    return { from: this.#from, pid: this.#session?.pid ?? 0, transaction: this.#transaction };
  }

  get needsUnusedDatabase(): boolean {
    return NEEDS_UNUSED_DATABASE.test(this.#statements.current?.sql ?? '');
  }

  /** The backend rolls back, tells its client, and exits. */
  terminate(): void {
    this.#session?.terminate();
  }

  /** The next statement waits after each snapshot, including those of its functions and triggers. */
  slowDownNext(): void {
    this.#lockstep = 'next';
  }

  #judge(operation: SqlOperation): SqlVerdict | undefined {
    return this.#shared.process.judgeSql(operation);
  }

  #receive(bytes: Buffer): void {
    const sent = this.#shared.process.sentBy();
    let last = '';
    for (const message of this.#requests.read(bytes)) {
      if (this.#isClosed) return;
      last = message.type;
      this.#shared.walWriter.sees(message.message);
      // The simulation's TLS encrypts nothing, so the client goes on in plain text.
      if (last === 'ssl') this.#socket.write('S');
      else if (last === 'gss') this.#socket.write('N');
      else if (last === 'begin') this.#accept(message);
      else if (last === 'cancel') this.#shared.cluster.connect({ data: () => undefined, end: () => this.#end() }).write(message.message);
      else if (last === 'X' || last === 'invalid') this.#end();
      else if (!this.#forward(message, sent)) return;
    }
    // The data of COPY is held back until its end, because each part would cost a replay.
    if (last !== 'd') this.#flush();
  }

  /** False if a fault has killed the server. */
  #forward(message: Message, sent: number): boolean {
    const statement = this.#statements.fromClient(message, sent);
    if (statement !== undefined && !this.#begin(statement)) return false;
    this.#unsent.push(message.message);
    if (message.type === 'Q' || message.type === 'S') this.#flush();
    return true;
  }

  #begin({ sql }: Statement): boolean {
    if (!this.#shared.process.step('statement', sql.trim().split(/\s+/, 3).join(' '))) return false;
    if (NEEDS_UNUSED_DATABASE.test(sql)) this.#shared.closeDirectSessions();
    const verdict = this.#judge('statement');
    if (verdict?.kind === 'terminate') this.terminate();
    this.#slowMicros = verdict?.kind === 'delay' ? verdict.micros : 0;
    this.#delays = 0;
    const pause = this.#shared.takePause(sql);
    if (pause !== undefined) this.#paused = { sql, pause, begun: 0 };
    this.#lockstep = this.#lockstep === 'next' ? 'current' : undefined;
    return true;
  }

  #flush(): void {
    if (!this.#isReady || this.#unsent.length === 0) return;
    const messages = Buffer.concat(this.#unsent);
    this.#unsent = [];
    this.#session?.write(messages);
  }

  #accept(message: Message): void {
    if (this.#shared.connections.size < CONNECTIONS_MAX && this.#judge('connect')?.kind !== 'refuse') this.#start(message, []);
    else {
      this.#send(TOO_MANY_CLIENTS);
      this.#end();
    }
  }

  /** Starts the backend. If its user or database is unknown, provides that and starts another. */
  #start(message: Message, provided: readonly string[]): void {
    const { cluster, connections } = this.#shared;
    this.#shared.makeRoom();
    let greeting = Buffer.alloc(0);
    const session = cluster.connect({
      data: (bytes) => {
        if (this.#isReady) return this.#send(bytes);
        greeting = Buffer.concat([greeting, bytes]);
        if (statusAfter(greeting) === undefined) return;
        this.#socket.write(greeting);
        this.#isReady = true;
        this.#flush();
      },
      end: () => {
        connections.delete(session.pid);
        this.#shared.events.sessionEnded(this.origin);
        if (!this.#isReady) {
          const code = errorOf(greeting)?.code ?? '';
          const repaired = provided.includes(code) || this.#isClosed ? undefined : this.#provide(message, code);
          if (repaired !== undefined) return this.#start(repaired, [...provided, code]);
          this.#send(greeting);
        }
        this.#end();
      },
      configure: (settings) => this.#lostClient.apply(settings),
      blocked: (pids) => this.#blocked(pids),
      delayMicros: (isWrite) => this.#delayMicros(isWrite),
      pauseMicros: () => this.#pauseMicros(),
    });
    this.#session = session;
    connections.set(session.pid, this);
    session.write(message.message);
  }

  /** The startup message to try next; undefined if the error stands. */
  #provide(message: Message, code: string): Message | undefined {
    const { cluster } = this.#shared;
    const { protocol, parameters } = startupOf(message);
    const { user = '' } = parameters;
    if (code === UNKNOWN_USER) {
      createUser(cluster, user);
      return message;
    }
    if (code !== UNKNOWN_DATABASE) return undefined;
    const database = provideDatabase(cluster, parameters['database'] || user, this.#shared.provided);
    return { type: 'begin', message: startup({ ...parameters, database }, protocol) };
  }

  #delayMicros(isWrite: boolean): Micros {
    const { random, connections } = this.#shared;
    const slowMicros = this.#slowMicros;
    this.#slowMicros = 0;
    if (slowMicros > 0) return slowMicros;
    if (this.#lockstep === 'current') return this.#delays++ < LOCKSTEP.delaysMax ? LOCKSTEP.micros : 0;
    if (connections.size < 2 || this.#delays >= DELAYS_MAX || !random.chance(1, isWrite ? DELAY.writes : DELAY.reads)) return 0;
    this.#delays++;
    return random.pick(DELAY.micros);
  }

  #pauseMicros(): Micros {
    const paused = this.#paused;
    if (paused === undefined || paused.sql !== this.#statements.current?.sql) return 0;
    if (paused.begun++ < paused.pause.before) return 0;
    this.#paused = undefined;
    return paused.pause.ms * 1_000;
  }

  #blocked(pids: readonly number[]): void {
    // It also wakes to check for a deadlock, and then waits for the same again.
    if (pids.join() === this.#blockers) return;
    this.#blockers = pids.join();
    const { connections, events } = this.#shared;
    const blockers = pids.map((pid) => connections.get(pid)?.origin ?? { from: 'query()', pid, transaction: 0 });
    events.waits(this.origin, this.#statements.current, blockers);
  }

  #send(bytes: Buffer): void {
    let hasCommitted = false;
    for (const answer of this.#answers.read(bytes)) {
      const outcome = this.#statements.fromServer(answer);
      const caveat = caveatOf(answer, outcome);
      if (caveat !== undefined) this.#shared.process.caveat(caveat);
      if (outcome !== undefined) {
        const begins = outcome.tags.some((tag) => tag === 'BEGIN' || tag === 'START TRANSACTION');
        if (begins) this.#transaction ||= this.#shared.nextTransaction();
        this.#hasWritten = outcome.error === undefined && WRITE_TAG.test(outcome.tags.findLast((tag) => !LEAVES_DATA.test(tag)) ?? '');
        this.#blockers = '';
        this.#shared.events.ended(this.origin, outcome);
      }
      if (answer.type !== 'Z' || statusAfter(answer.message) !== 'idle') continue;
      this.#shared.walWriter.transactionEnded();
      hasCommitted ||= this.#hasWritten;
      [this.#transaction, this.#hasWritten] = [0, false];
    }
    if (!this.#socket.writable) return;
    if (hasCommitted && this.#judge('commit')?.kind === 'lose-response') this.#socket.destroy();
    else this.#socket.write(bytes);
  }

  #end(): void {
    this.#close();
    this.#socket.end();
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#flush();
    this.#session?.close();
    if (this.#shared.connections.has(this.origin.pid)) this.#lostClient.closed(() => this.terminate());
  }
}
