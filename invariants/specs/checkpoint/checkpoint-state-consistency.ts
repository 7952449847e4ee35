/**
 * Each checkpoint of a node is newer than all its earlier ones, also across restarts. An older one would show that recovery lost something.
 */
import { DISK_TYPES, DiskTrust } from '../../../src/kelpie/events/disk-trust.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const checkpointStateConsistency: CountingInvariant<EventBody> = {
  id: 'checkpoint-state-consistency',
  statement: 'A node never saves a checkpoint of an older state, even after a crash, unless a disk fault lost or corrupted synced data.',
  kind: 'always',
  spec: 'KelpieCheckpoint!StateConsistency',
  eventTypes: ['checkpoint.save', ...DISK_TYPES],
  start() {
    const trust = new DiskTrust();
    /** The newest checkpoint of each node, and its event. */
    const saved = new Map<string, { readonly sequence: number; readonly event: number }>();
    return {
      comparisons: 0,
      observe(event) {
        trust.observe(event);
        const body = bodyOf(event);
        if (body.type !== 'checkpoint.save') return undefined;
        const newest = saved.get(event.node) ?? { sequence: 0, event: -1 };
        if (body.sequence > newest.sequence) saved.set(event.node, { sequence: body.sequence, event: event.index });
        if (trust.trusts(event.node)) this.comparisons++;
        if (body.sequence > newest.sequence || !trust.trusts(event.node)) return undefined;
        return violationAt(
          event,
          `the next checkpoint of ${event.node} has a number above ${newest.sequence}, its newest one`,
          `it has number ${body.sequence}`,
          undefined,
          [newest.event],
        );
      },
    };
  },
};
