/** An interrupted request must be done or not done, and after its retry done once or twice. */
import { canExpire, factsIn, neverExpires, sourcesOf } from '../../facts.js';
import { Comparer } from '../../judge/comparer.js';
import { Judge } from '../../judge/judge.js';
import { isAccepted, isConflict, statusOf } from '../../judge/statuses.js';
import type { Observation, Outcome, Result } from '../../observation.js';
import { isCall, isKept, isRead } from '../../sources.js';
import { inTurn, type Serial } from '../../trial.js';
import type { Objection, Problem } from '../experiment.js';
import type { Baselines } from '../trial-kind.js';
import type { Interrupted } from './play.js';

/** An outbox or a job table may record in these that work was interrupted. */
const ATTEMPT_FIELDS = ['attempts', 'attempt_count', 'attemptCount', 'retries', 'retry_count', 'retryCount', 'last_error', 'lastError'];

export const INTERRUPTION_PROBLEMS = {
  halfDone: { level: 'error', says: 'left a state that is neither done nor not done', label: 'interrupted' },
  lostAfterResponse: { level: 'error', says: 'was acknowledged, and its work was lost', label: 'interrupted' },
  repairedByRetry: { level: 'warning', says: 'stays half done until it is retried', label: 'interrupted' },
  retry: { level: 'error', says: 'was retried, and is then done neither once nor twice', label: 'retried' },
  retryBlocked: { level: 'error', says: 'then blocked its own retry', label: 'retried' },
  retryFails: { level: 'warning', says: 'is done, but its retry got an error status that no serial order gets', label: 'retried' },
  lostTtl: { level: 'warning', says: 'left a Redis key without its TTL, even after a retry', label: 'retried' },
} as const satisfies Record<string, Problem>;

const PROBLEMS = INTERRUPTION_PROBLEMS;

export function neverOnceAndTwice({ kind, before, sent, recoveryMs, worker }: Interrupted): Baselines {
  const usual = [[], sent, [...sent, ...sent]].map(
    (some): Serial => ({ ...inTurn(some, before), ...(recoveryMs !== undefined && { recoveryMs }) }),
  );
  // A restart may lose memory without any fault of the request.
  const withRestarts = (serial: Serial): readonly Serial[] =>
    (serial.sent.length === 0 ? [0] : [0, 1]).map((restartAfter) => ({ ...serial, restartAfter, ...(worker !== undefined && { worker }) }));
  return { usual, others: [inTurn(sent, before), ...(kind === 'kill' ? usual.flatMap(withRestarts) : [])] };
}

class Assessment {
  readonly #judge: Judge;
  readonly #first: Outcome;
  readonly #retry: Outcome;
  readonly #once: readonly Result[];
  readonly #twice: readonly Result[];

  constructor(judge: Judge, first: Outcome, retry: Outcome) {
    this.#judge = judge;
    this.#first = first;
    this.#retry = retry;
    this.#once = first.results;
    this.#twice = [...first.results, ...first.results];
  }

  objection(): Objection | undefined {
    const first = this.#first;
    // No service can make a call and a commit atomic. The retry shows whether it copes.
    const looksNeverSent = this.#isAfter(first, [], isCall);
    const looksDoneOnce = this.#isAfter(first, this.#once, isCall);
    const isAcknowledged = first.results.some(isAccepted);
    if (looksNeverSent && !looksDoneOnce && isAcknowledged) return this.#toFirst(PROBLEMS.lostAfterResponse);
    if (this.#isRetryBlocked()) return this.#toRetry(PROBLEMS.retryBlocked);
    if (looksNeverSent || looksDoneOnce) return this.#ofRetry();

    const isRepaired = this.#isAfter(this.#retry, this.#once, this.#cachedBetween());
    return this.#toFirst(isRepaired && !isAcknowledged ? PROBLEMS.repairedByRetry : PROBLEMS.halfDone);
  }

  #ofRetry(): Objection | undefined {
    const isDone = [this.#once, this.#twice].some((done) => this.#isAfter(this.#retry, done, this.#cachedBetween()));
    if (!isDone) return this.#toRetry(PROBLEMS.retry);
    return this.#hasUsualStatus() ? this.#lostTtl() : this.#toRetry(PROBLEMS.retryFails);
  }

  #hasUsualStatus(): boolean {
    const serials = [this.#once, this.#twice].flatMap((done) => this.#judge.outcomesOf(done));
    const usual = serials.map(({ results }) => statusOf(results.at(-1)));
    return this.#retry.results.every((result) => isAccepted(result) || usual.includes(statusOf(result)));
  }

  #isRetryBlocked(): boolean {
    const retry = this.#retry;
    if (!retry.results.some((result) => result.status === 0 || isConflict(result))) return false;
    const serials = [[], this.#once].flatMap((done) => this.#judge.outcomesOf(done));
    const lasting = sourcesOf(serials.flatMap(({ state }) => state));
    const locks = sourcesOf(retry.state.filter(canExpire)).filter((source) => !lasting.includes(source));
    const isLock = (source: string): boolean => locks.includes(source);
    // A conflict may also be the usual response to work that is done already.
    return this.#isAfter(retry, this.#once, isLock) ? !this.#hasUsualStatus() : this.#isAfter(retry, [], isLock);
  }

  /** Reading the state before the retry fills caches, which serial runs do not. Such reads stay as they were although the stores change. */
  #cachedBetween(): (source: string) => boolean {
    const changed = this.#judge.comparer.differing(this.#first.state, this.#retry.state);
    return (source) => changed.some(isKept) && isRead(source) && !changed.includes(source);
  }

  /** A rate limit may count an interrupted request, but its counter must still expire. */
  #lostTtl(): Objection | undefined {
    const judge = this.#judge;
    const serial = judge.outcomesOf(this.#once).flatMap(({ state }) => state);
    const alwaysExpires = (source: string): boolean => {
      const facts = factsIn(serial, source);
      return facts.length > 0 && !facts.some(neverExpires);
    };
    const lasting = sourcesOf(judge.comparer.compared(this.#retry.state).filter(neverExpires));
    const sources = lasting.filter((source) => judge.comparer.rules.journals.includes(source) && alwaysExpires(source));
    if (sources.length === 0) return undefined;
    return { problem: PROBLEMS.lostTtl, outcome: this.#retry, expected: judge.baselinesOf(this.#once), sources };
  }

  #isAfter({ state }: Outcome, done: readonly Result[], isLeftOut: (source: string) => boolean): boolean {
    return this.#judge.leaves(done, state, { hasAttempts: true, isLeftOut });
  }

  #toFirst(problem: Problem): Objection {
    return { problem, outcome: this.#first, expected: [[], this.#once].flatMap((done) => this.#judge.baselinesOf(done)) };
  }

  #toRetry(problem: Problem): Objection {
    return { problem, outcome: this.#retry, expected: [this.#once, this.#twice].flatMap((done) => this.#judge.baselinesOf(done)) };
  }
}

export function assessInterruption(_trial: Interrupted, { retry, ...first }: Observation, judge: Judge): Objection | undefined {
  if (retry === undefined) throw new Error('the trial has no retry');
  const { rules } = judge.comparer;
  const ignored = [...rules.ignored, ...ATTEMPT_FIELDS.map((field) => `*.${field}`)];
  return new Assessment(new Judge(new Comparer({ ...rules, ignored }), judge.baselines), first, retry).objection();
}
