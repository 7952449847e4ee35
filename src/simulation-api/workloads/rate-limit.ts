/** A rate limit. Each operation is a series of requests, so that a few operations reach the limit, and concurrent ones share their key. */
import { checkRate, type RateTerms, WINDOW_KINDS } from '../../checkers/timed/rate-windows.js';
import { certainMs } from '../../checkers/timed/timed-history.js';
import { UsageError } from '../../core/usage-error.js';
import { checkNumber } from '../settings.js';
import { acknowledged, type Caller, checked, type Guarantee } from './guarantee.js';
import { failingNode, trialUpdate } from './trial-updates.js';
import type { WorkloadOptions } from './workload-types.js';

/** Every key takes more requests than the limit, one by one. */
const LIMIT_MAX = 100;
/** New keys keep coming, since the first requests of a key race to create its counter. */
const OPERATIONS_PER_KEY_MIN = 8;
const KEYS_MAX = 5;
/** A limiter that weighs the previous window needs two to forget a key, and up to two more to admit more than its limit. */
const WINDOWS_TO_RECOVER = 4;

const termsOf = ({ limit = 0, windowMs = 0, window = 'fixed' }: WorkloadOptions): RateTerms => ({ limit, windowMs, window });

export const rateLimit: Guarantee<'rate-limit', boolean> = {
  statement: 'every key is admitted again',
  functions: { take: 'take' },
  kinds: ['take'],
  model: 'counter',
  options: ['limit', 'windowMs', 'window'],
  checkOptions(owner, options) {
    const { limit, windowMs, window } = options;
    if (limit === undefined || windowMs === undefined)
      throw new UsageError(`${owner}: a rate limit needs the options limit and windowMs, as in { limit: 5, windowMs: 1_000 }`);
    checkNumber(owner, 'limit', limit, `an integer from 1 to ${LIMIT_MAX}`, (n) => Number.isInteger(n) && n >= 1 && n <= LIMIT_MAX);
    checkNumber(owner, 'windowMs', windowMs, 'at least 1', (ms) => ms >= 1);
    if (!WINDOW_KINDS.includes(termsOf(options).window))
      throw new UsageError(`${owner}: window must be one of ${WINDOW_KINDS.join(', ')}, not ${JSON.stringify(window)}`);
  },
  expiryMs: (options) => WINDOWS_TO_RECOVER * termsOf(options).windowMs,
  start(system, { options, next, now, history }) {
    const terms = termsOf(options);
    const operationsPerKey = Math.max(OPERATIONS_PER_KEY_MIN, (options.operations ?? 0) / KEYS_MAX);
    let operations = 0;
    /** Keys that must still admit requests. More than the limit prove that a window has ended, which a counter without an expiry never does. */
    const owed = new Map<string, { requests: number; retryMs: number }>();
    let hasHealed = false;
    const take = (key: string, caller: Caller) =>
      caller.call('take', key, async (client) =>
        checked('take', await system.take(key, client), 'true or false', (result) => typeof result === 'boolean'),
      );
    async function collect(caller: Caller): Promise<void> {
      for (const [key, debt] of owed) {
        while (debt.requests > 0 && now() >= debt.retryMs) {
          const isAdmitted = await take(key, caller);
          if (isAdmitted === undefined) return;
          // Some limiters count rejected requests too, so polling could keep a key blocked.
          if (isAdmitted) debt.requests--;
          else debt.retryMs = now() + terms.windowMs;
        }
        if (debt.requests === 0) owed.delete(key);
      }
    }
    return {
      async perform({ size }, caller) {
        const key = `key-${Math.floor(operations++ / operationsPerKey)}`;
        if (!hasHealed) owed.set(key, { requests: terms.limit + 1, retryMs: 0 });
        for (let left = 1 + (size % (2 * terms.limit + 1)); left > 0; left--) if ((await take(key, caller)) !== true) return;
      },
      probe: collect,
      read: trialUpdate(options, (caller) => take(`new-key-${next()}`, caller)),
      pending(views) {
        hasHealed = true;
        const node = failingNode(options, views);
        if (node !== undefined) return `${node} rejects the first request for a new key`;
        const [key] = owed.keys();
        return key === undefined ? undefined : `the key "${key}" stays blocked after its window`;
      },
      judge: () => checkRate(history(), terms),
      whyUndecided() {
        const recorded = history();
        if (certainMs(terms.windowMs, recorded) === 0)
          return { reason: 'clocks were wrong by more than a window', remedy: "Raise 'windowMs'." };
        return acknowledged(recorded.invocations, 'take').some(({ answer }) => answer?.value === false)
          ? undefined
          : { reason: 'no request was rejected', remedy: "Lower 'limit', or raise 'windowMs'." };
      },
    };
  },
};
