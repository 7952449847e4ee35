/**
 * Checkpoints beside a log have consecutive numbers, starting after the restored one. A checkpoint that could not be saved is reported, and
 * its number counts. A program without a log may number its checkpoints in any way. With or without one, a number that a
 * reliable disk has given away belongs to a checkpoint that was made.
 */
import { incarnationOf } from '../../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';
import { DISK_TYPES, DiskTrust } from '../../../src/kelpie/events/disk-trust.js';

export const sequenceGapFree: CountingInvariant<EventBody> = {
  id: 'sequence-gap-free',
  statement: 'Checkpoints beside a log have consecutive numbers. A failed save uses up its number, but leaves no file under it.',
  kind: 'always',
  spec: 'KelpieCheckpoint!SequenceGapFree',
  eventTypes: ['wal.recover', 'checkpoint.save', 'checkpoint.restore', 'checkpoint.damaged', 'journal.unusable', ...DISK_TYPES],
  start() {
    /** Number of the latest checkpoint, by incarnation. */
    const last = new Map<string, number>();
    const latest = new Map<string, number>();
    /** Incarnations with a log. */
    const logged = new Set<string>();
    const trust = new DiskTrust();
    /** The checkpoints that were made, by node and number. */
    const made = new Set<string>();
    return {
      comparisons: 0,
      observe(event) {
        trust.observe(event);
        const body = bodyOf(event);
        if (event.body.type === 'disk') return undefined;
        if (body.type === 'checkpoint.save' || body.type === 'checkpoint.restore') made.add(`${event.node} ${body.sequence}`);
        const incarnation = incarnationOf(event);
        const before = last.get(incarnation) ?? 0;
        const witness = latest.get(incarnation);
        latest.set(incarnation, event.index);
        switch (body.type) {
          case 'wal.recover':
            logged.add(incarnation);
            return undefined;
          case 'checkpoint.restore':
            last.set(incarnation, body.sequence);
            return undefined;
          case 'checkpoint.damaged':
            if (!trust.trusts(event.node) || made.has(`${event.node} ${body.sequence}`)) return undefined;
            return violationAt(
              event,
              `number ${body.sequence} of ${event.node} belongs to a checkpoint that was made`,
              'a file has this number, but its checkpoint was never saved',
            );
          case 'journal.unusable':
            // The number of the checkpoint that could not be saved is used up.
            if (body.what === 'checkpoint') last.set(incarnation, before + 1);
            return undefined;
          case 'checkpoint.save':
            last.set(incarnation, body.sequence);
            if (logged.has(incarnation)) this.comparisons++;
            if (body.sequence === before + 1 || !logged.has(incarnation)) return undefined;
            return violationAt(
              event,
              `the next checkpoint of ${incarnation} has number ${before + 1}`,
              `it has number ${body.sequence}`,
              undefined,
              [witness],
            );
          default:
            return undefined;
        }
      },
    };
  },
};
