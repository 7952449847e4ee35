/** The effects of a run without the events of the faults themselves, which shows whether a fault changed anything. */
import type { TraceEvent, TraceListener } from '../../src/core/trace.js';
import { RollingHash } from '../../src/core/trace.js';

/** Events that a fault itself causes when it strikes. They do not show what else it caused. */
const FAULT_EVENTS: ReadonlySet<string> = new Set(['fault', 'clock', 'kill', 'stop', 'pause', 'resume', 'boot', 'exit']);

/** Whether the program, its disks, its database or its services emitted the event. */
export const isEffect = ({ body }: TraceEvent): boolean => !FAULT_EVENTS.has(body.type);

/** Hashes the events of programs, disks, database and services, with their times. */
export class EffectsHash {
  readonly #hash = new RollingHash();

  readonly listener: TraceListener = (event: TraceEvent): void => {
    if (!isEffect(event)) return;
    const { at, node, body } = event;
    this.#hash.int(at);
    this.#hash.value(node);
    this.#hash.value(body);
  };

  /** 32 bits of the digest so far. */
  lane(): number {
    return this.#hash.lane();
  }

  digest(): string {
    return this.#hash.digest();
  }
}
