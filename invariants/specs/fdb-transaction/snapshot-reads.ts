/** All reads of one invocation use the same snapshot: reading a key again returns the same value, and lists agree with reads. */
import { inRange } from '../../shared/key-range.js';
import { TRANSACTION_TYPES, TransactionTracker } from '../../shared/transactions.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

const shown = (value: number | null): string => (value === null ? 'nothing' : `checksum ${value}`);

export const snapshotReads: CountingInvariant<EventBody> = {
  id: 'snapshot-reads',
  statement: 'All reads of an invocation show the store at one moment: reading a key again, or listing it, gives the same result.',
  kind: 'always',
  spec: 'KelpieFDBTransaction!SnapshotReads',
  eventTypes: TRANSACTION_TYPES,
  start() {
    const transactions = new TransactionTracker();
    return {
      comparisons: 0,
      observe(event) {
        transactions.observe(event);
        const body = bodyOf(event);
        if (body.type === 'kv.read') {
          const { reads, events } = transactions.of(event, body.actor, body.token);
          const before = reads.get(body.key);
          const earlier = events.get(body.key);
          reads.set(body.key, body.value);
          events.set(body.key, event.index);
          if (before !== undefined) this.comparisons++;
          if (before === undefined || before === body.value) return undefined;
          return violationAt(
            event,
            `this invocation of ${body.actor} reads the same value of key ${body.key} again: ${shown(before)}`,
            `it reads ${shown(body.value)}`,
            undefined,
            [earlier],
          );
        }
        if (body.type !== 'kv.list' || body.limited) return undefined;
        const { actor, token, begin, end, keys } = body;
        const { reads, writes, events, cleared } = transactions.of(event, actor, token);
        for (const [key, value] of reads) {
          if (cleared || writes.has(key) || !inRange(key, begin, end)) continue;
          this.comparisons++;
          if (keys.includes(key) === (value !== null)) continue;
          return violationAt(
            event,
            `a list of ${actor} agrees with the earlier read of key ${key} in this invocation, which returned ${shown(value)}`,
            value === null ? 'it is listed' : 'it is not listed',
            undefined,
            [events.get(key)],
          );
        }
        return undefined;
      },
    };
  },
};
