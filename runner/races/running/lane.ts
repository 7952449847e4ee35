/**
 * Makes runs in an order that depends only on the order in which they are requested, and so not on the number of workers. It plays them *warm*,
 * one after the other in one started service, while it can. When only *cold* ones are left, it ends that service and starts one for each, in parallel.
 */
import { setImmediate } from 'node:timers/promises';
import { canonical } from '../../../src/core/trace.js';
import { playerOf } from '../../../src/races/trials/lookup.js';
import { AppMemory, EVERY_REQUEST, isTurnedAway } from './app-memory.js';
import { type PlannedRun, requestsIn, type RunResult } from './planned-run.js';
import { isReusable, type Runs } from './runs.js';
import { SerialCache } from './serial-cache.js';
import { WarmService } from './warm-service.js';

interface Waiting extends PlannedRun {
  resolve(result: RunResult): void;
  reject(error: unknown): void;
}

export class Lane {
  readonly runs: Runs;
  readonly memory = new AppMemory(() => this.#cache.dropWarmResults());
  readonly #cache = new SerialCache();
  readonly #service: WarmService;
  #waiting: Waiting[] = [];
  #working: Promise<void> | undefined;

  constructor(runs: Runs) {
    this.runs = runs;
    this.#service = new WarmService(runs);
  }

  play(planned: PlannedRun): Promise<RunResult> {
    const result = new Promise<RunResult>((resolve, reject) => this.#waiting.push({ ...planned, resolve, reject }));
    this.#working ??= this.#work();
    return result;
  }

  /** Undefined if it would take a run. */
  known(planned: PlannedRun): RunResult | undefined {
    return this.#cache.get(this.#keyOf(planned));
  }

  isWarm({ plan: { trial }, isCold = false }: PlannedRun): boolean {
    if (isCold || trial.settlesMs !== undefined || playerOf(trial).needsOwnStart?.(trial) === true) return false;
    return ![EVERY_REQUEST, ...requestsIn(trial)].some((name) => this.memory.cold.has(name));
  }

  /** Repeats the work until it rests on no request that the app remembers. Nothing else may use the lane meanwhile. */
  async checked<T>(work: () => Promise<T>): Promise<T> {
    for (;;) {
      this.memory.isSuspected = false;
      const result = await work();
      await this.#working;
      await this.#checkMemory();
      if (!this.memory.isSuspected) return result;
      await this.#service.end();
      this.#cache.dropWarmResults();
      this.memory.oldestMs = 0;
    }
  }

  /** Frees its thread. The next warm trial starts the service again. */
  async rest(): Promise<void> {
    await this.#working;
    await this.#service.end();
  }

  /** Takes over what another lane knows. */
  learnFrom(other: Lane): this {
    this.memory.learnFrom(other.memory);
    this.#cache.learnFrom(other.#cache);
    this.#service.repeating.learnFrom(other.#service.repeating);
    return this;
  }

  #keyOf(planned: PlannedRun): string {
    return canonical([planned.plan, planned.nth, this.isWarm(planned)]);
  }

  async #work(): Promise<void> {
    try {
      // Each result may lead to further runs, which must all be waiting before the next choice.
      for (await setImmediate(); this.#waiting.length > 0; await setImmediate()) await this.#next();
    } catch (error) {
      for (const waiting of this.#waiting.splice(0)) waiting.reject(error);
    }
    this.#working = undefined;
  }

  async #next(): Promise<void> {
    const known = this.#waiting.filter((one) => one.faults === undefined && this.known(one) !== undefined);
    for (const one of known) this.#resolve(one, this.known(one) as RunResult);
    if (known.length > 0) return;

    const warm = this.#waiting.find((one) => this.isWarm(one));
    if (warm !== undefined) return this.#playWarm(warm);
    await this.#checkAndEnd();
    const cold = [...this.#waiting];
    const results = await Promise.all(cold.map(({ plan, nth, faults }) => this.runs.cold(plan, nth, faults)));
    for (const [at, one] of cold.entries()) this.#resolve(one, results[at] as RunResult);
  }

  #resolve(waiting: Waiting, result: RunResult): void {
    this.#waiting = this.#waiting.filter((one) => one !== waiting);
    if (isReusable(waiting.plan.trial) || waiting.isKept === true) this.#cache.keep(this.#keyOf(waiting), result);
    waiting.resolve(result);
  }

  async #playWarm(waiting: Waiting): Promise<void> {
    const { plan } = waiting;
    if (!this.#service.serves(plan.habits)) {
      await this.#checkAndEnd();
      const obstacle = await this.#service.start(plan.habits);
      if (obstacle !== undefined) this.memory.makeCold(EVERY_REQUEST, obstacle);
    }
    if (!this.isWarm(waiting)) return;
    const names = requestsIn(plan.trial);
    for (const name of names) this.#service.unchecked.add(name);

    const played = await this.#service.play(plan);
    if (played?.obstacle !== undefined)
      for (const name of names.length === 0 ? [EVERY_REQUEST] : names) this.memory.makeCold(name, played.obstacle);
    const canGoOn = played !== undefined && played.obstacle === undefined;
    // A message that was not sent may be one that only a new process sends, as to fill a cache.
    if (canGoOn && !played.hasMissed && !isTurnedAway(plan.trial, played)) this.#resolve(waiting, played);
    else this.#waiting = this.#waiting.map((one) => (one === waiting ? { ...one, isCold: true } : one));

    if (!canGoOn || played.isStuck) await this.#service.end();
    else if (!this.memory.allowsAge(played.ageMs)) await this.#checkAndEnd();
  }

  async #checkMemory(): Promise<void> {
    const names = [...this.#service.unchecked];
    this.#service.unchecked.clear();
    await this.memory.check(names, (plan) => this.#service.play(plan));
  }

  async #checkAndEnd(): Promise<void> {
    await this.#checkMemory();
    await this.#service.end();
  }
}
