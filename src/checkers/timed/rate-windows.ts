/** A rate limit. The value of `take` is a key, and it returns whether the request is admitted. One without a response may have been rejected. */
import type { Invocation } from '../histories/history.js';
import { byValue, hasSucceeded } from '../weak/weak-checker.js';
import { type Breach, certainMs, type TimedHistory, timeOf } from './timed-history.js';

export const WINDOW_KINDS = ['fixed', 'from-first-request', 'sliding'] as const;

export interface RateTerms {
  readonly limit: number;
  readonly windowMs: number;
  readonly window: (typeof WINDOW_KINDS)[number];
}

/** @param requests of one key, in the order of their calls */
function checkKey(history: TimedHistory, requests: readonly Invocation[], { limit, windowMs, window }: RateTerms): Breach | undefined {
  const lengthMs = certainMs(windowMs, history);
  const admitted = requests
    .filter(hasSucceeded)
    .filter(({ answer }) => answer.value === true)
    .sort((a, b) => a.answerAt - b.answerAt);
  for (const [at, first] of requests.entries()) {
    // A fixed window may end right after the first request, so a period touches one window more.
    const extra = window === 'sliding' || (window === 'from-first-request' && at === 0) ? 0 : 1;
    const since = admitted.filter(({ callAt }) => callAt >= first.callAt);
    for (const [before, last] of since.entries()) {
      const periodMs = timeOf(last.answer) - timeOf(first.call);
      const allowed = limit * (Math.floor(periodMs / lengthMs) + 1 + extra);
      if (before < allowed) continue;
      const invocations = since.slice(0, before + 1);
      const nodes = [...new Set(invocations.map((one) => history.nodeOf(one)))].join(', ');
      const key = JSON.stringify(first.call.value);
      const text = `${before + 1} requests for ${key} were admitted within ${Math.ceil(periodMs)} ms, and the limit allows ${allowed}; they went to ${nodes}`;
      return {
        rule: 'no window admits more than the limit',
        finding: { kind: 'out-of-bounds', value: first.call.value, text, invocations },
      };
    }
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
