/** Logs the unexpected errors of actors with their stacks. Callers get only the message, and may not show it to anybody. */
import type { Logger } from 'pino';
import type { Clock, Micros } from '../../core/ports.js';
import type { KelpieParts } from '../parts.js';
import { KelpieError } from '../values/errors.js';

const PERIOD_MICROS: Micros = 60_000_000;
/** In each period. An operation has one line for each place that throws. */
const LINES_MAX = 20;
/** A message may quote a whole argument. */
const TEXT_LENGTH_MAX = 4_000;

export function thrownLog({
  clock,
  tracer,
}: {
  readonly clock: Clock;
  readonly tracer: { readonly log: Logger };
}): KelpieParts['logThrown'] {
  const logged = new Set<string>();
  let periodEndMicros = 0;
  return (thrown, { key, namespace }, operation) => {
    if (clock.monotonicMicros() >= periodEndMicros) {
      periodEndMicros = clock.monotonicMicros() + PERIOD_MICROS;
      logged.clear();
    }
    if (logged.size >= LINES_MAX) return;
    const frames = thrown instanceof Error ? (String(thrown.stack).match(/^ +at .*/gm) ?? []) : [];
    const topic = `${namespace} ${operation} ${frames[0]}`;
    if (logged.has(topic)) return;
    logged.add(topic);
    // Not its other fields: the errors of HTTP clients carry the headers of their requests.
    const err = {
      name: thrown instanceof Error ? thrown.name : typeof thrown,
      message: KelpieError.from(thrown).message.slice(0, TEXT_LENGTH_MAX),
      stack: frames.join('\n').slice(0, TEXT_LENGTH_MAX),
    };
    tracer.log.error(
      { actor: key, operation, thrown: err },
      `${operation} of ${key} threw, so its changes were undone; to reject a call on purpose, throw a KelpieError`,
    );
  };
}
