/** A storm on a shared queue. Each run counts once, so a batch that ran twice does no harm: a run has the same result on every machine. */
import { createHash } from 'node:crypto';
import type { Job } from 'bullmq';
import { z } from 'zod';
import { storedData } from '../../../reports/credentials.js';
import { VisitCounts, type Visits } from '../../tla/conformance/visits.js';
import type { Batch } from '../storm/batches.js';
import { areOf, type Plan, runsOf } from '../storm/plan.js';
import type { SeedResult } from '../storm/seed-result.js';
import { BATCH_SCHEMA } from '../storm/store.js';
import type { Code } from '../queue/code.js';
import { differenceOf, headerIn, headerOf } from './header.js';
import { type QueuePlace, RedisQueue, type Task, type Wording } from '../queue/redis-queue.js';
import type { SharedBatch, SharedStorm } from './shared-storm.js';
import { restored } from '../../../src/core/secrets/references.js';

/** Larger storms have larger batches, because each batch is a job in the queue. */
const BATCHES_MAX = 16_384;

const WORDING: Wording = {
  noun: 'storm',
  afterDeletion: '--resume begins it again with the results in --out',
  afterLostResults: '--resume sends those in --out again',
  afterFailure: 'repeat the command, with --resume if it has --out',
};

const ENTRY = BATCH_SCHEMA.extend({ machine: z.string() });

export interface RedisStormOptions extends QueuePlace {
  readonly plan: Plan;
  readonly code: Code;
  /** Positions in a batch, if this machine begins the storm. */
  readonly batch: number;
  /** Gets each entry of the log in order, including those of this machine. */
  readonly onBatch: (batch: SharedBatch) => void;
  /** Positions that have results; `onBatch` adds to them. */
  readonly done: ReadonlySet<number>;
}

const batchJob = (nth: number): Task => ({ name: `batch-${nth}`, data: { nth } });

export class RedisStorm implements SharedStorm {
  readonly machine: string;
  readonly lost: AbortSignal;
  readonly #options: RedisStormOptions;
  readonly #queue: RedisQueue;
  /** Visits that are in the log and need not be sent again. */
  readonly #visits = new VisitCounts();
  /** That of the machine that has begun the storm. */
  #batchSize = 1;

  private constructor(options: RedisStormOptions, queue: RedisQueue) {
    this.machine = queue.machine;
    this.lost = queue.lost;
    this.#options = options;
    this.#queue = queue;
  }

  /**
   * Joins the storm with this name, or begins it. Throws UsageError when the server cannot be reached, and when it has something else or
   * another storm under this name.
   */
  static async join(options: RedisStormOptions): Promise<RedisStorm> {
    const shared = new RedisStorm(options, await RedisQueue.connect(options, WORDING));
    try {
      await shared.#begin();
    } catch (error) {
      await shared.leave();
      throw error;
    }
    return shared;
  }

  get isStopped(): boolean {
    return this.#queue.isStopped;
  }

  async take(mayBegin: () => boolean): Promise<Batch | undefined> {
    for (;;) {
      await this.sync();
      if (this.#queue.isStopped || this.#isWhole() || !mayBegin()) return undefined;
      const job = await this.#queue.next();
      if (job === undefined) {
        await this.#queue.waitFor(() => this.#missing().map(batchJob));
        continue;
      }
      const positions = this.#positionsOf(job);
      if (positions.length > 0) return { positions, end: () => this.#queue.end(job), giveBack: () => this.#queue.giveBack(job) };
      await this.#queue.end(job);
    }
  }

  async put(results: readonly SeedResult[], visits: readonly Visits[]): Promise<void> {
    const entry: SharedBatch = { machine: this.machine, results: storedData(results), visits: this.#visits.add(visits) };
    if (results.length === 0 && entry.visits.length === 0) return;
    await this.#queue.append(entry);
  }

  sync(): Promise<void> {
    return this.#queue.sync();
  }

  stop(): Promise<void> {
    return this.#queue.stop();
  }

  async once<T>(name: string, schema: z.ZodType<T>, work: () => Promise<T | undefined>): Promise<T | undefined> {
    const task = `task-${name}`;
    const known = (): Promise<T | undefined> => this.#queue.read(name, schema);
    if ((await known()) === undefined) await this.#queue.enqueue([{ name: task, data: {} }]);
    while (!this.#options.signal.aborted) {
      const before = await known();
      if (before !== undefined) return before;
      const job = await this.#queue.next();
      if (job?.name === task) {
        // Another machine may have finished in the meantime.
        const result = (await known()) ?? (await this.#work(job, work));
        if (result === undefined) return undefined;
        await this.#queue.set(name, JSON.stringify(result));
        await this.#queue.end(job);
        return result;
      }
      if (job === undefined) await this.#queue.wait().catch(() => {});
      else await this.#queue.end(job);
    }
    return undefined;
  }

  claim(what: string): Promise<string> {
    return this.#queue.firstValue(`claim-${createHash('sha256').update(what).digest('hex')}`, this.machine);
  }

  leave(): Promise<void> {
    return this.#queue.leave();
  }

  async #begin(): Promise<void> {
    const { plan, code } = this.#options;
    const batch = Math.max(this.#options.batch, Math.ceil(runsOf(plan) / BATCHES_MAX));
    const header = await this.#queue.begin({
      create: (nowSeconds) => headerOf({ plan, batch, code, begunBy: this.machine, nowSeconds }),
      parse: headerIn,
      differenceOf: (stored) => differenceOf(stored, plan, code),
      accept: (data) => this.#accept(data),
    });
    this.#batchSize = header.batch;
    if ((await this.#queue.get('filled')) !== null) return;
    await this.#queue.enqueue(Array.from({ length: Math.ceil(runsOf(plan) / header.batch) }, (_, nth) => batchJob(nth)));
    await this.#queue.set('filled', this.machine);
  }

  #accept(data: unknown): boolean {
    const batch = restored(ENTRY.safeParse(data).data);
    if (batch === undefined || !areOf(this.#options.plan, batch.results)) return false;
    this.#visits.add(batch.visits);
    this.#options.onBatch(batch);
    return true;
  }

  /** Numbers of the batches without all their results. */
  #missing(): readonly number[] {
    const size = this.#batchSize;
    const runs = runsOf(this.#options.plan);
    const missing = new Set<number>();
    for (let position = 0; position < runs; position++) if (!this.#options.done.has(position)) missing.add(Math.floor(position / size));
    return [...missing];
  }

  #positionsOf(job: Job): number[] {
    const { nth } = z
      .object({ nth: z.int().min(0) })
      .catch({ nth: BATCHES_MAX })
      .parse(job.data);
    const size = this.#batchSize;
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
      if (result === undefined) await this.#queue.giveBack(job);
    }
    return result;
  }

  #isWhole(): boolean {
    return this.#options.done.size >= runsOf(this.#options.plan);
  }
}
