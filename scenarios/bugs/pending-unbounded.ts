/** The limit of pending calls is compared with a count that is updated only when a call ends, so any number of concurrent calls pass. */
import type { Admission } from '../../src/kelpie/calls/intake.js';
import type { ActorKey } from '../../src/kelpie/values/ids.js';
import { kelpieBug } from './bug.js';

class LateAdmission implements Admission {
  readonly #max: number;
  readonly #pending = new Map<ActorKey, number>();
  /** The counts that are compared with the limit. */
  readonly #known = new Map<ActorKey, number>();

  constructor(max: number) {
    this.#max = max;
  }

  enter(actor: ActorKey): number | undefined {
    if ((this.#known.get(actor) ?? 0) >= this.#max) return undefined;
    const pending = (this.#pending.get(actor) ?? 0) + 1;
    this.#pending.set(actor, pending);
    return pending;
  }

  leave(actor: ActorKey): void {
    const pending = (this.#pending.get(actor) ?? 0) - 1;
    this.#pending.set(actor, pending);
    this.#known.set(actor, pending);
  }
}

export const pendingUnbounded = kelpieBug({
  id: 'pending-unbounded',
  summary: 'Concurrent calls exceed the limit of pending calls',
  violates: 'bounded-queues',
  scenarios: ['backpressure'],
  parts: () => ({ admission: (config) => new LateAdmission(config.pendingPerActor) }),
});
