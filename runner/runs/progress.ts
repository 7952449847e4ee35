/**
 * The progress of a run, in memory that its worker shares with the watchdog. A run that hangs answers no message, so nothing else is known
 * about it.
 */
import type { Micros, NodeId } from '../../src/core/ports.js';

/** The event that began last. `events` is 0 while the run is being loaded. */
export interface Position {
  readonly events: number;
  readonly simMicros: Micros;
  /** Empty for the world. */
  readonly node: NodeId;
}

const NODE_UNITS_MAX = 64;
const NUMBERS = 5;

/** Both threads have one with the same buffer. The watchdog may read a half-written position, which does no harm because it reads again. */
export class Progress {
  readonly buffer: SharedArrayBuffer;
  readonly #numbers: Float64Array;
  readonly #node: Uint16Array;
  #lastNode: NodeId = '';

  constructor(buffer: SharedArrayBuffer = new SharedArrayBuffer(NUMBERS * Float64Array.BYTES_PER_ELEMENT + NODE_UNITS_MAX * 2)) {
    this.buffer = buffer;
    this.#numbers = new Float64Array(buffer, 0, NUMBERS);
    this.#node = new Uint16Array(buffer, NUMBERS * Float64Array.BYTES_PER_ELEMENT, NODE_UNITS_MAX);
  }

  /** Called before every event, so it allocates nothing. A repeated number means that work within that event has advanced. */
  write(events: number, simMicros: Micros, node: NodeId): void {
    if (events !== 0 && events === this.#numbers[0]) this.#numbers[4] = this.advances + 1;
    this.#numbers[0] = events;
    this.#numbers[1] = simMicros;
    if (node === this.#lastNode) return;
    this.#lastNode = node;
    const length = Math.min(node.length, NODE_UNITS_MAX);
    for (let i = 0; i < length; i++) this.#node[i] = node.charCodeAt(i);
    this.#numbers[2] = length;
    this.#numbers[3] = 1;
  }

  /** Whether any run has begun, such as the one that prepares a simulation. */
  get hasBegun(): boolean {
    return this.#numbers[3] === 1;
  }

  /** How often work has advanced within an event, such as the search of a checker. */
  get advances(): number {
    return this.#numbers[4] ?? 0;
  }

  read(): Position {
    const [events = 0, simMicros = 0, length = 0] = this.#numbers;
    return { events, simMicros, node: String.fromCharCode(...this.#node.subarray(0, length)) };
  }
}

/** Where this thread reports the run with which a simulation is prepared, since that may hang like any other. The main thread has none. */
export const preparation: {
  progress?: Progress;
  /** Where a run has hung that this thread repeats, so that it need not wait as long again. */
  hungAt?: Position | undefined;
} = {};
