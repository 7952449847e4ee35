/** Keeps the presence of the running process in place. Events of the world in between cause no change, and the host never sees a presence. */
import type { Presence } from '../../core/environment.js';
import type { Process } from './process.js';

export class Presences {
  #inPlace: Presence | undefined;
  readonly #endings = new Set<() => void>();

  /** @param process the running one */
  add<T extends Presence>(process: Process, make: () => T): T {
    const presence = make();
    process.presence = presence;
    this.#inPlace = presence;
    this.#endings.add(presence.endRun);
    return presence;
  }

  /** Returns the function that takes that back. */
  atEnd(end: () => void): () => void {
    this.#endings.add(end);
    return () => void this.#endings.delete(end);
  }

  switchTo(next: Presence | undefined): void {
    const last = this.#inPlace;
    if (last === next) return;
    last?.leave();
    this.#inPlace = next;
    next?.enter();
  }

  endRun(): void {
    this.switchTo(undefined);
    for (const end of this.#endings) end();
  }
}
