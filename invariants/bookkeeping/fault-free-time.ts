/** Periods without faults: before the first fault of a run, and after healing. A scenario may also kill a process itself. */
import type { Micros } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';

export const FAULT_FREE_TYPES = ['phase', 'fault', 'kill'] as const satisfies readonly EventBody['type'][];

export class FaultFreeTime {
  #hadFault = false;
  #healedAt: Micros | undefined;

  observe(event: TraceEvent): void {
    const body = bodyOf(event);
    if (body.type === 'fault' || body.type === 'kill') this.#hadFault = true;
    else if (body.type === 'phase' && body.phase === 'heal') this.#healedAt = event.at;
  }

  /** Whether any fault has started so far. */
  get hadFault(): boolean {
    return this.#hadFault;
  }

  /** When the fault-free time of something that began at `beganMicros` started. Undefined during the faults. */
  startFor(beganMicros: Micros): Micros | undefined {
    if (!this.#hadFault) return beganMicros;
    return this.#healedAt === undefined ? undefined : Math.max(beganMicros, this.#healedAt);
  }
}
