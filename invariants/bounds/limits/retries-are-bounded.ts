/** Retries without a pause or a limit multiply the load of a cluster just when it is in trouble, although every answer stays right. */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { type CountingInvariant, violationAt } from '../../../src/core/invariant.js';
import { limits, RETRY_PAUSE } from '../../../src/kelpie/tuning.js';

/** Attempts of a client while its pauses are still growing. */
const QUICK_ATTEMPTS = Math.ceil(Math.log2(RETRY_PAUSE.max / RETRY_PAUSE.min)) + 1;
/** Half of a pause is random, and a clock may be fast. */
const PAUSE_MICROS_MIN: Micros = 0.4 * RETRY_PAUSE.max;
const TRIES_MAX = limits.CONFLICT_TRIES_MAX;

export const retriesAreBounded: CountingInvariant<EventBody> = {
  id: 'retries-are-bounded',
  statement: 'A client repeats a call with growing pauses, and a node runs the code of a call only a few times after conflicts.',
  kind: 'always',
  eventTypes: ['client.attempt', 'invoke.start'],
  start() {
    const firstAttempts = new Map<string, TraceEvent>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'invoke.start' && body.tries > 1) this.comparisons++;
        if (body.type === 'invoke.start' && body.tries > TRIES_MAX) {
          return violationAt(event, `${body.actor} runs a call at most ${TRIES_MAX} times`, `it begins run ${body.tries}`);
        }
        if (body.type !== 'client.attempt') return undefined;
        const first = firstAttempts.getOrInsertComputed(body.request, () => event);
        const micros = event.at - first.at;
        const allowed = QUICK_ATTEMPTS + Math.floor(micros / PAUSE_MICROS_MIN);
        if (body.attempt > 1) this.comparisons++;
        if (body.attempt <= allowed) return undefined;
        const expected = `${event.node} sends a call at most ${allowed} times in ${micros} us`;
        return violationAt(event, expected, `it makes attempt ${body.attempt}`, undefined, [first.index]);
      },
    };
  },
};
