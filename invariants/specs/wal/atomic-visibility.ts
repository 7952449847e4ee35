/**
 * A step must be durable in the log of its node before the node calls a peer for it. Otherwise a crash could undo a step whose effect
 * others have seen. A node whose log is reported unusable works without it.
 */
import { WAL_TYPES, WalTracker } from '../../shared/wal-log.js';
import { incarnationOf, localKey } from '../../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const atomicVisibility: CountingInvariant<EventBody> = {
  id: 'atomic-visibility',
  statement:
    'While its write-ahead log is usable, a node makes each step of an agent durable in it before it calls a model or a tool for that step.',
  kind: 'always',
  spec: 'KelpieWAL!AtomicVisibility',
  eventTypes: [...WAL_TYPES, 'journal.unusable', 'peer.call'],
  start() {
    const logs = new WalTracker();
    /** Incarnations with an open, usable log. */
    const journaled = new Set<string>();
    /** By incarnation and key. A step whose entry has ended is tried again without the log, which may remove that entry meanwhile. */
    const removed = new Set<string>();
    return {
      comparisons: 0,
      observe(event) {
        logs.before(event);
        logs.apply(event);
        const body = bodyOf(event);
        if (body.type === 'wal.recover') journaled.add(incarnationOf(event));
        if (body.type === 'journal.unusable' && body.what === 'journal') journaled.delete(incarnationOf(event));
        if (body.type === 'wal.cleanup') for (const key of body.keys) removed.add(localKey(event, key));
        if (body.type !== 'peer.call' || !journaled.has(incarnationOf(event)) || removed.has(localKey(event, body.key))) return undefined;
        const { entries, hasUnknownEntries } = logs.of(event.node);
        if (!hasUnknownEntries) this.comparisons++;
        if (hasUnknownEntries || [...entries.values()].some(({ key }) => key === body.key)) return undefined;
        return violationAt(
          event,
          `${event.node} calls ${body.service} under key ${body.key} after this key is durable in its log`,
          'the log has no entry for this key',
        );
      },
    };
  },
};
