/** The beginning of a run, in which only messages take time. It is the whole run for seeds that draw no faults and no buggify points. */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { Micros } from '../../src/core/ports.js';
import type { Checker } from '../../src/core/invariant.js';
import { JoinedChecker } from './joined-checker.js';

export const DISTURBANCES = [
  'fault',
  'choice',
  'kill',
  'pause',
  'lease.expire-local',
  'lease.lost',
] as const satisfies readonly EventBody['type'][];

const IS_DISTURBANCE: ReadonlySet<string> = new Set(DISTURBANCES);
/** Faults and buggify points that touch no message, transaction or monotonic clock of the runtime. */
const HARMLESS_FAULT =
  /^(?:clock\/(?:skew|jump-|strobe|freeze|slew|leap-)|schedule\/(?:reverse|starve|burst)|service\/|cluster\/(?:agent-busy|agent-not-found|loop-panic))/;
const HARMLESS_POINT = /^(?:kv\/short-page|wal\/)/;
/** With slower messages, transactions run out of time and are tried again. */
export const MESSAGE_MICROS_MAX: Micros = 200_000;

export function disturbs(body: EventBody): boolean {
  if (body.type === 'fault') return !HARMLESS_FAULT.test(body.fault);
  return body.type === 'choice' ? !HARMLESS_POINT.test(body.site) : IS_DISTURBANCE.has(body.type);
}

/** A checker that sees the events up to the first disturbance, and none where the time of a message has no useful bound. */
export function whileUndisturbed(messageMicros: Micros | undefined, start: (messageMicros: Micros) => Checker): Checker {
  let checker = messageMicros === undefined || messageMicros > MESSAGE_MICROS_MAX ? undefined : start(messageMicros);
  return new JoinedChecker(checker === undefined ? [] : [checker], (event) => {
    if (checker !== undefined && disturbs(bodyOf(event))) checker = undefined;
    return checker?.observe(event);
  });
}
