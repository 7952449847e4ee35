/** The sessions of one run: brings the server to rest after each step, and turns waits into simulated timers. */
import type { Caveat } from '../../../core/run.js';
import { until } from '../../lockstep/private-server.js';
import type { Moment, Party, Reply, Settled, Wait } from '../../lockstep/relay.js';
import { literalOf } from '../sql-text.js';
import type { Connection } from './connection.js';
import { gatesOf, isGate, OVERLAP_MS, SECONDS_VARIABLE } from './functions.js';
import { atRest } from './rest.js';
import { Session, type Shared, TIMEOUT_ERRORS } from './session.js';
import type { Edge } from './waits.js';

/** No run lasts as long as the default of `wait_timeout`, so such a time needs no timer. */
const TIMER_MS_MAX = 28_800_000;
const MAY_RUN_AGAIN = /^(?:select|do|set)\b/i;

const WOKE_SEVERAL: Caveat = {
  id: 'mysql/order',
  text: 'One step woke several waiting statements, and the real server chose their order, so the same seed may give another run. A saved case still replays.',
};
const OVERLOOKED_CYCLE: Caveat = {
  id: 'mysql/unresolved-cycle',
  text: 'InnoDB left a cycle of lock waits unresolved, which only real time could show, so the same seed may give another run. A saved case still replays.',
};
const TIMEOUT_IN_PROCEDURE: Caveat = {
  id: 'mysql/timeout-in-procedure',
  text: 'A lock wait timed out within a stored procedure. The simulation ends the whole call there, so the handlers of the procedure did not run.',
};

interface Timer {
  readonly name: string;
  readonly ms: number;
  expire(moment: Moment): Promise<void>;
}

export class Sessions implements Shared {
  readonly #admin: Connection;
  /** It holds the locks at which sessions sleep. */
  readonly #gatekeeper: Connection;
  readonly #open = new Map<number, Session>();
  readonly #timers = new Map<Session, Timer>();
  /** Those whose statement has run, and whose commit is delayed. */
  readonly #uncommitted = new Set<Session>();
  /** Those whose query string goes on now. */
  readonly #ready = new Set<Session>();
  /** When the server was last at rest. */
  #edges: readonly Edge[] = [];
  #transactions = 0;
  #timerCount = 0;
  /** What the next step reports. */
  #replies: Reply[] = [];
  readonly #waits = new Map<Session, Wait>();
  #abandoned: Party[] = [];
  #caveats: Caveat[] = [];

  constructor(admin: Connection, gatekeeper: Connection) {
    this.#admin = admin;
    this.#gatekeeper = gatekeeper;
  }

  get all(): readonly Session[] {
    return [...this.#open.values()];
  }

  get hasOpenTransaction(): boolean {
    return this.all.some(({ transaction, current, string }) => transaction !== 0 || current !== undefined || string !== undefined);
  }

  find(number: number): Session | undefined {
    return this.#open.get(number);
  }

  nextTransaction(): number {
    return ++this.#transactions;
  }

  caveat(caveat: Caveat): void {
    this.#caveats.push(caveat);
  }

  /** For a message that needs no command of the server. */
  reply(reply: Reply): void {
    this.#replies.push(reply);
  }

  async add(number: number, connection: Connection): Promise<void> {
    this.#open.set(number, new Session(number, connection, this));
    await this.#gatekeeper.run(
      `do ${gatesOf(number)
        .map((gate) => `get_lock('${gate}', 0)`)
        .join(', ')}`,
    );
  }

  /** The statement gets the error that it was interrupted. */
  async interrupt(session: Session): Promise<void> {
    const running = session.current?.running;
    if (running === undefined || running.response !== undefined) return;
    running.goesOn();
    await this.#admin.run(`kill query ${running.thread}`);
    await running.ended;
  }

  /** Resolves when the server has rolled it back and freed its locks. */
  async remove(session: Session): Promise<void> {
    const { number, connection, transaction } = session;
    await this.interrupt(session);
    connection.close();
    this.#open.delete(number);
    this.#timers.delete(session);
    this.#uncommitted.delete(session);
    this.#ready.delete(session);
    if (transaction !== 0) this.#abandoned.push({ session: number, transaction });

    await this.#gatekeeper.run(
      `do ${gatesOf(number)
        .map((gate) => `release_lock('${gate}')`)
        .join(', ')}`,
    );
    const thread = `select 1 from performance_schema.threads where processlist_id = ${connection.thread}`;
    await until('ended a session', async () => (await this.#admin.run(thread)).length === 0);
  }

  /** The server ends the session, and its client notices. */
  async disconnect(session: Session): Promise<void> {
    await this.remove(session);
    this.reply({ session: session.number, bytes: '', isLast: true });
  }

  /** No waiting statement may get its lock and commit after the crash, so each ends before those that it waits for. */
  async removeAll(): Promise<void> {
    for (let waiting = this.#waiting(); waiting.length > 0; waiting = this.#waiting()) {
      const edges = this.#edges.filter(({ waiter }) => waiting.some(({ connection }) => connection.thread === waiter));
      const isInTheWay = ({ connection }: Session): boolean => edges.some(({ blocker }) => blocker === connection.thread);
      await this.interrupt(waiting.find((session) => !isInTheWay(session)) ?? (waiting[0] as Session));
    }
    for (const session of this.all) await this.remove(session);
    this.#abandoned = [];
  }

  async expire(name: string, moment: Moment): Promise<void> {
    const [session, timer] = [...this.#timers].find(([, one]) => one.name === name) ?? [];
    if (session !== undefined) this.#timers.delete(session);
    await timer?.expire(moment);
  }

  /** Resolves when every statement has ended or waits. */
  async comeToRest(): Promise<void> {
    const busy = this.all.filter((session) => session.current !== undefined && !this.#uncommitted.has(session));
    const commands = busy.flatMap(({ current }) => current?.running ?? []);
    const mayWait = busy.length > 1 || this.all.some((session) => session.transaction !== 0 && !busy.includes(session));
    const { edges, hasOverlookedCycle } = await atRest(this.#admin, commands, mayWait);
    this.#edges = edges;
    const waitOf = (thread: number): Edge | undefined => edges.find(({ waiter }) => waiter === thread);

    const woken = commands.filter(({ thread, wait }) => wait !== undefined && wait.wanted !== waitOf(thread)?.wanted);
    // A procedure goes on after it has released a lock.
    const goingOn = busy.filter(({ current }) => current?.running.wait === undefined && current?.statement?.hasSeveralParts === true);
    if (woken.length > 0 && woken.length + goingOn.length > 1) this.caveat(WOKE_SEVERAL);
    if (hasOverlookedCycle) this.caveat(OVERLOOKED_CYCLE);

    for (const session of busy) {
      const edge = waitOf(session.connection.thread);
      if (edge === undefined) await this.#responded(session);
      else if (edge.wanted !== session.current?.running.wait?.wanted) await this.#beganWait(session, edge, edges);
    }
  }

  /** The next session whose query string goes on. */
  takeReady(): Session | undefined {
    const [session] = this.#ready;
    if (session !== undefined) this.#ready.delete(session);
    return session;
  }

  /** All that has happened since the last call. */
  report(): Settled {
    const waits = [...this.#waits.values()];
    this.#waits.clear();
    const timers = Object.fromEntries([...this.#timers.values()].map(({ name, ms }) => [name, ms]));
    return { replies: this.#replies.splice(0), waits, timers, abandoned: this.#abandoned.splice(0), caveats: this.#caveats.splice(0) };
  }

  #waiting(): readonly Session[] {
    return this.all.filter(({ current }) => current !== undefined && current.running.response === undefined);
  }

  /** It replaces the one that the session has. */
  #setTimer(session: Session, ms: number, expire: Timer['expire']): void {
    this.#timers.delete(session);
    if (ms >= 0 && ms < TIMER_MS_MAX) this.#timers.set(session, { name: String(++this.#timerCount), ms, expire });
  }

  async #responded(session: Session): Promise<void> {
    if (session.current?.isWrapped !== true) return this.#finish(session);
    this.#uncommitted.add(session);
    this.#setTimer(session, OVERLAP_MS, async () => {
      this.#uncommitted.delete(session);
      await session.connection.run('commit');
      await this.#finish(session);
    });
  }

  async #finish(session: Session): Promise<void> {
    const { current } = session;
    if (current?.running.response === undefined) return;
    const reply = await session.finish(current, current.running.response);
    if (reply !== undefined) this.reply(reply);
    this.#waits.delete(session);
    if (session.string !== undefined) this.#goOn(session, reply === undefined ? 0 : session.string.delayMs(this.#open.size > 1));
    else this.#setTimer(session, 1_000 * (session.timeouts?.wait_timeout ?? Infinity), () => this.disconnect(session));
  }

  #goOn(session: Session, afterMs: number): void {
    this.#timers.delete(session);
    if (afterMs === 0) this.#ready.add(session);
    else this.#setTimer(session, afterMs, async () => void this.#ready.add(session));
  }

  async #beganWait(session: Session, edge: Edge, edges: readonly Edge[]): Promise<void> {
    session.current?.running.beganWait(edge);
    if (edge.kind === 'user') await this.#timeUserLock(session, edge.wanted);
    else this.#timeLock(session, edge);
    // A sleep waits for nobody.
    if (edge.kind === 'user' && isGate(edge.wanted)) return;

    const threads = edges.filter(({ waiter }) => waiter === edge.waiter).map(({ blocker }) => blocker);
    const blockers = this.all.filter(({ connection }) => threads.includes(connection.thread));
    this.#waits.set(session, {
      ...session.command,
      session: session.number,
      blockers: blockers.map(({ number, transaction }) => ({ session: number, transaction })),
    });
  }

  /** Like the real timeouts, these undo the statement and keep its transaction. */
  #timeLock(session: Session, { kind }: Edge): void {
    const { current, timeouts } = session;
    if (current === undefined || timeouts === undefined) return;
    const code = current.statement?.code ?? '';
    const lockMs = 1_000 * (kind === 'row' ? timeouts.innodb_lock_wait_timeout : timeouts.lock_wait_timeout);
    const limitMs = (/^select\b/i.test(code) && (current.statement?.rewritten.limitMs ?? timeouts.max_execution_time)) || Infinity;

    this.#setTimer(session, Math.min(lockMs, limitMs), async () => {
      if (/^call\b/i.test(code)) this.caveat(TIMEOUT_IN_PROCEDURE);
      await this.interrupt(session);
      session.failWith(current, limitMs < lockMs ? TIMEOUT_ERRORS.statement : TIMEOUT_ERRORS.lock);
    });
  }

  async #timeUserLock(session: Session, lock: string): Promise<void> {
    const [{ seconds } = { seconds: -1 }] = await this.#admin.run<{ seconds: number }>(
      `select variable_value + 0e0 seconds from performance_schema.user_variables_by_thread join performance_schema.threads using (thread_id)
      where processlist_id = ${session.connection.thread} and variable_name = '${SECONDS_VARIABLE}'`,
    );
    this.#setTimer(session, 1_000 * seconds, (moment) =>
      isGate(lock) ? this.#openGate(session, lock) : this.#endUserLock(session, moment),
    );
  }

  /** The sleeper is first in the queue, so the gatekeeper has the lock again when that has passed. */
  async #openGate(session: Session, gate: string): Promise<void> {
    session.current?.running.goesOn();
    await this.#gatekeeper.run(`do release_lock(${literalOf(gate)}), get_lock(${literalOf(gate)}, -1)`);
  }

  async #endUserLock(session: Session, moment: Moment): Promise<void> {
    const { current } = session;
    if (current?.statement === undefined) return;
    if (!current.statement.isSingle || !MAY_RUN_AGAIN.test(current.statement.code))
      throw new Error(`a timeout of GET_LOCK is simulated only in a single SELECT, DO or SET, and not in \`${session.command.text}\``);
    await this.interrupt(session);
    session.repeatExpired(current, moment);
  }
}
