/**
 * Plays trials in an order that depends only on the order in which they are wanted, and so not on the number of workers. It plays them *warm*,
 * one after the other in one started service, while it can. When only *cold* ones are left, it ends that run and plays those in parallel.
 *
 * Only data is restored between warm trials. So each request is sent alone again afterwards, and if it then behaves differently than in a new
 * process, the app remembers it: its warm results are dropped, and all its trials are cold.
 */
import { setImmediate } from 'node:timers/promises';
import type { FaultDraw, Run } from '../../../../src/core/run.js';
import { canonical } from '../../../../src/core/trace.js';
import type { Habits } from '../../../../src/races/habits.js';
import { isRejected } from '../../../../src/races/judge/statuses.js';
import type { Outcome } from '../../../../src/races/observation.js';
import type { Plan } from '../../../../src/races/plan.js';
import { setupKeyOf, type WarmPlayed } from '../../../../src/races/scenario.js';
import type { Played } from '../../../../src/races/service/playing.js';
import type { Trial } from '../../../../src/races/trial.js';
import { playerOf } from '../../../../src/races/trials/lookup.js';
import { Repeating } from './repeating.js';
import { isReusable, type Runs } from './runs.js';
import type { WarmRun } from './warm-channel.js';

/** Stands for every request among those that need a new start. */
export const EVERY_REQUEST = '*';
const KEEPS_STATE = 'the service behaves differently once it has run for a while, as with state in memory';
/** How long a warm run lasts in simulated time. Tokens of the setup often expire after 15 minutes, and some after 5. */
const AGE_MS_MAX = { usual: 840_000, short: 200_000 };
/** Serial results that are kept. Those that were used last stay. */
const KNOWN_MAX = 600;
const TOO_MANY_REQUESTS = 429;

export interface Wanted {
  readonly plan: Plan;
  /** Runs with another number have other times and random values. */
  readonly nth: number;
  readonly faults?: readonly FaultDraw[] | undefined;
  readonly isCold?: boolean | undefined;
}

export interface Answer extends Played {
  /** Undefined for a warm trial, which has always come to its end. */
  readonly run?: Run;
  readonly mistake?: string | undefined;
}

/** What a request does alone in a new process. */
export interface Reference {
  readonly plan: Plan;
  isMetBy(outcome: Outcome): boolean;
}

interface Waiting extends Wanted {
  resolve(answer: Answer): void;
  reject(error: unknown): void;
}

interface Session {
  readonly run: WarmRun;
  readonly habits: Habits;
  /** The requests since the last check. */
  readonly unchecked: Set<string>;
}

const requestsIn = ({ before, sent }: Trial): readonly string[] => [...before, ...sent.map(({ name }) => name)];

/** Whether a limit or a set in memory may have turned the requests away. It may have reset before the next check. */
function isTurnedAway(trial: Trial, { observation }: Played): boolean {
  const { results = [] } = observation ?? {};
  if (trial.before.length > 0 || isReusable(trial)) return false;
  return results.some(({ status }) => status === TOO_MANY_REQUESTS) || results.every(isRejected);
}

export class Lane {
  readonly runs: Runs;
  /** The requests whose trials are cold, each with the reason. */
  readonly cold = new Map<string, string>();
  /** By request. That of `EVERY_REQUEST` is the state without any. */
  readonly references = new Map<string, Reference>();
  /** The requests that have missed a reference of few runs, perhaps by a value that seldom varies. The study then makes more. */
  readonly doubted = new Set<string>();
  readonly #known = new Map<string, Answer>();
  readonly #repeating = new Repeating();
  #waiting: Waiting[] = [];
  #session: Session | undefined;
  #working: Promise<void> | undefined;
  #ageMsMax = AGE_MS_MAX.usual;
  #oldestMs = 0;
  /** Whether warm results were dropped during the current work. */
  #hasDropped = false;

  constructor(runs: Runs) {
    this.runs = runs;
  }

  play(wanted: Wanted): Promise<Answer> {
    const answer = new Promise<Answer>((resolve, reject) => this.#waiting.push({ ...wanted, resolve, reject }));
    this.#working ??= this.#work();
    return answer;
  }

  /** Undefined if it would take a run. */
  known(wanted: Wanted): Answer | undefined {
    return this.#known.get(this.#keyOf(wanted));
  }

  isWarm({ plan: { trial }, isCold = false }: Wanted): boolean {
    if (isCold || playerOf(trial).needsOwnStart?.(trial) === true) return false;
    return ![EVERY_REQUEST, ...requestsIn(trial)].some((name) => this.cold.has(name));
  }

  makeCold(name: string, why: string): void {
    if (this.cold.has(name)) return;
    this.cold.set(name, why);
    this.#dropWarmResults();
  }

  /** A request has behaved differently in a warm run. If that was old, a token may just have expired, so shorter runs are tried first. */
  distrust(name: string): void {
    if (this.#oldestMs <= AGE_MS_MAX.short) return this.makeCold(name, KEEPS_STATE);
    this.#ageMsMax = AGE_MS_MAX.short;
    this.#dropWarmResults();
  }

  /** Repeats the work until it rests on no request that the app remembers. Nothing else may use the lane meanwhile. */
  async checked<T>(work: () => Promise<T>): Promise<T> {
    for (;;) {
      this.#hasDropped = false;
      const result = await work();
      await this.#working;
      await this.#check();
      if (!this.#hasDropped) return result;
      await this.#endSession();
      this.#dropWarmResults();
      this.#oldestMs = 0;
    }
  }

  /** Frees its thread. The next warm trial starts the service again. */
  async rest(): Promise<void> {
    await this.#working;
    await this.#endSession();
  }

  /** Takes over what another lane knows. */
  learnFrom(other: Lane): this {
    for (const [name, why] of other.cold) this.makeCold(name, why);
    for (const [name, reference] of other.references) this.references.set(name, reference);
    for (const [key, answer] of other.#known) if (!this.#known.has(key)) this.#keep(key, answer);
    this.#repeating.learnFrom(other.#repeating);
    this.#ageMsMax = Math.min(this.#ageMsMax, other.#ageMsMax);
    return this;
  }

  #doubt(name: string): void {
    if (this.doubted.has(name)) return this.distrust(name);
    this.doubted.add(name);
    this.#dropWarmResults();
  }

  #dropWarmResults(): void {
    this.#hasDropped = true;
    for (const [key, { run }] of this.#known) if (run === undefined) this.#known.delete(key);
  }

  #keep(key: string, answer: Answer): void {
    this.#known.delete(key);
    this.#known.set(key, answer);
    const [oldest = key] = this.#known.keys();
    if (this.#known.size > KNOWN_MAX) this.#known.delete(oldest);
  }

  #keyOf(wanted: Wanted): string {
    return canonical([wanted.plan, wanted.nth, this.isWarm(wanted)]);
  }

  async #work(): Promise<void> {
    try {
      // Each answer may lead to further wishes, which must all be there before the next choice.
      for (await setImmediate(); this.#waiting.length > 0; await setImmediate()) await this.#next();
    } catch (error) {
      for (const waiting of this.#waiting.splice(0)) waiting.reject(error);
    }
    this.#working = undefined;
  }

  async #next(): Promise<void> {
    const known = this.#waiting.filter((one) => isReusable(one.plan.trial) && this.known(one) !== undefined);
    for (const one of known) this.#answer(one, this.known(one) as Answer);
    if (known.length > 0) return;

    const warm = this.#waiting.find((one) => this.isWarm(one));
    if (warm !== undefined) return this.#playWarm(warm);
    await this.#check();
    await this.#endSession();
    const cold = [...this.#waiting];
    const answers = await Promise.all(cold.map(({ plan, nth, faults }) => this.runs.cold(plan, nth, faults)));
    for (const [at, one] of cold.entries()) this.#answer(one, answers[at] as Answer);
  }

  #answer(waiting: Waiting, answer: Answer): void {
    this.#waiting = this.#waiting.filter((one) => one !== waiting);
    if (isReusable(waiting.plan.trial)) this.#keep(this.#keyOf(waiting), answer);
    waiting.resolve(answer);
  }

  async #playWarm(waiting: Waiting): Promise<void> {
    const { plan } = waiting;
    const session = await this.#sessionFor(plan.habits);
    if (session === undefined || !this.isWarm(waiting)) return;
    const names = requestsIn(plan.trial);
    for (const name of names) session.unchecked.add(name);

    const played = await this.#playIn(session, plan);
    if (played?.obstacle !== undefined)
      for (const name of names.length === 0 ? [EVERY_REQUEST] : names) this.makeCold(name, played.obstacle);
    const canGoOn = played !== undefined && played.obstacle === undefined;
    // A message that was not sent may be one that only a new process sends, as to fill a cache.
    if (canGoOn && !played.hasMissed && !isTurnedAway(plan.trial, played)) this.#answer(waiting, played);
    else this.#waiting = this.#waiting.map((one) => (one === waiting ? { ...one, isCold: true } : one));

    if (!canGoOn || played.isStuck) return this.#endSession();
    if (this.#ageMsMax === AGE_MS_MAX.usual) this.#oldestMs = Math.max(this.#oldestMs, played.ageMs);
    if (played.ageMs < this.#ageMsMax) return;
    await this.#check();
    await this.#endSession();
  }

  #playIn({ run }: Session, plan: Plan): Promise<WarmPlayed | undefined> {
    return this.#repeating.untilUndisturbed(plan, () => this.runs.warm(run, plan));
  }

  /** A run that has made the whole setup serves every plan. Undefined if no trial can be warm. */
  async #sessionFor(habits: Habits): Promise<Session | undefined> {
    const own = this.#session?.habits;
    if (own !== undefined && setupKeyOf(own) === setupKeyOf(habits) && (habits.usesSnapshot || !own.usesSnapshot)) return this.#session;
    await this.#check();
    await this.#endSession();
    const run = this.runs.startWarm(habits);
    const started = await run.result();
    this.#session = { run, habits, unchecked: new Set() };
    const obstacle = started === undefined ? 'the service did not start for warm trials' : started.obstacle;
    if (obstacle === undefined) return this.#session;
    this.makeCold(EVERY_REQUEST, obstacle);
    return undefined;
  }

  async #check(): Promise<void> {
    const session = this.#session;
    if (session === undefined || session.unchecked.size === 0 || this.cold.has(EVERY_REQUEST)) return;
    const names = [...session.unchecked].filter((name) => !this.cold.has(name));
    const isSpoiled = names.length < session.unchecked.size;
    session.unchecked.clear();
    // The work is repeated anyway.
    if (isSpoiled) return;
    for (const name of [...names, EVERY_REQUEST]) {
      const reference = this.references.get(name);
      if (reference === undefined || (name === EVERY_REQUEST && this.#hasDropped)) continue;
      const { observation } = (await this.#playIn(session, reference.plan)) ?? {};
      if (observation === undefined || !reference.isMetBy(observation)) this.#doubt(name);
    }
  }

  async #endSession(): Promise<void> {
    const session = this.#session;
    this.#session = undefined;
    await session?.run.end();
  }
}
