/** An interrupted request must be done or not done, and after its retry done once or twice. */
import { canExpire, type Excuse, type Fact, factsIn, neverExpires, sourcesOf } from '../../facts.js';
import { Comparer } from '../../judge/comparer.js';
import { Judge } from '../../judge/judge.js';
import { isWithin } from '../../judge/paths.js';
import { recordsOf } from '../../judge/rules.js';
import { isAccepted, isConflict, statusOf } from '../../judge/statuses.js';
import { type Observation, type Outcome, type Result, withoutSources } from '../../observation.js';
import { isCall, isKept, isRead } from '../../sources.js';
import { inTurn, type Serial } from '../../trial.js';
import type { Assessment, Objection, Problem } from '../planned-trial.js';
import type { Baselines } from '../trial-kind.js';
import type { Retried } from './play.js';
import { type RecordedFailure, recordedFailureOf } from './recorded-failure.js';

export const INTERRUPTION_PROBLEMS = {
  halfDone: { level: 'error', id: 'half-done', says: 'left a state that is neither done nor not done', label: 'interrupted' },
  lostAfterResponse: { level: 'error', id: 'lost-after-response', says: 'was acknowledged, and its work was lost', label: 'interrupted' },
  unstoredAfterCalls: {
    level: 'error',
    id: 'unstored-after-calls',
    says: 'was acknowledged and made its calls, but its data was not stored',
    label: 'interrupted',
  },
  leftToNextRequest: {
    level: 'error',
    id: 'left-to-next-request',
    says: 'was acknowledged, but its work waited for the next request',
    label: 'interrupted',
  },
  repairedByRetry: { level: 'warning', id: 'repaired-by-retry', says: 'stays half done until it is retried', label: 'interrupted' },
  unreadEntry: {
    level: 'warning',
    id: 'unread-entry',
    says: 'left one entry too many or too few, in data that no request reads',
    label: 'interrupted',
    isDeclarable: true,
  },
  lostToken: {
    level: 'warning',
    id: 'lost-token',
    says: 'had redeemed a token that works only once, and lost its replacement',
    label: 'retried',
  },
  recordedFailure: { level: 'warning', id: 'recorded-failure', says: 'left data that no serial order writes', label: 'interrupted' },
  leftByFailure: {
    level: 'warning',
    id: 'left-by-failure',
    says: 'was recorded as failed, but a part of its work stays',
    label: 'interrupted',
  },
  retry: { level: 'error', id: 'retry', says: 'was retried, and is then done neither once nor twice', label: 'retried' },
  retryBlocked: { level: 'error', id: 'retry-blocked', says: 'then blocked its own retry', label: 'retried' },
  retryFails: {
    level: 'warning',
    id: 'retry-fails',
    says: 'is done, but its retry got an error status that no serial order gets',
    label: 'retried',
  },
  lostTtl: { level: 'error', id: 'lost-ttl', says: 'left a key without its TTL, even after a retry', label: 'retried' },
} as const satisfies Record<string, Problem>;

const PROBLEMS = INTERRUPTION_PROBLEMS;

/** The response was a success, and the stores show nothing of it. */
export const OF_MISSING_WORK: readonly Problem[] = [PROBLEMS.lostAfterResponse, PROBLEMS.unstoredAfterCalls, PROBLEMS.leftToNextRequest];

export function neverOnceAndTwice({ kind, before, sent, recoveryMs, settlesMs, worker }: Retried): Baselines {
  const usual = [[], sent, [...sent, ...sent]].map(
    (some): Serial => ({ ...inTurn(some, before), ...(recoveryMs !== undefined && { recoveryMs }) }),
  );
  // A restart may lose memory without any fault of the request.
  const withRestarts = (serial: Serial): readonly Serial[] =>
    (serial.sent.length === 0 ? [0] : [0, 1]).map((restartAfter) => ({ ...serial, restartAfter, ...(worker !== undefined && { worker }) }));
  // The time passes before the retry too. Periodic jobs run again in it, and a token may expire.
  const waitingTwice = (serial: Serial): readonly Serial[] =>
    settlesMs === undefined || serial.sent.length === 0 ? [] : [0, 1].map((settlesAfter) => ({ ...serial, settlesAfter }));
  return { usual, others: [inTurn(sent, before), ...usual.flatMap(waitingTwice), ...(kind === 'kill' ? usual.flatMap(withRestarts) : [])] };
}

/** Compares the state after the interruption, and that after the retry, with the serial runs. */
class RetryCheck {
  readonly #excuses: Excuse[] = [];
  readonly #judge: Judge;
  readonly #isUnobserved: boolean;
  readonly #first: Observation;
  readonly #retry: Outcome;
  readonly #once: readonly Result[];
  readonly #twice: readonly Result[];

  constructor(judge: Judge, first: Observation, retry: Outcome, { isUnobserved }: Retried) {
    this.#isUnobserved = isUnobserved === true;
    this.#judge = judge;
    this.#first = first;
    this.#retry = retry;
    this.#once = first.results;
    this.#twice = [...first.results, ...first.results];
  }

  assess(): Assessment {
    return { objection: this.#objection(), excuses: this.#excuses };
  }

  #objection(): Objection | undefined {
    const first = this.#first;
    // No service can make a call and a commit atomic. The retry shows whether it copes.
    const isLeftOut = (source: string): boolean => isCall(source) || (this.#isUnobserved && isRead(source));
    const looksNeverSent = this.#isAfter(first, [], isLeftOut);
    const looksDoneOnce = this.#isAfter(first, this.#once, isLeftOut);
    const isAcknowledged = first.results.some(isAccepted);
    if (looksNeverSent && !looksDoneOnce && isAcknowledged) return this.#toFirst(this.#problemOfMissingWork());
    if (this.#isRetryBlocked()) return this.#toRetry(PROBLEMS.retryBlocked);
    if (looksNeverSent || looksDoneOnce) return this.#ofRetry();

    const failure = recordedFailureOf(first, this.#judge);
    if (failure !== undefined) return this.#ofFailure(failure);
    const isRepaired = this.#isAfter(this.#retry, this.#once);
    return this.#toFirst(isRepaired && !isAcknowledged ? PROBLEMS.repairedByRetry : PROBLEMS.halfDone);
  }

  /** Work is not called lost if the trial shows it done. */
  #problemOfMissingWork(): Problem {
    // These questions only choose the words, so their excuses do not count.
    const isAfter = ({ state }: Outcome, done: readonly Result[], isMeant: (source: string) => boolean): boolean =>
      this.#judge.findMatch(done, state, { hasAttempts: true, isLeftOut: (source) => !isMeant(source) }) !== undefined;
    if (isAfter(this.#retry, this.#twice, isKept) && !isAfter(this.#retry, this.#once, isKept)) return PROBLEMS.leftToNextRequest;
    const hasCalled = isAfter(this.#first, this.#once, isCall) && !isAfter(this.#first, [], isCall);
    return hasCalled ? PROBLEMS.unstoredAfterCalls : PROBLEMS.lostAfterResponse;
  }

  /** The retry may resume the failed work, do it again beside its record, or be told that it has failed. */
  #ofFailure({ path, left, remaining }: RecordedFailure): Objection | undefined {
    const { comparer } = this.#judge;
    const retry = this.#retry;
    this.#excuses.push({ what: path, why: 'it records that the interrupted work has failed' });
    const withoutReads = ({ state }: Outcome): readonly Fact[] => state.filter(([source]) => !isRead(source));
    // A GET may list the failed work.
    const beside = { ...retry, state: comparer.minus(withoutReads(retry), left) };
    const isRight = (isLeftOut: (source: string) => boolean): boolean =>
      [retry, beside].some((one) => this.#isAfter(one, this.#once, (source) => isRead(source) || isLeftOut(source)));
    const isUnchanged = comparer.differing(withoutReads(this.#first), withoutReads(retry)).length === 0;
    // A call that is repeated counts, unless the service has taken the first one back.
    const isUndecided = (source: string): boolean => (isCall(source) ? !remaining.some(isCall) : remaining.includes(source));
    if (!isUnchanged && !isRight(isUndecided)) return { ...this.#toRetry(PROBLEMS.retry), outcome: beside };
    return remaining.length === 0 ? undefined : { ...this.#toFirst(PROBLEMS.leftByFailure), sources: remaining };
  }

  #ofRetry(): Objection | undefined {
    const isDone = [this.#once, this.#twice].some((done) => this.#isAfter(this.#retry, done));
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

  /** A rate limit may count an interrupted request, but its counter must still expire. */
  #lostTtl(): Objection | undefined {
    const judge = this.#judge;
    const serial = judge.outcomesOf(this.#once).flatMap(({ state }) => state);
    const alwaysExpires = (source: string): boolean => {
      const facts = factsIn(serial, source);
      return facts.length > 0 && !facts.some(neverExpires);
    };
    const lasting = sourcesOf(judge.comparer.compared(this.#retry.state).filter(neverExpires));
    const sources = lasting.filter(
      (source) => recordsOf(judge.comparer.rules).some(({ path }) => isWithin(path, source)) && alwaysExpires(source),
    );
    if (sources.length === 0) return undefined;
    return { problem: PROBLEMS.lostTtl, outcome: this.#retry, expected: judge.baselinesOf(this.#once), sources };
  }

  #isAfter({ state }: Outcome, done: readonly Result[], isLeftOut: (source: string) => boolean = () => false): boolean {
    const leniency = { hasAttempts: true, isLeftOut };
    const interruption = { first: this.#first, state, done };
    const match = this.#judge.findMatch(done, state, leniency) ?? this.#judge.findMatch(done, state, { ...leniency, interruption });
    this.#excuses.push(...(match?.excuses ?? []));
    return match !== undefined;
  }

  #toFirst(problem: Problem): Objection {
    return { problem, outcome: this.#first, expected: [[], this.#once].flatMap((done) => this.#judge.baselinesOf(done)) };
  }

  #toRetry(problem: Problem): Objection {
    return { problem, outcome: this.#retry, expected: [this.#once, this.#twice].flatMap((done) => this.#judge.baselinesOf(done)) };
  }
}

/** An entry that only looks like a record may be data of the business, which only the team can know. */
function withoutDoubtfulRecords(judge: Judge, assess: (strict: Judge) => Assessment): Objection | undefined {
  const { rules } = judge.comparer;
  const records = rules.records?.filter(({ isDoubtful }) => isDoubtful !== true);
  if (records?.length === rules.records?.length) return undefined;
  const { objection } = assess(new Judge(new Comparer({ ...rules, records }), judge.baselines));
  return objection && { ...objection, problem: PROBLEMS.unreadEntry };
}

export function assessInterruption(trial: Retried, { retry, ...first }: Observation, judge: Judge): Assessment {
  if (retry === undefined) throw new Error('the trial has no retry');
  const assessBy = (one: Judge): Assessment => new RetryCheck(one, first, retry, trial).assess();
  const { objection, excuses } = assessBy(judge);
  if (objection === undefined) return { objection: excuses.length === 0 ? undefined : withoutDoubtfulRecords(judge, assessBy), excuses };
  const logins = judge.outcomesOf(first.results).flatMap((serial) => serial.logins ?? []);
  if (retry.spent?.some((source) => logins.includes(source)) === true)
    return { objection: { ...objection, problem: PROBLEMS.lostToken }, excuses };
  // A killed process records nothing, so only what came after the kill can be such a record.
  const base = trial.kind === 'kill' ? first.interrupted : (judge.outcomesOf([])[0]?.state ?? []);
  if (objection.problem.level !== 'error' || base === undefined) return { objection, excuses };

  // Serial runs never show this failure, so they cannot show where the service records it.
  const sources = judge.unwrittenIn(retry.state).filter((source) => factsIn(base, source).length === 0);
  const without = (outcome: Outcome): Outcome => withoutSources(outcome, sources);
  const rest = new RetryCheck(judge, without(first), without(retry), trial).assess();
  if (rest.objection?.problem.level === 'error') return { objection, excuses };
  return { objection: { ...objection, problem: PROBLEMS.recordedFailure, sources }, excuses: [...excuses, ...rest.excuses] };
}
