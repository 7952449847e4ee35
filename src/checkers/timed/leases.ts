/**
 * A lock or semaphore: the model `mutex` with holders, leases and permits. The value of `acquire`, `renew` and `release` is the holder.
 * `acquire` returns false, true or a fencing token, and `renew` whether the holder has had the lock all the time.
 */
import { countComparisons } from '../../core/search-progress.js';
import type { Invocation } from '../histories/history.js';
import { type Json, valueText } from '../linearizability/value-text.js';
import { byValue, callsOf, hasFailed, hasSucceeded, type Succeeded } from '../weak/weak-checker.js';
import { type Breach, certainMs, type TimedHistory, timeOf } from './timed-history.js';

export interface LockTerms {
  readonly permits: number;
  /** Infinity if only a release ends it. */
  readonly leaseMs: number;
}

/** The time in which a holder may count on the lock. It is empty if the lease has ended before the response came. */
export interface Tenure {
  readonly holder: Json;
  readonly grant: Succeeded;
  /** The grant or the last renewal. */
  readonly confirmation: Succeeded;
  readonly fromMs: number;
  readonly untilMs: number;
  /** The position of its first release. */
  readonly releasedAt: number;
}

const isGranted = (invocation: Invocation): invocation is Succeeded => hasSucceeded(invocation) && invocation.answer.value !== false;

/** @param later what the holder has called since, up to and including its next grant, which ends this tenure as a release does */
function tenureOf(history: TimedHistory, { leaseMs }: LockTerms, grant: Succeeded, later: readonly Invocation[]): Tenure {
  const end = later.find((one) => one.call.f === 'release' || (one.call.f === 'acquire' && isGranted(one)));
  const confirmation = callsOf(later, 'renew').findLast(isGranted) ?? grant;
  const expiryMs = timeOf(confirmation.call) + certainMs(leaseMs, history);
  return {
    holder: grant.call.value,
    grant,
    confirmation,
    fromMs: timeOf(grant.answer),
    untilMs: Math.min(expiryMs, end === undefined ? Number.POSITIVE_INFINITY : timeOf(end.call)),
    releasedAt: end?.callAt ?? Number.POSITIVE_INFINITY,
  };
}

/** In the order of the grants. A lease may begin as early as its request is sent. */
export function tenuresOf(history: TimedHistory, terms: LockTerms): readonly Tenure[] {
  const tenures = [...byValue(history.invocations, ({ call }) => call.value).values()].flatMap((own) => {
    const grants = own.flatMap((grant, at) => (grant.call.f === 'acquire' && isGranted(grant) ? [{ grant, at }] : []));
    return grants.map(({ grant, at }, nth) => tenureOf(history, terms, grant, own.slice(at + 1, (grants[nth + 1]?.at ?? own.length) + 1)));
  });
  return tenures.sort((a, b) => a.grant.answerAt - b.grant.answerAt);
}

/** Positions decide between entries of the same time. */
function holdersAt(tenures: readonly Tenure[], position: number, ms: number): readonly Tenure[] {
  countComparisons(tenures.length);
  return tenures.filter(({ grant, untilMs, releasedAt }) => grant.answerAt <= position && position < releasedAt && ms <= untilMs);
}

/** Those that count on the lock during the whole request. The newcomer has had a permit in that time, even if its response came too late. */
const holdersDuring = (tenures: readonly Tenure[], { callAt, answer, answerAt }: Succeeded): readonly Tenure[] =>
  holdersAt(tenures, answerAt, timeOf(answer)).filter(({ grant }) => grant.answerAt < callAt);

/** The most holders that certainly had the lock together with this one, which is the last. */
function companyOf(tenures: readonly Tenure[], tenure: Tenure): readonly Tenure[] {
  const atGrant = holdersAt(tenures, tenure.grant.answerAt, tenure.fromMs);
  return atGrant.includes(tenure) ? atGrant : [...holdersDuring(tenures, tenure.grant), tenure];
}

const nameOf = (history: TimedHistory, { holder, grant }: Tenure): string => `holder ${valueText(holder)} at ${history.nodeOf(grant)}`;

function tooManyHolders(
  history: TimedHistory,
  tenures: readonly Tenure[],
  { permits, leaseMs }: LockTerms,
  leaseOption: string,
): Breach | undefined {
  for (const tenure of tenures) {
    const others = companyOf(tenures, tenure).slice(0, -1);
    if (others.length < permits) continue;
    const names = others.map((other) => nameOf(history, other)).join(', ');
    const hint = Number.isFinite(leaseMs) ? '' : `; if the lock can end without a release, set ${leaseOption}`;
    return {
      rule: 'the lock has no more holders than permits',
      finding: {
        kind: 'out-of-bounds',
        value: tenure.holder,
        text: `${nameOf(history, tenure)} got the lock while it was taken; ${names} could still count on it${hint}`,
        invocations: [...new Set<Invocation>(others.flatMap(({ grant, confirmation }) => [grant, confirmation])), tenure.grant],
      },
    };
  }
  return undefined;
}

/** Tokens protect data from a holder whose lease has ended, so no lease and no clock excuses them. */
function wrongToken(history: TimedHistory, tenures: readonly Tenure[]): Breach | undefined {
  const tokenOf = ({ grant }: Tenure): number => Number(grant.answer.value);
  const textOf = (tenure: Tenure): string => `${nameOf(history, tenure)} got the token ${tokenOf(tenure)}`;
  const fenced = tenures.filter(({ grant }) => typeof grant.answer.value === 'number');
  for (const [at, later] of fenced.entries()) {
    countComparisons(at);
    const earlier = fenced
      .slice(0, at)
      .findLast((one) => tokenOf(one) === tokenOf(later) || (one.grant.answerAt < later.grant.callAt && tokenOf(one) > tokenOf(later)));
    if (earlier === undefined) continue;
    return {
      rule: 'fencing tokens increase',
      finding: {
        kind: 'out-of-bounds',
        value: later.holder,
        text: `${textOf(later)} after ${textOf(earlier)}`,
        invocations: [earlier.grant, later.grant],
      },
    };
  }
  return undefined;
}

/** @param leaseOption how the user sets the length of a lease */
export function checkLeases(history: TimedHistory, terms: LockTerms, leaseOption = "'leaseMs'"): Breach | undefined {
  const tenures = tenuresOf(history, terms);
  return tooManyHolders(history, tenures, terms, leaseOption) ?? wrongToken(history, tenures);
}

/** The grant which proves that this holder has lost the lock: since its own grant, others have had all permits. */
export function successorOf(tenures: readonly Tenure[], holder: number, { permits }: LockTerms): Tenure | undefined {
  const own = tenures.find((tenure) => tenure.holder === holder);
  const others = tenures.filter((tenure) => tenure !== own);
  return own && others.find((other) => other.grant.callAt > own.grant.answerAt && companyOf(others, other).length >= permits);
}

/** Whether a holder has asked while others had all permits, and got a response. Without one, it may have got the lock as well. */
export function wasContended(history: TimedHistory, terms: LockTerms): boolean {
  const tenures = tenuresOf(history, terms);
  return callsOf(history.invocations, 'acquire').some((request) => {
    const others = holdersAt(tenures, request.callAt, timeOf(request.call)).filter(({ holder }) => holder !== request.call.value);
    return others.length >= terms.permits && (hasFailed(request) || hasSucceeded(request));
  });
}

/** Whether two processes have had the lock at once as one holder. */
export function sharesHolder(history: TimedHistory, terms: LockTerms): boolean {
  const tenures = tenuresOf(history, terms);
  return tenures.some(({ grant: { call, callAt } }) =>
    tenures.some(
      ({ grant, releasedAt, untilMs }) => releasedAt === callAt && untilMs === timeOf(call) && grant.call.process !== call.process,
    ),
  );
}
