/** The effects of a run without the events of the faults themselves, which shows whether a fault changed anything. */
import type { TraceEvent, TraceListener } from '../../src/core/trace.js';
import { RollingHash } from '../../src/core/trace.js';

/** Events that a fault itself causes when it strikes. They do not show what else it caused. */
const FAULT_EVENTS: ReadonlySet<string> = new Set(['fault', 'clock', 'kill', 'stop', 'pause', 'resume', 'boot']);

/** Hashes the events of programs, disks, database and services, with their times. */
export class EffectsHash {
  readonly #hash = new RollingHash();

  /** Hosts that were told to stop. Any other exit is the program's own choice. */
  readonly #stopping = new Set<TraceEvent['node']>();

  readonly listener: TraceListener = (event: TraceEvent): void => void this.add(event);

  /** Returns whether the event is an effect: whether the program, its disks, its database or its services caused it. */
  add({ at, node, body }: TraceEvent): boolean {
    if (body.type === 'stop') this.#stopping.add(node);
    else if (body.type === 'boot') this.#stopping.delete(node);
    if (FAULT_EVENTS.has(body.type) || (body.type === 'exit' && this.#stopping.has(node))) return false;
    this.#hash.int(at);
    this.#hash.value(node);
    this.#hash.value(body);
    return true;
  }

  /** 32 bits of the digest so far. */
  lane(): number {
    return this.#hash.lane();
  }

  digest(): string {
    return this.#hash.digest();
  }
}

/** For each effect of a run, in order, 32 bits of the digest of all effects so far. So two runs are compared without a trace. */
export class EffectsTrail {
  readonly #hash = new EffectsHash();
  readonly #digests: number[] = [];
  readonly #follows: Int32Array | undefined;

  /** @param follows the trail of another run. This one ends at its first difference. */
  constructor(follows: Int32Array | undefined) {
    this.#follows = follows;
  }

  readonly endsAt = (event: TraceEvent): boolean => {
    if (!this.#hash.add(event)) return false;
    const length = this.#digests.push(this.#hash.lane());
    return this.#follows !== undefined && this.#follows[length - 1] !== this.#digests.at(-1);
  };

  digests(): Int32Array {
    return Int32Array.from(this.#digests);
  }
}
