/** An invocation sees its own writes: it does not read a key from the store that it has written, and its lists include its writes. */
import { inRange } from '../../shared/key-range.js';
import { TRANSACTION_TYPES, TransactionTracker } from '../../shared/transactions.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const readYourWrites: CountingInvariant<EventBody> = {
  id: 'read-your-writes',
  statement: 'An invocation sees its own writes and deletions, both in reads and in lists of keys.',
  kind: 'always',
  spec: 'KelpieFDBTransaction!ReadYourWrites',
  eventTypes: TRANSACTION_TYPES,
  start() {
    const transactions = new TransactionTracker();
    return {
      comparisons: 0,
      observe(event) {
        transactions.observe(event);
        const body = bodyOf(event);
        if (body.type === 'kv.read') {
          const { writes, events, cleared } = transactions.of(event, body.actor, body.token);
          if (writes.size > 0 || cleared) this.comparisons++;
          if (!writes.has(body.key) && !cleared) return undefined;
          return violationAt(
            event,
            `${body.actor} reads its own uncommitted change of key ${body.key}`,
            'it reads the key from the store',
            undefined,
            [events.get(body.key)],
          );
        }
        if (body.type !== 'kv.list') return undefined;
        const { actor, token, begin, end, keys, limited } = body;
        const { writes, events } = transactions.of(event, actor, token);
        for (const [key, value] of writes) {
          if (!inRange(key, begin, end)) continue;
          this.comparisons++;
          const listed = keys.includes(key);
          if (value === null && listed)
            return violationAt(
              event,
              `key ${key} of ${actor} is not listed, because this invocation deleted it`,
              'it is listed',
              undefined,
              [events.get(key)],
            );
          if (value !== null && !listed && !limited) {
            return violationAt(event, `key ${key} of ${actor} is listed, because this invocation wrote it`, 'it is not listed', undefined, [
              events.get(key),
            ]);
          }
        }
        return undefined;
      },
    };
  },
};
