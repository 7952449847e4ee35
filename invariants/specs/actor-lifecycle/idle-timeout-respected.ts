/**
 * An actor is deactivated for idleness only after its idle time without calls. The bound is in true time and allows for inaccurate clocks.
 */
import { actorOf, localKey } from '../../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface ActorState {
  /** Identifies the activation. */
  readonly token: number;
  /** Start of the activation, or end of its last call. */
  idleSinceMicros: number;
  running: string | undefined;
  /** Index of its latest event. */
  event: number;
}

/** Clocks run fast by at most this much, unless a fault beyond the budget has set more. */
const USUAL_DRIFT_PPM = 10_000;
const MILLION = 1_000_000;
/** Some timers fire early by up to this much. */
const TIMER_EARLY_MICROS_MAX = 1_000;

export const idleTimeoutRespected: CountingInvariant<EventBody> = {
  id: 'idle-timeout-respected',
  statement: 'An actor is deactivated for idleness only after its idle time without calls, and never while a call waits or runs.',
  kind: 'always',
  spec: 'KelpieActorLifecycle!IdleTimeoutRespected',
  eventTypes: ['activate.done', 'invoke.start', 'invoke.end', 'deactivate.start', 'clock'],
  start() {
    const actors = new Map<string, ActorState>();
    const fastestPpm = new Map<string | undefined, number>();
    const driftOf = (node: string | undefined): number => fastestPpm.get(node) ?? USUAL_DRIFT_PPM;
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'clock' && body.change === 'drift') fastestPpm.set(event.node, Math.max(driftOf(event.node), body.micros));
        const actor = actorOf(body);
        if (actor === undefined) return undefined;
        const key = localKey(event, actor);
        const state = actors.get(key);
        switch (body.type) {
          case 'activate.done':
            actors.set(key, { token: body.token, idleSinceMicros: event.at, running: undefined, event: event.index });
            return undefined;
          case 'invoke.start':
            if (state !== undefined) Object.assign(state, { running: body.request, event: event.index });
            return undefined;
          case 'invoke.end':
            // An invocation of an earlier activation may end late.
            if (state?.token === body.token) Object.assign(state, { running: undefined, idleSinceMicros: event.at, event: event.index });
            return undefined;
          case 'deactivate.start': {
            const { idleMicros = null } = body;
            if (body.reason !== 'idle' || idleMicros === null || state === undefined) return undefined;
            this.comparisons++;
            const { idleSinceMicros, running } = state;
            const least = idleMicros - Math.ceil((idleMicros * driftOf(event.node)) / MILLION) - TIMER_EARLY_MICROS_MAX;
            const expected = `${body.actor} is deactivated for idleness after ${idleMicros} us without calls`;
            if (running !== undefined || body.pending > 0) {
              return violationAt(
                event,
                expected,
                running === undefined ? `waiting calls: ${body.pending}` : `${running} is running`,
                undefined,
                [state.event],
              );
            }
            const passed = event.at - idleSinceMicros;
            return passed >= least
              ? undefined
              : violationAt(event, expected, `${passed} us have passed since the last call`, undefined, [state.event]);
          }
          default:
            return undefined;
        }
      },
    };
  },
};
