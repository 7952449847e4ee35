/**
 * Frees the programs of dead processes. Pending events, connections and faults may refer to a dead `Process` for the rest of the run, so it
 * drops its references to the program instead. Its events stay in the queue, because removing them would change the choices of the schedule.
 */
import type { EventQueue } from './event-queue.js';
import type { Process } from './process.js';

/** One pass over the queue visits at most this many events for each process that it frees, so that a crowd of short processes stays cheap. */
const EVENTS_PER_PROCESS_MAX = 200;
const NOTHING = (): void => {};

export class EndedProcesses {
  readonly #queue: EventQueue;
  readonly #ended: Process[] = [];

  constructor(queue: EventQueue) {
    this.#queue = queue;
  }

  add(process: Process): void {
    this.#ended.push(process);
  }

  /** Call it at the start of an event. A process that has died still runs until the end of its last event. */
  free(): void {
    if (this.#ended.length === 0 || this.#queue.length > this.#ended.length * EVENTS_PER_PROCESS_MAX) return;
    for (const process of this.#ended.splice(0)) forgetProgram(process);
    for (const event of this.#queue.events()) if (event.owner?.alive === false && event.callback !== undefined) event.callback = NOTHING;
  }
}

function forgetProgram(process: Process): void {
  process.ambient = process.running = process.presence = process.native = process.uncaught = process.beforeClockRead = undefined;
  // Whether it has one tells a Node program from a function.
  process.idle &&= NOTHING;
  process.parked.length = process.stopHandlers.length = process.endings.length = 0;
  process.loop?.dropEvents();
}
