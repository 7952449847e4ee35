/** The writes of commits that were declared lost. A later read that only such a write explains shows that the commit took effect after all. */
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf } from '../../src/kelpie/events/kelpie-events.js';
import { type Buffer, StoreContents } from './store-contents.js';

export interface LostCommit {
  readonly commit: string;
  readonly writes: Buffer['writes'];
  /** Index of the event that declared it lost. */
  readonly event: number;
}

export class LostWrites {
  readonly #store = new StoreContents();
  /** The latest commit of each actor. */
  readonly #sent = new Map<string, Omit<LostCommit, 'event'>>();
  readonly #lost = new Map<string, LostCommit>();

  /** Takes the events of `CONTENT_TYPES`. Returns the lost commit whose write this event has read. */
  observe(event: TraceEvent): LostCommit | undefined {
    const body = bodyOf(event);
    if (body.type === 'commit.start') {
      this.#sent.set(body.actor, { commit: body.commit, writes: this.#store.buffer(body.actor, body.token).writes });
    } else if (body.type === 'commit.resolved' && !body.applied) {
      const sent = this.#sent.get(body.actor);
      if (sent?.commit === body.commit) this.#lost.set(body.actor, { ...sent, event: event.index });
    }
    const read = this.#store.observe(event);
    if (read === undefined || this.#store.narrow(read.actor, (content) => read.valueOf(content) === read.seen)) return undefined;
    const lost = this.#lost.get(read.actor);
    return read.key !== null && lost?.writes.get(read.key) === read.seen ? lost : undefined;
  }
}
