/** How much time something had to settle after the latest healing. Checkers of eventual properties need it, and the ends of processes. */
import type { Micros } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { PROCESS_ENDS } from './processes.js';

export const TIME_SINCE_HEAL_TYPES = [...PROCESS_ENDS, 'phase'] as const satisfies readonly EventBody['type'][];

export class TimeSinceHeal {
  #healedAt: Micros | undefined;
  #endedAt: Micros | undefined;

  observe(event: TraceEvent): void {
    const body = bodyOf(event);
    if (body.type !== 'phase') return;
    if (body.phase === 'chaos') this.#healedAt = undefined;
    if (body.phase === 'heal') this.#healedAt = event.at;
    if (body.phase === 'end') this.#endedAt = event.at;
  }

  /** Whether the run has reached its end phase. */
  get ended(): boolean {
    return this.#endedAt !== undefined;
  }

  /** Time from healing, or from `sinceMicros` if that is later, to the end of the run. 0 before the end phase. */
  untilEnd(sinceMicros: Micros): Micros {
    return this.#endedAt === undefined ? 0 : this.#endedAt - Math.max(this.#healedAt ?? 0, sinceMicros);
  }

  /** Time from healing, or from `sinceMicros` if that is later, to `nowMicros`. 0 before healing. */
  until(nowMicros: Micros, sinceMicros: Micros): Micros {
    return this.#healedAt === undefined ? 0 : nowMicros - Math.max(this.#healedAt, sinceMicros);
  }
}
