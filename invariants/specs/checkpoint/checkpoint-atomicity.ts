/** After a crash a node restores the newest checkpoint that it saved. On a reliable disk no checkpoint is damaged. */
import { DISK_TYPES, DiskTrust } from '../../../src/kelpie/events/disk-trust.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const checkpointAtomicity: CountingInvariant<EventBody> = {
  id: 'checkpoint-atomicity',
  statement: 'After a crash a node restores the newest saved checkpoint, complete, unless a disk fault lost or corrupted synced data.',
  kind: 'always',
  spec: 'KelpieCheckpoint!CheckpointAtomicity',
  eventTypes: ['checkpoint.save', 'checkpoint.restore', 'checkpoint.damaged', ...DISK_TYPES],
  start() {
    const trust = new DiskTrust();
    /** The newest checkpoint of each node, and its event. */
    const saved = new Map<string, { readonly sequence: number; readonly event: number }>();
    return {
      comparisons: 0,
      observe(event) {
        trust.observe(event);
        const body = bodyOf(event);
        if (body.type === 'checkpoint.save' && body.sequence >= (saved.get(event.node)?.sequence ?? 0)) {
          saved.set(event.node, { sequence: body.sequence, event: event.index });
        }
        if (body.type === 'checkpoint.damaged') {
          if (!trust.trusts(event.node)) return undefined;
          return violationAt(
            event,
            `checkpoint ${body.sequence} of ${event.node} is intact, because its disk is reliable`,
            'it is damaged',
            undefined,
            [saved.get(event.node)?.event],
          );
        }
        if (body.type !== 'checkpoint.restore' || !trust.trusts(event.node)) return undefined;
        const newest = saved.get(event.node);
        if (newest !== undefined) this.comparisons++;
        if (newest === undefined || body.sequence >= newest.sequence) return undefined;
        return violationAt(
          event,
          `${event.node} restores checkpoint ${newest.sequence}, the newest saved one, or a later one`,
          `it restores ${body.sequence}`,
          undefined,
          [newest.event],
        );
      },
    };
  },
};
