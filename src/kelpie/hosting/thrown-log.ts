/** Logs the unexpected errors of actors with their stacks. Callers get only the message, and may not show it to anybody. */
import type { Logger } from 'pino';
import type { Clock, Micros } from '../../core/ports.js';
import { loggedError } from '../../real/logged-error.js';
import type { NodeHooks } from '../runtime.js';

const PERIOD_MICROS: Micros = 60_000_000;
/** In each period. An operation has one line for each place that throws. */
const LINES_MAX = 20;

export function thrownLog({
  clock,
  tracer,
}: {
  readonly clock: Clock;
  readonly tracer: { readonly log: Logger };
}): NonNullable<NodeHooks['logThrown']> {
  const logged = new Set<string>();
  let periodEndMicros = 0;
  return (thrown, { key, namespace }, operation) => {
    if (clock.monotonicMicros() >= periodEndMicros) {
      periodEndMicros = clock.monotonicMicros() + PERIOD_MICROS;
      logged.clear();
    }
    if (logged.size >= LINES_MAX) return;
    const err = loggedError(thrown);
    const topic = `${namespace} ${operation} ${err.stack.split('\n')[0]}`;
    if (logged.has(topic)) return;
    logged.add(topic);
    tracer.log.error(
      { actor: key, operation, thrown: err },
      `${operation} of ${key} threw, so its changes were undone; to reject a call on purpose, throw a KelpieError`,
    );
  };
}
