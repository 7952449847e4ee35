/**
 * Work that several machines share through a Redis server: a storm, or a search for races. BullMQ leases each job to one machine, and to
 * another one when the lease expires. Results go to an append-only log, which every machine reads completely.
 */
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { type Job, Queue, Worker } from 'bullmq';
import type { Redis } from 'ioredis';
import type { z } from 'zod';
import { UsageError } from '../../../src/core/usage-error.js';
import { type Difference, KEPT_DAYS } from './terms.js';
import type { RedisAddress } from './redis-address.js';
import { answersOf, connected } from './redis-connection.js';

/** All keys are `kelpie-dst:NAME:...`. They expire at the time that the header names. */
const PREFIX = 'kelpie-dst';
/** The same for all kinds of work, so that they cannot share a name. */
const HEADER_KEY = 'storm';

const FILL_AT_ONCE = 1_000;
const READ_AT_ONCE = 100;
/** Bound on one unpacked entry of the log. A batch usually has some hundred kilobytes. */
const ENTRY_BYTES_MAX = 256 * 1_024 * 1_024;

/** A machine that does not renew its leases for this long loses its batches. It renews them three times as often. */
const LEASE_MS = 15_000;
const STALLED_LOOK_MS = 5_000;
const LOOK_EVERY_MS = 500;

/** BullMQ gives up a job that stalled this often; a batch must never be given up. */
const NEVER = Number.MAX_SAFE_INTEGER;

/** Keys of BullMQ beside those of its jobs. BullMQ deletes and recreates them, so their expiry is set again with every read. */
const QUEUE_KEYS = ['meta', 'id', 'wait', 'active', 'events', 'marker', 'stalled', 'pc', 'paused', 'prioritized'];

export interface QueuePlace {
  readonly address: RedisAddress;
  /** Machines with the same name share their work. */
  readonly name: string;
  /** Ends every wait. */
  readonly signal: AbortSignal;
}

/** What messages call the work, and their remedies. */
export interface Wording {
  readonly noun: string;
  readonly afterDeletion: string;
  readonly afterLostResults: string;
  readonly afterFailure: string;
}

/** A job before it is added. Its name is unique. */
export interface Task {
  readonly name: string;
  readonly data: object;
}

interface Begun {
  readonly begunBy: string;
  /** Seconds since 1970, by the clock of the Redis server. */
  readonly expiresAt: number;
}

/** The header and the log of one kind of work. */
export interface Work<Header> {
  /** Called if this machine begins the work. */
  create(nowSeconds: number): Header;
  /** Undefined if it is no such header. */
  parse(data: unknown): Header | undefined;
  /** Undefined if this machine may join. */
  differenceOf(header: Header): Difference | undefined;
  /** Gets each entry of the log in order, including those of this machine. Returns false for one that is no result of this work. */
  accept(data: unknown): boolean;
}

/** Every method but `giveBack` and `leave` rejects with a UsageError when the connection is lost. */
export class RedisQueue {
  readonly machine = `${hostname()}.${process.pid}`;
  readonly #options: QueuePlace;
  readonly #wording: Wording;
  readonly #redis: Redis;
  readonly #queue: Queue;
  readonly #worker: Worker;
  readonly #lost = new AbortController();
  /** Jobs that this machine works on, with their lock tokens. */
  readonly #held = new Map<Job, string>();
  readonly #ticking: NodeJS.Timeout;
  #header: { readonly text: string; readonly value: Begun } | undefined;
  #work: Pick<Work<Begun>, 'accept'> | undefined;
  #read = 0;
  #restoredMs = performance.now();
  #reading: Promise<void> = Promise.resolve();
  readonly #tokens = randomUUID();
  #taken = 0;
  #stop = false;
  #lastError = '';

  readonly #ended = (): void => void this.#lose(new Error(this.#lastError || 'the connection ended'));

  private constructor(options: QueuePlace, wording: Wording, redis: Redis) {
    this.#options = options;
    this.#wording = wording;
    this.#redis = redis;
    const { name } = options;
    // BullMQ must not write before `#begin` has checked what is stored under this name.
    this.#queue = new Queue(name, { connection: redis, prefix: PREFIX, skipMetasUpdate: true });
    this.#worker = new Worker(name, null, {
      connection: redis,
      prefix: PREFIX,
      autorun: false,
      lockDuration: LEASE_MS,
      stalledInterval: STALLED_LOOK_MS,
      maxStalledCount: NEVER,
    });
    // Our own commands reject with their errors. These errors come from the repeated work of BullMQ.
    const listen = (error: Error): void => void (this.#lastError = error.message);
    redis.on('error', listen);
    this.#queue.on('error', listen);
    this.#worker.on('error', listen);
    redis.once('end', this.#ended);
    this.#ticking = setInterval(() => this.#tick(), LEASE_MS / 3);
    this.#ticking.unref();
  }

  /** Throws UsageError when the server cannot be used. */
  static async connect(options: QueuePlace, wording: Wording): Promise<RedisQueue> {
    return new RedisQueue(options, wording, await connected(options.address, options.name));
  }

  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  get isStopped(): boolean {
    return this.#stop;
  }

  /** Joins the work, or begins it. Leaves and throws UsageError when the server has something else under this name. */
  async begin<Header extends Begun>(work: Work<Header>): Promise<Header> {
    try {
      return await this.#ask(() => this.#begin(work));
    } catch (error) {
      await this.leave();
      throw error;
    }
  }

  /** Adds an entry to the log, and reads up to it. */
  async append(entry: object): Promise<void> {
    const packed = deflateRawSync(JSON.stringify(entry)).toString('base64');
    await this.#ask(async () => {
      const done = this.#redis.multi().rpush(this.#key('results'), packed).expireat(this.#key('results'), this.#expiresAt());
      answersOf(await done.exec());
    });
    await this.sync();
  }

  async sync(): Promise<void> {
    // One read after the other, because each continues where the last one ended.
    this.#reading = this.#reading.then(() => this.#readOn());
    return this.#reading;
  }

  async stop(): Promise<void> {
    await this.set('stop', this.machine);
    this.#stop = true;
  }

  get(name: string): Promise<string | null> {
    return this.#ask(() => this.#redis.get(this.#key(name)));
  }

  /** Undefined if the key does not exist. */
  async read<T>(name: string, schema: z.ZodType<T>): Promise<T | undefined> {
    const text = await this.get(name);
    if (text === null) return undefined;
    const parsed = schema.safeParse(parseJson(text));
    if (parsed.success) return parsed.data;
    throw this.refuse(`the key '${this.#key(name)}' has other data`);
  }

  async set(name: string, value: string): Promise<void> {
    await this.#ask(() => this.#redis.set(this.#key(name), value, 'EXAT', this.#expiresAt()));
  }

  /** Resolves to the value that the first machine has proposed. */
  async firstValue(name: string, proposed: string): Promise<string> {
    await this.#ask(() => this.#redis.set(this.#key(name), proposed, 'EXAT', this.#expiresAt(), 'NX'));
    return (await this.get(name)) ?? proposed;
  }

  /** Adds jobs. Those that are in the queue already do not change. */
  async enqueue(tasks: readonly Task[]): Promise<void> {
    for (let from = 0; from < tasks.length; from += FILL_AT_ONCE) await this.#ask(() => this.#add(tasks.slice(from, from + FILL_AT_ONCE)));
  }

  async next(): Promise<Job | undefined> {
    const token = `${this.#tokens}:${this.#taken++}`;
    const job = (await this.#ask(() => this.#worker.getNextJob(token, { block: false }))) as Job | undefined;
    if (job !== undefined) this.#held.set(job, token);
    return job;
  }

  async end(job: Job): Promise<void> {
    const token = this.#held.get(job) ?? '';
    await this.#ask(() => job.moveToCompleted('', token, false).catch(ignoreLostLease));
    this.#held.delete(job);
  }

  async giveBack(job: Job): Promise<void> {
    const token = this.#held.get(job) ?? '';
    this.#held.delete(job);
    // Without a connection, the lease expires instead.
    if (!this.lost.aborted) await job.moveToWait(token).catch(() => {});
  }

  /** Rejects when this machine is interrupted or loses the connection. */
  async wait(): Promise<void> {
    await delay(LOOK_EVERY_MS, undefined, { signal: AbortSignal.any([this.#options.signal, this.lost]) });
  }

  /** Waits a moment for other machines, which may give their jobs back. @param missing the jobs without results */
  async waitFor(missing: () => readonly Task[]): Promise<void> {
    await this.wait();
    await this.#restoreVanished(missing);
  }

  /** Ends the sharing, because of what is stored under this name. Returns the error to throw. */
  refuse(what: string): Error {
    return this.#lose(this.#foreign(what));
  }

  async leave(): Promise<void> {
    clearInterval(this.#ticking);
    await Promise.all([...this.#held.keys()].map((job) => this.giveBack(job)));
    this.#redis.removeListener('end', this.#ended);
    await Promise.allSettled([this.#worker.close(true), this.#queue.close()]);
    this.#redis.disconnect();
  }

  async #begin<Header extends Begun>(work: Work<Header>): Promise<Header> {
    const key = this.#key(HEADER_KEY);
    if ((await this.#redis.get(key)) === null) {
      const [seconds] = await this.#redis.time();
      const own = work.create(Number(seconds));
      await this.#redis.set(key, JSON.stringify(own), 'EXAT', own.expiresAt, 'NX');
    }
    // When several machines begin at once, the first header counts.
    const text = (await this.#redis.get(key)) ?? '';
    const header = this.#headerIn(text, work);
    this.#header = { text, value: header };
    this.#work = work;
    await this.#worker.startStalledCheckTimer();
    return header;
  }

  /** Throws UsageError when the text is not a header, or the header of other work. */
  #headerIn<Header extends Begun>(text: string, work: Work<Header>): Header {
    const { noun } = this.#wording;
    const header = work.parse(parseJson(text));
    if (header === undefined)
      throw this.#foreign(`the key '${this.#key(HEADER_KEY)}' is not the header of a ${noun} by this version of kelpie-dst`);
    const { name, address } = this.#options;
    const other = work.differenceOf(header);
    if (other === undefined) return header;
    throw new UsageError(
      `--queue: the ${noun} '${name}' at ${address.shown}, begun by ${header.begunBy}, has ${other.name} ${other.there}, and this command on ${this.machine} has ${other.here}; ${other.remedy}, or choose another ${noun} with --queue-name`,
    );
  }

  /**
   * Adds batches again that have neither a result nor a place in the queue, because somebody deleted keys of it. Nobody would run them, and
   * every machine would wait for them.
   */
  async #restoreVanished(missing: () => readonly Task[]): Promise<void> {
    if (performance.now() - this.#restoredMs < STALLED_LOOK_MS) return;
    this.#restoredMs = performance.now();
    const vanished: string[] = [];
    for (const { name } of missing()) {
      if ((await this.#ask(() => this.#queue.getJobState(name))) === 'unknown') vanished.push(name);
      if (vanished.length >= FILL_AT_ONCE) break;
    }
    if (vanished.length === 0) return;
    // A machine sends the results of a batch before the batch leaves the queue.
    await this.sync();
    const lost = missing().filter(({ name }) => vanished.includes(name));
    // What is left of a job would keep a new one with its name out. Removing it fails when another machine has just restored and taken it.
    for (const { name } of lost) await this.#ask(() => this.#queue.remove(name));
    await this.enqueue(lost);
  }

  async #add(jobs: readonly Task[]): Promise<void> {
    await this.#queue.addBulk(jobs.map(({ name, data }) => ({ name, data, opts: { jobId: name, removeOnComplete: true } })));
    const expiry = this.#redis.pipeline();
    for (const { name } of jobs) expiry.expireat(this.#key(name), this.#expiresAt());
    answersOf(await expiry.exec());
  }

  async #readOn(): Promise<void> {
    for (;;) {
      const entries = await this.#ask(() => this.#some());
      for (const entry of entries) this.#deliver(entry, this.#read++);
      if (entries.length < READ_AT_ONCE) return;
    }
  }

  async #some(): Promise<readonly string[]> {
    const { noun, afterDeletion, afterLostResults } = this.#wording;
    const asked = this.#redis
      .multi()
      .get(this.#key(HEADER_KEY))
      .exists(this.#key('stop'))
      .lrange(this.#key('results'), this.#read, this.#read + READ_AT_ONCE - 1)
      .llen(this.#key('results'));
    for (const key of QUEUE_KEYS) asked.expireat(this.#key(key), this.#expiresAt());
    const [header, stop, entries, length] = answersOf(await asked.exec()) as [string | null, number, string[], number];
    if (header !== this.#header?.text) {
      throw this.#foreign(
        `it was deleted, because the server was restarted or emptied, or because a ${noun} is kept for only ${KEPT_DAYS} days; ${afterDeletion}`,
      );
    }
    if (length < this.#read) throw this.#foreign(`its results were deleted; ${afterLostResults}`);
    this.#stop ||= stop > 0;
    return entries;
  }

  #deliver(text: string, nth: number): void {
    let unpacked: unknown;
    try {
      unpacked = JSON.parse(inflateRawSync(Buffer.from(text, 'base64'), { maxOutputLength: ENTRY_BYTES_MAX }).toString());
    } catch {
      // `undefined` matches no schema.
    }
    if (this.#work?.accept(unpacked) === true) return;
    throw this.refuse(`entry ${nth} of '${this.#key('results')}' is not a result of this ${this.#wording.noun}`);
  }

  #tick(): void {
    // Reads results while all threads are busy. An error here occurs again in the next call that awaits it.
    this.sync().catch(() => {});
    // If a renewal fails, another machine takes the batch, and it runs twice.
    for (const [job, token] of this.#held) void job.extendLock(token, LEASE_MS).catch(() => {});
  }

  #key(name: string): string {
    return `${PREFIX}:${this.#options.name}:${name}`;
  }

  #expiresAt(): number {
    return this.#header?.value.expiresAt ?? 0;
  }

  /** After any failed command, this machine can no longer share the work. */
  async #ask<T>(command: () => Promise<T>): Promise<T> {
    this.lost.throwIfAborted();
    try {
      return await command();
    } catch (error) {
      throw this.#lose(error as Error);
    }
  }

  #lose(error: Error): Error {
    if (!this.lost.aborted) this.#lost.abort(error instanceof UsageError ? error : this.#failed(error));
    return this.lost.reason as UsageError; // the line above is the only one that aborts it
  }

  #failed({ message: reported }: Error): UsageError {
    const { shown } = this.#options.address;
    const message = /^(?:Connection is closed|Command timed out)/.test(reported) && this.#lastError !== '' ? this.#lastError : reported;
    if (/WRONGTYPE/.test(message)) return this.#foreign('its keys have other data');
    return new UsageError(`--queue: the Redis server at ${shown} failed: ${message}; when it works again, ${this.#wording.afterFailure}`);
  }

  #foreign(what: string): UsageError {
    const { address, name } = this.#options;
    return new UsageError(
      `--queue: the Redis server at ${address.shown} has no usable ${this.#wording.noun} '${name}': ${what}; choose another name with --queue-name`,
    );
  }
}

/** Ignores the numbered errors of BullMQ: they mean that the lease expired and another machine has the batch. */
function ignoreLostLease(error: Error & { readonly code?: unknown }): void {
  if (typeof error.code !== 'number') throw error;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // `undefined` matches no schema.
    return undefined;
  }
}
