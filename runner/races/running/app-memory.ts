/**
 * Detects state in the memory of the app, such as a rate limit in a Map. Only stored data is restored between warm trials. So each request is sent
 * alone again afterwards. If it then behaves differently than in a new process, warm results are dropped, and all its trials are cold.
 */
import { fakeKeepsState, keepsState } from '../../../src/races/cold-reasons.js';
import { unique } from '../../../src/races/judge/paths.js';
import { isRejected } from '../../../src/races/judge/statuses.js';
import { type Outcome, withRetries } from '../../../src/races/observation.js';
import type { Plan } from '../../../src/races/plan.js';
import type { Played } from '../../../src/races/service/playing.js';
import type { Trial } from '../../../src/races/trial.js';
import { isReusable } from './runs.js';

/** Stands for every request among those that need a new start. */
export const EVERY_REQUEST = '*';
/** How long a warm run lasts in simulated time. Tokens of the setup often expire after 15 minutes, and some after 5. */
const AGE_MS_MAX = { usual: 840_000, short: 200_000 };
const TOO_MANY_REQUESTS = 429;

/** What a request does alone in a new process. */
export interface Reference {
  readonly plan: Plan;
  /** Why the service differs from a new one. Undefined if that has this outcome too. */
  differenceOf(outcome: Outcome): string | undefined;
}

/** Whether a limit or a set in memory may have turned the requests away. It may have reset before the next check. */
export function isTurnedAway(trial: Trial, { observation }: Played): boolean {
  // A disturbed request may fail by design. Its retry shows whether the app still serves it.
  const results = withRetries(observation);
  if (trial.before.length > 0 || isReusable(trial)) return false;
  return results.some(({ status }) => status === TOO_MANY_REQUESTS) || results.every(isRejected);
}

type Replied = Pick<Outcome, 'replies'>;

/** The app is not to blame if a fake has given it other responses than in each new service. */
export function reasonOf(difference: string, { replies = {} }: Replied, usual: readonly Replied[]): string {
  const usualOf = (host: string): readonly string[] => unique(usual.flatMap((one) => one.replies?.[host] ?? []));
  const changed = Object.entries(replies).flatMap(([host, own]) =>
    usualOf(host).length === 0 || usualOf(host).includes(own) ? [] : [host],
  );
  // A fake that generates ids responds differently in every run, and an app that calls it more often gets more responses.
  const linesOf = (text = ''): number => text.split('\n').length;
  const certain = changed.find((host) => usualOf(host).length === 1 && linesOf(usualOf(host)[0]) === linesOf(replies[host]));
  return certain !== undefined && usual.length > 1 ? fakeKeepsState(certain) : keepsState(difference, changed);
}

export class AppMemory {
  /** The requests whose trials are cold, each with the reason. */
  readonly cold = new Map<string, string>();
  /** By request. That of `EVERY_REQUEST` is the state without any. */
  readonly references = new Map<string, Reference>();
  /** The requests that have missed a reference of few runs, perhaps by a value that seldom varies. The study then makes more. */
  readonly doubted = new Set<string>();
  /** Whether a warm result may be wrong. The lane resets it. */
  isSuspected = false;
  /** The greatest age of a warm run of the usual length. The lane resets it. */
  oldestMs = 0;
  readonly #onSuspicion: () => void;
  #ageMsMax = AGE_MS_MAX.usual;

  constructor(onSuspicion: () => void) {
    this.#onSuspicion = onSuspicion;
  }

  makeCold(name: string, why: string): void {
    if (this.cold.has(name)) return;
    this.cold.set(name, why);
    this.#suspect();
  }

  /** A request has behaved differently in a warm run. If that was old, a token may just have expired, so shorter runs are tried first. */
  distrust(name: string, reason: string): void {
    if (this.oldestMs <= AGE_MS_MAX.short) return this.makeCold(name, reason);
    this.#ageMsMax = AGE_MS_MAX.short;
    this.#suspect();
  }

  /** Notes the age of the warm run, and returns whether it may go on. */
  allowsAge(ageMs: number): boolean {
    if (this.#ageMsMax === AGE_MS_MAX.usual) this.oldestMs = Math.max(this.oldestMs, ageMs);
    return ageMs < this.#ageMsMax;
  }

  /** Sends these requests alone to the service that has got them, and compares each with its reference. */
  async check(names: readonly string[], play: (plan: Plan) => Promise<Played | undefined>): Promise<void> {
    // With a cold request among them, the work is repeated anyway.
    if (names.length === 0 || [EVERY_REQUEST, ...names].some((name) => this.cold.has(name))) return;
    for (const name of [...names, EVERY_REQUEST]) {
      const reference = this.references.get(name);
      if (reference === undefined || (name === EVERY_REQUEST && this.isSuspected)) continue;
      const { observation } = (await play(reference.plan)) ?? {};
      const difference =
        observation === undefined ? keepsState('it fails once it has run for a while') : reference.differenceOf(observation);
      if (difference !== undefined) this.#doubt(name, difference);
    }
  }

  learnFrom(other: AppMemory): void {
    for (const [name, why] of other.cold) this.makeCold(name, why);
    for (const [name, reference] of other.references) this.references.set(name, reference);
    this.#ageMsMax = Math.min(this.#ageMsMax, other.#ageMsMax);
  }

  #doubt(name: string, difference: string): void {
    if (this.doubted.has(name)) return this.distrust(name, difference);
    this.doubted.add(name);
    this.#suspect();
  }

  #suspect(): void {
    this.isSuspected = true;
    this.#onSuspicion();
  }
}
