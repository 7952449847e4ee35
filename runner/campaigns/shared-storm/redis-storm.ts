/**
 * A storm that several machines share through a Redis server. BullMQ leases each batch to one machine, and to another one when the lease
 * expires. Results go to an append-only log, which every machine reads completely. Each run counts once, so a batch that ran twice does no
 * harm: a run has the same result on every machine.
 */
import { createHash, randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { type Job, Queue, Worker } from 'bullmq';
import type { Redis } from 'ioredis';
import { z } from 'zod';
import { maskedData } from '../../../reports/credentials.js';
import { VisitCounts, type Visits } from '../../spec-checking/conformance/visits.js';
import type { Batch } from '../storm/batches.js';
import { areOf, type Plan, runsOf } from '../storm/plan.js';
import type { SeedResult } from '../storm/seed-result.js';
import { BATCH_SCHEMA } from '../storm/store.js';
import { UsageError } from '../../../src/core/usage-error.js';
import type { Code } from './code.js';
import { differenceOf, type Header, headerIn, headerOf, KEPT_DAYS } from './header.js';
import type { RedisAddress } from './redis-address.js';
import { answersOf, connected } from './redis-connection.js';
import type { SharedBatch, SharedStorm } from './shared-storm.js';

/** All keys of a storm are `kelpie-dst:NAME:...`. They expire at the time that its header names. */
const PREFIX = 'kelpie-dst';

/** Larger storms have larger batches, because each batch is a job in the queue. */
const BATCHES_MAX = 16_384;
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

const ENTRY = BATCH_SCHEMA.extend({ machine: z.string() });

export interface RedisStormOptions {
  readonly address: RedisAddress;
  /** Machines with the same name share a storm. */
  readonly name: string;
  readonly plan: Plan;
  readonly code: Code;
  /** Positions in a batch, if this machine begins the storm. */
  readonly batch: number;
  /** Gets each entry of the log in order, including those of this machine. */
  readonly onBatch: (batch: SharedBatch) => void;
  /** Positions that have results; `onBatch` adds to them. */
  readonly done: ReadonlySet<number>;
  /** Ends every wait. */
  readonly signal: AbortSignal;
}

/** Keys of BullMQ beside those of its jobs. BullMQ deletes and recreates them, so their expiry is set again with every read. */
const QUEUE_KEYS = ['meta', 'id', 'wait', 'active', 'events', 'marker', 'stalled', 'pc', 'paused', 'prioritized'];

const nameOf = (nth: number): string => `batch-${nth}`;
const batchJob = (nth: number): { readonly name: string; readonly data: object } => ({ name: nameOf(nth), data: { nth } });

export class RedisStorm implements SharedStorm {
  readonly machine = `${hostname()}.${process.pid}`;
  readonly #options: RedisStormOptions;
  readonly #redis: Redis;
  readonly #queue: Queue;
  readonly #worker: Worker;
  readonly #lost = new AbortController();
  /** Jobs that this machine works on, with their lock tokens. */
  readonly #held = new Map<Job, string>();
  /** Visits that are in the log and need not be sent again. */
  readonly #visits = new VisitCounts();
  readonly #ticking: NodeJS.Timeout;
  #header: { readonly text: string; readonly value: Header } | undefined;
  #read = 0;
  #restoredMs = performance.now();
  #reading: Promise<void> = Promise.resolve();
  readonly #tokens = randomUUID();
  #taken = 0;
  #stop = false;
  #lastError = '';

  readonly #ended = (): void => void this.#lose(new Error(this.#lastError || 'the connection ended'));

  private constructor(options: RedisStormOptions, redis: Redis) {
    this.#options = options;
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

  /**
   * Joins the storm with this name, or begins it. Throws UsageError when the server cannot be reached, and when it has something else or
   * another storm under this name.
   */
  static async join(options: RedisStormOptions): Promise<RedisStorm> {
    const shared = new RedisStorm(options, await connected(options.address, options.name));
    try {
      await shared.#ask(() => shared.#begin());
    } catch (error) {
      await shared.leave();
      throw error;
    }
    return shared;
  }

  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  get isStopped(): boolean {
    return this.#stop;
  }

  async take(mayBegin: () => boolean): Promise<Batch | undefined> {
    for (;;) {
      await this.sync();
      if (this.#stop || this.#isWhole() || !mayBegin()) return undefined;
      const job = await this.#next();
      if (job === undefined) {
        // Other machines have the remaining batches, and may give them back.
        await this.#wait();
        await this.#restoreVanished();
        continue;
      }
      const positions = this.#positionsOf(job);
      if (positions.length > 0) return { positions, end: () => this.#end(job), giveBack: () => this.#giveBack(job) };
      await this.#end(job);
    }
  }

  async put(results: readonly SeedResult[], visits: readonly Visits[]): Promise<void> {
    const entry: SharedBatch = { machine: this.machine, results: maskedData(results), visits: this.#visits.add(visits) };
    if (results.length === 0 && entry.visits.length === 0) return;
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
    await this.#ask(() => this.#redis.set(this.#key('stop'), this.machine, 'EXAT', this.#expiresAt()));
    this.#stop = true;
  }

  async once<T>(name: string, schema: z.ZodType<T>, work: () => Promise<T | undefined>): Promise<T | undefined> {
    const key = this.#key(name);
    const task = `task-${name}`;
    const known = async (): Promise<T | undefined> => {
      const text = await this.#ask(() => this.#redis.get(key));
      if (text === null) return undefined;
      const parsed = schema.safeParse(parseJson(text));
      if (parsed.success) return parsed.data;
      throw this.#lose(this.#foreign(`the key '${key}' has other data`));
    };
    if ((await known()) === undefined) await this.#ask(() => this.#fill([{ name: task, data: {} }]));
    while (!this.#options.signal.aborted) {
      const before = await known();
      if (before !== undefined) return before;
      const job = await this.#next();
      if (job?.name === task) {
        // Another machine may have finished in the meantime.
        const result = (await known()) ?? (await this.#work(job, work));
        if (result === undefined) return undefined;
        await this.#ask(() => this.#redis.set(key, JSON.stringify(result), 'EXAT', this.#expiresAt()));
        await this.#end(job);
        return result;
      }
      if (job === undefined) await this.#wait().catch(() => {});
      else await this.#end(job);
    }
    return undefined;
  }

  async claim(what: string): Promise<string> {
    const key = this.#key(`claim-${createHash('sha256').update(what).digest('hex')}`);
    return this.#ask(async () => {
      await this.#redis.set(key, this.machine, 'EXAT', this.#expiresAt(), 'NX');
      return (await this.#redis.get(key)) ?? this.machine;
    });
  }

  async leave(): Promise<void> {
    clearInterval(this.#ticking);
    this.#redis.removeListener('end', this.#ended);
    await Promise.allSettled([this.#worker.close(true), this.#queue.close()]);
    this.#redis.disconnect();
  }

  async #begin(): Promise<void> {
    const key = this.#key('storm');
    let text = await this.#redis.get(key);
    if (text === null) {
      const [seconds] = await this.#redis.time();
      const { plan, code } = this.#options;
      const batch = Math.max(this.#options.batch, Math.ceil(runsOf(plan) / BATCHES_MAX));
      const header = headerOf({ plan, batch, code, begunBy: this.machine, nowSeconds: Number(seconds) });
      await this.#redis.set(key, JSON.stringify(header), 'EXAT', header.expiresAt, 'NX');
      // When several machines begin at once, the first header counts.
      text = await this.#redis.get(key);
    }
    this.#header = { text: text ?? '', value: this.#headerIn(text ?? '') };
    await this.#worker.startStalledCheckTimer();
    if ((await this.#redis.get(this.#key('filled'))) !== null) return;
    const batches = Math.ceil(runsOf(this.#options.plan) / this.#header.value.batch);
    for (let from = 0; from < batches; from += FILL_AT_ONCE) {
      const jobs = Array.from({ length: Math.min(FILL_AT_ONCE, batches - from) }, (_, nth) => from + nth);
      await this.#fill(jobs.map(batchJob));
    }
    await this.#redis.set(this.#key('filled'), this.machine, 'EXAT', this.#expiresAt());
  }

  /** Throws UsageError when the text is not a header, or the header of another storm. */
  #headerIn(text: string): Header {
    const header = headerIn(text);
    if (header === undefined)
      throw this.#foreign(`the key '${this.#key('storm')}' is not the header of a storm by this version of kelpie-dst`);
    const { plan, code, name, address } = this.#options;
    const other = differenceOf(header, plan, code);
    if (other === undefined) return header;
    throw new UsageError(
      `--queue: the storm '${name}' at ${address.shown}, begun by ${header.begunBy}, has ${other.name} ${other.there}, and this command on ${this.machine} has ${other.here}; ${other.remedy}, or choose another storm with --queue-name`,
    );
  }

  /**
   * Adds batches again that have neither a result nor a place in the queue, because somebody deleted keys of it. Nobody would run them, and
   * every machine would wait for them.
   */
  async #restoreVanished(): Promise<void> {
    if (performance.now() - this.#restoredMs < STALLED_LOOK_MS) return;
    this.#restoredMs = performance.now();
    const vanished: string[] = [];
    for (const nth of this.#missing()) {
      const name = nameOf(nth);
      if ((await this.#ask(() => this.#queue.getJobState(name))) === 'unknown') vanished.push(name);
      if (vanished.length >= FILL_AT_ONCE) break;
    }
    if (vanished.length === 0) return;
    // A machine sends the results of a batch before the batch leaves the queue.
    await this.sync();
    const missing = new Map(this.#missing().map((nth) => [nameOf(nth), nth]));
    const lost = vanished.flatMap((name) => missing.get(name) ?? []);
    // What is left of a job would keep a new one with its name out. Removing it fails when another machine has just restored and taken it.
    for (const nth of lost) await this.#ask(() => this.#queue.remove(nameOf(nth)));
    await this.#ask(() => this.#fill(lost.map(batchJob)));
  }

  /** Numbers of the batches without all their results. */
  #missing(): readonly number[] {
    const size = this.#header?.value.batch ?? 1;
    const runs = runsOf(this.#options.plan);
    const missing = new Set<number>();
    for (let position = 0; position < runs; position++) if (!this.#options.done.has(position)) missing.add(Math.floor(position / size));
    return [...missing];
  }

  /** Adds jobs. Those that are in the queue already do not change. */
  async #fill(jobs: readonly { readonly name: string; readonly data: object }[]): Promise<void> {
    await this.#queue.addBulk(jobs.map(({ name, data }) => ({ name, data, opts: { jobId: name, removeOnComplete: true } })));
    const expiry = this.#redis.pipeline();
    for (const { name } of jobs) expiry.expireat(this.#key(name), this.#expiresAt());
    answersOf(await expiry.exec());
  }

  async #readOn(): Promise<void> {
    for (;;) {
      const batches = await this.#ask(() => this.#some());
      for (const batch of batches) {
        this.#visits.add(batch.visits);
        this.#options.onBatch(batch);
      }
      if (batches.length < READ_AT_ONCE) return;
    }
  }

  async #some(): Promise<readonly SharedBatch[]> {
    const asked = this.#redis
      .multi()
      .get(this.#key('storm'))
      .exists(this.#key('stop'))
      .lrange(this.#key('results'), this.#read, this.#read + READ_AT_ONCE - 1)
      .llen(this.#key('results'));
    for (const key of QUEUE_KEYS) asked.expireat(this.#key(key), this.#expiresAt());
    const [header, stop, entries, length] = answersOf(await asked.exec()) as [string | null, number, string[], number];
    if (header !== this.#header?.text) {
      throw this.#foreign(
        `it was deleted, because the server was restarted or emptied, or because a storm is kept for only ${KEPT_DAYS} days; --resume begins it again with the results in --out`,
      );
    }
    if (length < this.#read) throw this.#foreign('its results were deleted; --resume sends those in --out again');
    this.#stop ||= stop > 0;
    const batches = entries.map((entry, at) => this.#entryIn(entry, this.#read + at));
    this.#read += entries.length;
    return batches;
  }

  #entryIn(text: string, nth: number): SharedBatch {
    let unpacked: unknown;
    try {
      unpacked = JSON.parse(inflateRawSync(Buffer.from(text, 'base64'), { maxOutputLength: ENTRY_BYTES_MAX }).toString());
    } catch {
      // `undefined` matches no schema.
    }
    const parsed = ENTRY.safeParse(unpacked);
    if (parsed.success && areOf(this.#options.plan, parsed.data.results)) return parsed.data;
    throw this.#foreign(`entry ${nth} of '${this.#key('results')}' is not a result of this storm`);
  }

  /** Rejects when this machine is interrupted or loses the connection. */
  async #wait(): Promise<void> {
    await delay(LOOK_EVERY_MS, undefined, { signal: AbortSignal.any([this.#options.signal, this.lost]) });
  }

  async #next(): Promise<Job | undefined> {
    const token = `${this.#tokens}:${this.#taken++}`;
    const job = (await this.#ask(() => this.#worker.getNextJob(token, { block: false }))) as Job | undefined;
    if (job !== undefined) this.#held.set(job, token);
    return job;
  }

  #positionsOf(job: Job): number[] {
    const { nth } = z
      .object({ nth: z.int().min(0) })
      .catch({ nth: BATCHES_MAX })
      .parse(job.data);
    const size = this.#header?.value.batch ?? 0;
    const last = Math.min(runsOf(this.#options.plan), (nth + 1) * size);
    return Array.from({ length: Math.max(0, last - nth * size) }, (_, at) => nth * size + at).filter(
      (position) => !this.#options.done.has(position),
    );
  }

  /** Gives the job back when the work was not finished, so that another machine can do it. */
  async #work<T>(job: Job, work: () => Promise<T | undefined>): Promise<T | undefined> {
    let result: T | undefined;
    try {
      result = await work();
    } finally {
      if (result === undefined) await this.#giveBack(job);
    }
    return result;
  }

  async #end(job: Job): Promise<void> {
    const token = this.#held.get(job) ?? '';
    await this.#ask(() => job.moveToCompleted('', token, false).catch(ignoreLostLease));
    this.#held.delete(job);
  }

  async #giveBack(job: Job): Promise<void> {
    const token = this.#held.get(job) ?? '';
    this.#held.delete(job);
    // Without a connection, the lease expires instead.
    if (!this.lost.aborted) await job.moveToWait(token).catch(() => {});
  }

  #tick(): void {
    // Reads results while all threads are busy. An error here occurs again in the next call that awaits it.
    this.sync().catch(() => {});
    // If a renewal fails, another machine takes the batch, and it runs twice.
    for (const [job, token] of this.#held) void job.extendLock(token, LEASE_MS).catch(() => {});
  }

  #isWhole(): boolean {
    return this.#options.done.size >= runsOf(this.#options.plan);
  }

  #key(name: string): string {
    return `${PREFIX}:${this.#options.name}:${name}`;
  }

  #expiresAt(): number {
    return this.#header?.value.expiresAt ?? 0;
  }

  /** After any failed command, this machine can no longer share the storm. */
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
    return new UsageError(
      `--queue: the Redis server at ${shown} failed: ${message}; when it works again, repeat the command, with --resume if it has --out`,
    );
  }

  #foreign(what: string): UsageError {
    const { address, name } = this.#options;
    return new UsageError(
      `--queue: the Redis server at ${address.shown} has no usable storm '${name}': ${what}; choose another name with --queue-name`,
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
