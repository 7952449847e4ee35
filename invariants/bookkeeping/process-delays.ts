/** When the timers of a process fire on time. Lost messages, a slow database and the pause of another process do not make them late. */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { Micros, NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';

export const DELAY_TYPES = ['fault', 'pause', 'resume', 'boot'] as const satisfies readonly EventBody['type'][];

/** Faults that delay processes without a pause, and for how long what they have delayed may still be late after their end. */
const AFTERMATH_MICROS: ReadonlyMap<string, Micros> = new Map([
  ['clock/timer-late', 5_000_000],
  ['resource/cpu-starvation', 1_000_000],
  ['schedule/event-loop-stall', 1_000_000],
  ['schedule/yield-storm', 1_000_000],
]);

export class ProcessDelays {
  /** Labels of such faults that have not ended. */
  readonly #active = new Set<string>();
  #lateUntil: Micros = Number.NEGATIVE_INFINITY;
  /** The end of the latest pause of each node. */
  readonly #pausedUntil = new Map<NodeId, Micros>();

  observe(event: TraceEvent): undefined {
    const body = bodyOf(event);
    if (body.type === 'pause') this.#pausedUntil.set(event.node, Number.POSITIVE_INFINITY);
    if (body.type === 'resume') this.#pausedUntil.set(event.node, event.at);
    if (body.type === 'boot') this.#pausedUntil.delete(event.node);
    if (body.type !== 'fault') return;
    const aftermathMicros = AFTERMATH_MICROS.get(body.fault);
    if (aftermathMicros === undefined) return;
    if (body.action === 'begins') this.#active.add(body.label);
    if (body.action === 'heals') this.#active.delete(body.label);
    this.#lateUntil = Math.max(this.#lateUntil, event.at + aftermathMicros);
  }

  /** The event, if nothing has delayed its process since. */
  punctualSince(event: TraceEvent | undefined): TraceEvent | undefined {
    if (event === undefined || this.#active.size > 0) return undefined;
    return event.at > Math.max(this.#lateUntil, this.#pausedUntil.get(event.node) ?? Number.NEGATIVE_INFINITY) ? event : undefined;
  }
}
