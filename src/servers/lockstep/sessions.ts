/** Carries the messages between the sockets of clients and the relay, one at a time. This is where commands become steps and events, and meet faults. */
import net from 'node:net';
import type { RunningProcess } from '../../core/environment.js';
import type { Timer } from '../../core/ports.js';
import { RollingHash } from '../../core/trace.js';
import { peerOf } from '../../node/net/addresses.js';
import { handleOf } from '../../node/net/socket-handle.js';
import type { Reader } from '../../wire/protocol.js';
import { type Origin, SessionEvents } from '../session-events.js';
import type { Lockstep } from './lockstep.js';
import type { Product } from './product.js';
import type { Outcome, Party, Reply, Settled, Wait } from './relay.js';
import { Messages } from './wire.js';

/** Of a command, in the label of its step. */
const LABEL_WORDS = 3;

interface Received {
  readonly message: Buffer;
  /** The index of the event that has sent it. */
  readonly sent: number;
}

interface Session {
  readonly number: number;
  readonly socket: net.Socket;
  readonly reader: Reader;
  readonly unsent: Received[];
  /** Whether the server owes it a reply. */
  isBusy: boolean;
  sent?: number;
}

function digestOf(bytes: string): string {
  const hash = new RollingHash();
  hash.value(bytes);
  return hash.digest();
}

/** Those of one incarnation of a host. */
export class Sessions {
  readonly #product: Product;
  readonly #lockstep: Lockstep;
  readonly #process: RunningProcess;
  readonly #events: SessionEvents;
  readonly #open = new Map<number, Session>();
  /** The host of each client, by the number of its session. A transaction may outlast that. */
  readonly #clients = new Map<number, string>();
  readonly #timers = new Map<string, Timer>();

  constructor(product: Product, lockstep: Lockstep, process: RunningProcess) {
    this.#product = product;
    this.#lockstep = lockstep;
    this.#process = process;
    this.#events = new SessionEvents(process.platform.tracer, product.maker);
    lockstep.runsIn(process);
  }

  listen(port: number): void {
    net.createServer((socket) => this.#accept(socket, `${this.#process.node}:${port}`)).listen(port);
  }

  #accept(socket: net.Socket, address: string): void {
    // A connection that broke is closed, and its client connects again.
    socket.on('error', () => undefined);
    if (this.#process.judgeSql('connect')?.kind === 'refuse') return void socket.resume().end(this.#product.tooManyConnections);

    const number = this.#clients.size + 1;
    const session: Session = { number, socket, reader: this.#product.protocol(this.#process.node), unsent: [], isBusy: true };
    this.#clients.set(number, peerOf(this.#process, socket));
    this.#open.set(number, session);
    handleOf(socket)?.connection?.keepWritesApart();

    const messages = new Messages((bytes) => this.#product.messageLength(bytes));
    socket.on('data', (bytes: Buffer) => {
      const sent = this.#process.sentBy();
      session.unsent.push(...messages.in(bytes).map((message) => ({ message, sent })));
      this.#proceed(session);
    });
    socket.on('close', () => this.#proceed(session));
    this.#apply(this.#lockstep.ask('open', number, address, this.#lockstep.moment('clients')));
  }

  /** Like the real servers, it notices that a client has gone only after its commands. */
  #proceed(session: Session): void {
    if (session.isBusy || !this.#open.has(session.number) || !this.#process.isAlive()) return;
    const next = session.unsent.shift();
    if (next !== undefined) this.#begin(session, next);
    else if (session.socket.destroyed) this.#close(session);
  }

  #begin(session: Session, { message, sent }: Received): void {
    const isFirst = session.sent === undefined;
    const settings = isFirst ? this.#product.settingsOf?.(session.socket) : undefined;
    const bytes = (isFirst ? this.#product.withoutMachine?.(message) : undefined) ?? message;
    session.isBusy = true;
    session.sent = sent;
    const send = (): void =>
      this.#apply(this.#lockstep.ask('send', session.number, bytes.toString('latin1'), this.#lockstep.moment('clients'), settings));
    const command = session.reader.sent(message).findLast(({ isStep, transaction }) => isStep || transaction !== undefined);
    if (command === undefined) return send();

    if (!this.#process.step('statement', command.signature.split(' ', LABEL_WORDS).join(' '))) return;
    const verdict = this.#process.judgeSql('statement');
    if (verdict?.kind === 'terminate') this.#close(session);
    else if (verdict?.kind === 'delay') this.#process.ambient.after(verdict.micros, () => void (this.#open.has(session.number) && send()));
    else send();
  }

  #close(session: Session): void {
    this.#open.delete(session.number);
    session.socket.end();
    this.#apply(this.#lockstep.ask('close', session.number, this.#lockstep.moment('clients')));
  }

  #apply({ replies, waits = [], abandoned = [], timers = {}, caveats = [] }: Settled): void {
    this.#lockstep.steps++;
    for (const caveat of caveats) this.#process.caveat(caveat);
    this.#setTimers(timers);
    for (const party of abandoned) this.#events.sessionEnded(this.#originOf(party));
    const answered = replies.flatMap((reply) => this.#deliver(reply) ?? []);
    for (const wait of waits) this.#reportWait(wait);
    for (const session of answered) this.#proceed(session);
  }

  #setTimers(wanted: Readonly<Record<string, number>>): void {
    for (const [name, timer] of this.#timers) {
      if (Object.hasOwn(wanted, name)) continue;
      timer.cancel();
      this.#timers.delete(name);
    }
    for (const [name, ms] of Object.entries(wanted)) {
      if (this.#timers.has(name)) continue;
      const expire = (): void => {
        this.#timers.delete(name);
        this.#apply(this.#lockstep.ask('expire', name, this.#lockstep.moment('clients')));
      };
      this.#timers.set(name, this.#process.ambient.after(Math.ceil(ms * 1_000), expire));
    }
  }

  #deliver({ session: number, bytes, outcome, hasMore, isLast }: Reply): Session | undefined {
    const session = this.#open.get(number);
    if (session === undefined) return undefined;
    session.isBusy = hasMore === true;
    if (outcome !== undefined) this.#reportOutcome(session, outcome, bytes);

    const { socket } = session;
    const reply = Buffer.from(bytes, 'latin1');
    if (reply.length > 0) session.reader.received?.(reply);
    if (outcome?.hasCommitted === true && socket.writable && this.#process.judgeSql('commit')?.kind === 'lose-response') socket.destroy();
    else if (reply.length > 0 && socket.writable) socket.write(reply);

    if (isLast !== true) return session;
    this.#open.delete(number);
    socket.end();
    return undefined;
  }

  #originOf({ session, transaction }: Party): Origin {
    return { from: this.#clients.get(session) ?? 'query()', pid: session, transaction };
  }

  #reportOutcome({ number, sent }: Session, outcome: Outcome, bytes: string): void {
    const { text, statement, result, errorCode, endsTransaction, transaction, reads = [], writes = [] } = outcome;
    const isRolledBack = endsTransaction === true && errorCode !== undefined;
    const ended = {
      body: text,
      values: [],
      result,
      rows: [],
      digest: digestOf(bytes),
      ...(errorCode !== undefined && { sqlstate: errorCode }),
      ...(endsTransaction !== undefined && { endsTransaction }),
    };
    this.#events.ended(this.#originOf({ session: number, transaction }), ended, {
      sent,
      observed: () => ({
        request: text,
        reads,
        writes,
        ...(statement !== undefined && { statement }),
        ...(isRolledBack && { isRolledBack }),
      }),
    });
  }

  #reportWait(wait: Wait): void {
    const { session, text, blockers, reads = [], writes = [] } = wait;
    this.#events.waits(
      this.#originOf(wait),
      text,
      blockers.map((party) => this.#originOf(party)),
      { sent: this.#open.get(session)?.sent, observed: () => ({ request: text, reads: [...reads, ...writes] }) },
    );
  }
}
