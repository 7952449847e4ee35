/** The beginning of a run, in which only messages take time. It is the whole run for seeds that draw no faults and no buggify points. */
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { Micros } from '../../src/core/ports.js';
import type { Checker } from '../../src/core/invariant.js';

export const DISTURBANCES = [
  'fault',
  'choice',
  'kill',
  'pause',
  'lease.expire-local',
  'lease.lost',
] as const satisfies readonly EventBody['type'][];

const IS_DISTURBANCE: ReadonlySet<string> = new Set(DISTURBANCES);
/** With slower messages, transactions run out of time and are tried again. */
const MESSAGE_MICROS_MAX: Micros = 200_000;

/** A checker that sees the events up to the first disturbance, and none where the time of a message has no useful bound. */
export function whileUndisturbed(messageMicros: Micros | undefined, start: (messageMicros: Micros) => Checker): Checker {
  let checker = messageMicros === undefined || messageMicros > MESSAGE_MICROS_MAX ? undefined : start(messageMicros);
  return {
    observe(event) {
      if (checker !== undefined && IS_DISTURBANCE.has(event.body.type)) checker = undefined;
      return checker?.observe(event);
    },
  };
}
