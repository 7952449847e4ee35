/**
 * Either everything that an invocation wrote is stored, or nothing. So every value that is read must belong to a content that complete
 * commits may have left. Any other value was written by a part of a commit, or by no commit.
 */
import { CONTENT_TYPES, StoreContents } from '../../shared/store-contents.js';
import type { EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

const shown = (value: number | null): string => (value === null ? 'nothing stored' : `checksum ${value}`);

export const transactionAtomicity: CountingInvariant<EventBody> = {
  id: 'transaction-atomicity',
  statement: 'The state and the keys of an actor change together: either everything that an invocation wrote is stored, or nothing.',
  kind: 'always',
  spec: 'KelpieActorState!TransactionAtomicity',
  eventTypes: CONTENT_TYPES,
  start() {
    const store = new StoreContents();
    return {
      comparisons: 0,
      observe(event) {
        const reading = store.observe(event);
        if (reading === undefined) return undefined;
        const { actor, what, seen, valueOf } = reading;
        this.comparisons++;
        if (store.narrow(actor, (content) => valueOf(content) === seen)) return undefined;
        const expected = [...new Set(store.contents(actor)?.map((content) => shown(valueOf(content))))].join(' or ');
        return violationAt(
          event,
          `${what} reads as its last complete commit left it: ${expected}`,
          `it reads as ${shown(seen)}`,
          undefined,
          [store.latestCommit(actor, reading.key)],
        );
      },
      finish: () => (store.incomplete ? 'unknown' : undefined),
    };
  },
};
