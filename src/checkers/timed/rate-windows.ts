/** A rate limit. The value of `take` is a key, and it returns whether the request is admitted. One without a response may have been rejected. */
import { countComparisons } from '../../core/search-progress.js';
import type { HistoryEvent, Invocation } from '../histories/history.js';
import { byValue, hasSucceeded, type Succeeded } from '../weak/weak-checker.js';
import { type Breach, certainMs, type TimedHistory, timeOf } from './timed-history.js';

export const WINDOW_KINDS = ['fixed', 'from-first-request', 'sliding'] as const;

export interface RateTerms {
  readonly limit: number;
  readonly windowMs: number;
  readonly window: (typeof WINDOW_KINDS)[number];
}

type Requests = readonly [Invocation, ...Invocation[]];

/** A margin for the rounding of floating point, in requests. */
const ROUNDING = 0.5;

/** For each admitted request, the most by which it or a later one is ahead of the number that is `due` at the time of its response. */
function leadsOf(admitted: readonly Succeeded[], due: (event: HistoryEvent) => number): readonly number[] {
  const leads = admitted.map(({ answer }, place) => place - due(answer));
  for (let place = leads.length - 2; place >= 0; place--) leads[place] = Math.max(...leads.slice(place, place + 2));
  return leads;
}

function breachOf(history: TimedHistory, first: Invocation, since: readonly Succeeded[], periodMs: number, allowed: number): Breach {
  const nodes = [...new Set(since.map((one) => history.nodeOf(one)))].join(', ');
  const key = JSON.stringify(first.call.value);
  const text = `${since.length} requests for ${key} were admitted within ${Math.ceil(periodMs)} ms, and the limit allows ${allowed}; they went to ${nodes}`;
  return {
    rule: 'no window admits more than the limit',
    finding: { kind: 'out-of-bounds', value: first.call.value, text, invocations: since },
  };
}

/**
 * Tries each period from a call to a later response. A period allows more than the steady rate of `limit` in each window, so those of one
 * call are only tried while a response that is ahead of this rate is still to come.
 * @param requests of one key, in the order of their calls
 */
function checkKey(history: TimedHistory, requests: Requests, { limit, windowMs, window }: RateTerms): Breach | undefined {
  const lengthMs = certainMs(windowMs, history);
  const admitted = requests
    .filter(hasSucceeded)
    .filter(({ answer }) => answer.value === true)
    .sort((a, b) => a.answerAt - b.answerAt);
  const due = (event: HistoryEvent): number => (limit * (timeOf(event) - timeOf(requests[0].call))) / lengthMs;
  const leads = leadsOf(admitted, due);
  let answered = 0;
  for (const [at, first] of requests.entries()) {
    // A fixed window may end right after the first request, so a period touches one window more.
    const extra = window === 'sliding' || (window === 'from-first-request' && at === 0) ? 0 : 1;
    while ((admitted[answered]?.answerAt ?? Number.POSITIVE_INFINITY) < first.callAt) answered++;
    const leadMin = limit * extra - due(first.call) - ROUNDING;
    const since: Succeeded[] = [];
    for (let place = answered; ; place++) {
      const last = admitted[place];
      const leftOut = place - since.length;
      if (last === undefined || (leads[place] ?? 0) - leftOut < leadMin) break;
      if (last.callAt < first.callAt) continue;
      const periodMs = timeOf(last.answer) - timeOf(first.call);
      const allowed = limit * (Math.floor(periodMs / lengthMs) + 1 + extra);
      const before = since.push(last) - 1;
      if (before >= allowed) return breachOf(history, first, since, periodMs, allowed);
    }
    countComparisons(since.length);
  }
  return undefined;
}

export function checkRate(history: TimedHistory, terms: RateTerms): Breach | undefined {
  if (certainMs(terms.windowMs, history) === 0) return undefined;
  for (const requests of byValue(history.invocations, ({ call }) => call.value).values()) {
    const breach = checkKey(history, requests, terms);
    if (breach !== undefined) return breach;
  }
  return undefined;
}
