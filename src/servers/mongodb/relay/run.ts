/** The server as the clients and checks of one run see it. */
import { createHash, randomBytes } from 'node:crypto';
import type { Caveat } from '../../../core/run.js';
import { messageOf } from '../../../core/values.js';
import type { Moment, Reply as SessionReply, Settled, Wait } from '../../lockstep/relay.js';
import { bson, type Document, pack } from '../bson.js';
import type { ClientSettings } from '../client-settings.js';
import { type Command, endsTransaction, nameOf, type Reply, usesData } from '../commands.js';
import { replyMessage, type Request, requestIn } from '../messages.js';
import type { DirectAnswer, Image } from './contract.js';
import { Cursors } from './cursors.js';
import type { Data } from './data.js';
import { Databases } from './databases.js';
import { Execution, targetsOf } from './execution.js';
import { Handshake } from './handshake.js';
import { askForAll, type Mongod } from './mongod.js';
import { awaitsChange, Monitors } from './monitors.js';
import { described, outcomeOf } from './outcomes.js';
import { pinCommand } from './pinning.js';
import { IdSource, Pins } from './pins.js';
import { cleaned } from './replies.js';
import { Tasks } from './tasks.js';
import { type Transaction, Transactions } from './transactions.js';
import { deletionsOfExpired, hasTtlIndex, TTL_PERIOD_MS, TTL_TIMER } from './ttl.js';

/** The default of `transactionLifetimeLimitSeconds`. */
const TRANSACTION_MS = 60_000;
const NOT_MONGODB = 'a client has sent bytes that are no command of MongoDB. If it uses TLS or compression, turn that off in its URL';

const timerOf = ({ number }: Transaction): string => `transaction ${number}`;

const bytesOf = (request: Request, reply: Reply): string => (request.wantsReply ? replyMessage(request, reply).toString('latin1') : '');

export class Run {
  readonly #server: Mongod;
  readonly #data: Data;
  readonly #databases: Databases;
  readonly #transactions: Transactions;
  readonly #cursors: Cursors;
  readonly #execution: Execution;
  readonly #tasks = new Tasks();
  readonly #monitors = new Monitors();
  readonly #handshakes = new Map<number, Handshake>();
  /** Checks must not change a run, so they have ids of their own. */
  readonly #ids = { clients: new IdSource(), checks: new IdSource() };
  /** A seed that runs again has the same session ids, and the server would take its writes for retries. No reply shows this value. */
  readonly #salt = randomBytes(8);
  readonly #news = { replies: [] as SessionReply[], waits: [] as Wait[], caveats: [] as Caveat[] };

  constructor(server: Mongod, data: Data, image: Image) {
    this.#server = server;
    this.#data = data;
    this.#databases = new Databases(image);
    this.#transactions = new Transactions(server);
    this.#cursors = new Cursors(server);
    const isClaimed = (namespace: string): boolean => this.#tasks.isClaimed(namespace);
    this.#execution = new Execution({ server, data, transactions: this.#transactions, isClaimed });
  }

  get hasOpenTransaction(): boolean {
    return this.#transactions.open.length > 0;
  }

  open(session: number, address: string): Promise<Settled> {
    this.#handshakes.set(session, new Handshake(session, address, this.#server.hello));
    this.#news.replies.push({ session, bytes: '' });
    return this.#settle();
  }

  async send(session: number, message: Buffer, moment: Moment, settings: ClientSettings | undefined): Promise<Settled> {
    const request = requestIn(message);
    const handshake = this.#handshakes.get(session) as Handshake;
    if (request === undefined) throw new Error(NOT_MONGODB);
    handshake.settings = settings ?? handshake.settings;
    const reply = handshake.replyTo(request.command, moment);
    if (reply === undefined) await this.#start(session, request, new Pins(moment, this.#ids.clients));
    else if (awaitsChange(request)) this.#news.replies.push(this.#monitors.add({ session, request, handshake }));
    else this.#news.replies.push({ session, bytes: bytesOf(request, reply) });
    return this.#settle();
  }

  close(session: number): Promise<Settled> {
    this.#handshakes.delete(session);
    this.#monitors.remove(session);
    return this.#settle();
  }

  async expire(timer: string, moment: Moment): Promise<Settled> {
    const transaction = this.#transactions.open.find((one) => timerOf(one) === timer);
    const hello = this.#monitors.expire(timer, moment);
    if (hello !== undefined) this.#news.replies.push(hello);
    else if (transaction !== undefined) await this.#transactions.abandon(transaction);
    else if (timer === TTL_TIMER) await this.#deleteExpired(new Pins(moment, this.#ids.clients));
    else await this.#tasks.expire(timer);
    return this.#settle();
  }

  /** Leaves only the committed data. */
  async endSessions(): Promise<void> {
    this.#tasks.clear();
    this.#handshakes.clear();
    this.#monitors.clear();
    this.#transactions.abandoned.length = 0;
    await this.#transactions.abortAll();
    await this.#cursors.killAll();
  }

  async restore(image: Image): Promise<void> {
    this.#tasks.isOverlapping = false;
    await this.#transactions.abortAll();
    // What has waited for them belongs to the previous trial.
    await this.#tasks.resume('wait');
    await this.#tasks.resume('gap');
    await this.#data.restore(image);
  }

  /** Commands that wait for them go on with the next step. */
  async abortOrphans(): Promise<void> {
    const orphans = this.#transactions.open.filter(({ session }) => !this.#handshakes.has(session));
    for (const transaction of orphans) await this.#transactions.abandon(transaction);
  }

  overlap(): void {
    this.#tasks.isOverlapping = true;
  }

  async direct(json: string, database: string, moment: Moment): Promise<DirectAnswer> {
    const pins = new Pins(moment, this.#ids.checks);
    let command: Command;
    try {
      const given = bson().EJSON.parse(json, { relaxed: false }) as Document;
      command = pinCommand({ ...given, $db: database || this.#databases.guess() }, pins);
    } catch (error) {
      return { kind: 'invalid', why: messageOf(error) };
    }
    const targets = targetsOf(command, await this.#data.catalog());
    if (this.#execution.holders(targets).length > 0) return { kind: 'locked' };
    if (targets.length > 0) this.#databases.filledByCheck(command.$db);
    const reply = await askForAll((part) => this.#withoutPause(part, pins), command);
    return { kind: 'reply', reply: pack([cleaned(command, reply)]), isRepeatable: targets.length === 0 && !pins.isUsed };
  }

  /** For a command that no transaction blocks. */
  async #withoutPause(command: Command, pins: Pins): Promise<Reply> {
    const work = this.#execution.run(command, pins);
    for (;;) {
      const step = await work.next();
      if (step.done === true) return step.value;
      if (step.value.kind === 'wait')
        throw new Error(`the command '${nameOf(command)}' of a check has to wait; run it while no transaction is open`);
    }
  }

  async #start(session: number, request: Request, pins: Pins): Promise<void> {
    const { command: sent } = request;
    if (nameOf(sent) === 'killCursors')
      return void this.#news.replies.push({ session, bytes: bytesOf(request, await this.#cursors.kill(sent)) });
    const command = this.#cursors.toServer({ ...pinCommand(sent, pins), lsid: this.#sessionIdOf(sent) });
    this.#news.caveats.push(...pins.caveats, ...(usesData(sent) ? this.#databases.usedByClient(sent.$db) : []));
    const transaction = await this.#transactions.enter(command, session);

    await this.#tasks.advance({
      work: this.#execution.run(command, pins, transaction),
      limitMs: Number(sent['maxTimeMS'] ?? 0),
      onWait: (blockers) => this.#news.waits.push({ ...described(sent, transaction), session, blockers }),
      onEnd: (real) => {
        const reply = this.#cursors.toClient(sent, cleaned(sent, real));
        const hasEnded = transaction !== undefined && !this.#transactions.isOpen(transaction);
        const isShown = usesData(sent) || endsTransaction(sent);
        const outcome = isShown && { outcome: outcomeOf(sent, reply, transaction, hasEnded) };
        this.#news.replies.push({ session, bytes: bytesOf(request, reply), ...outcome });
      },
    });
  }

  #sessionIdOf({ lsid }: Command): Command['lsid'] {
    if (lsid === undefined) return undefined;
    const { Binary } = bson();
    const digest = createHash('sha256').update(this.#salt).update(lsid.id.buffer).digest();
    return { id: new Binary(digest.subarray(0, lsid.id.length()), Binary.SUBTYPE_UUID) };
  }

  async #deleteExpired(pins: Pins): Promise<void> {
    for (const command of deletionsOfExpired(await this.#data.catalog(), pins.now()))
      await this.#tasks.advance({ work: this.#execution.run(command, pins), limitMs: 0, onWait: () => undefined, onEnd: () => undefined });
  }

  async #settle(): Promise<Settled> {
    if (this.#transactions.hasReleased) await this.#tasks.resume('wait');
    this.#transactions.hasReleased = false;
    const timers = {
      ...this.#tasks.timers,
      ...this.#monitors.timers,
      ...Object.fromEntries(this.#transactions.open.map((transaction) => [timerOf(transaction), TRANSACTION_MS])),
      ...(hasTtlIndex(await this.#data.catalog()) && { [TTL_TIMER]: TTL_PERIOD_MS }),
    };
    const { replies, waits, caveats } = this.#news;
    const abandoned = this.#transactions.abandoned.splice(0);
    return { replies: replies.splice(0), waits: waits.splice(0), caveats: caveats.splice(0), abandoned, timers };
  }
}
