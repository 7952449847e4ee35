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
/** Indexes of the shared numbers. */
const EVENTS = 0;
const SIM_MICROS = 1;
const NODE_LENGTH = 2;
const HAS_BEGUN = 3;
const ADVANCES = 4;
const RUNS = 5;
const NUMBERS = 6;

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
    if (events !== 0 && events === this.#numbers[EVENTS]) this.#numbers[ADVANCES] = this.#at(ADVANCES) + 1;
    this.#numbers[EVENTS] = events;
    this.#numbers[SIM_MICROS] = simMicros;
    if (node === this.#lastNode) return;
    this.#lastNode = node;
    const length = Math.min(node.length, NODE_UNITS_MAX);
    for (let i = 0; i < length; i++) this.#node[i] = node.charCodeAt(i);
    this.#numbers[NODE_LENGTH] = length;
    this.#numbers[HAS_BEGUN] = 1;
  }

  /** Called by the worker of a pool before each run of an order; `nth` counts from 0. */
  begin(nth: number): void {
    this.write(0, 0, '');
    this.#numbers[RUNS] = nth + 1;
  }

  /** The current run of the order, or -1 before the first call of `begin`. */
  get nth(): number {
    return this.#at(RUNS) - 1;
  }

  /** Whether any run has begun, such as the one that prepares a simulation. */
  get hasBegun(): boolean {
    return this.#at(HAS_BEGUN) === 1;
  }

  /** How often work has advanced within an event, such as the search of a checker. */
  get advances(): number {
    return this.#at(ADVANCES);
  }

  /** One of these changes whenever the thread makes progress. */
  steps(): readonly number[] {
    return [this.#at(RUNS), this.#at(EVENTS), this.#at(ADVANCES)];
  }

  read(): Position {
    const node = String.fromCharCode(...this.#node.subarray(0, this.#at(NODE_LENGTH)));
    return { events: this.#at(EVENTS), simMicros: this.#at(SIM_MICROS), node };
  }

  #at(index: number): number {
    return this.#numbers[index] ?? 0;
  }
}

/** Where this thread reports the run with which a simulation is prepared, since that may hang like any other. The main thread has none. */
export const preparation: {
  progress?: Progress;
  /** Where a run has hung that this thread repeats, so that it need not wait as long again. */
  hungAt?: Position | undefined;
} = {};
