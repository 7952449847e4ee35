/**
 * An operation is marked complete only after it was carried out, and its status does not change afterwards. A step that calls its peer for
 * the first time after it was marked complete was marked too early.
 */
import { localKey } from '../../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Step {
  readonly actor: string;
  called: boolean;
  marked: 'complete' | 'failed' | undefined;
  /** Index of the event that marked it; -1 for none. */
  markedBy: number;
  /** A replay or another node may have carried it out too. */
  hasOtherDriver: boolean;
}

export const statusConsistency: CountingInvariant<EventBody> = {
  id: 'status-consistency',
  statement: 'The log marks an operation complete only after it was carried out, and never changes that status.',
  kind: 'always',
  spec: 'KelpieWAL!StatusConsistency',
  eventTypes: ['wal.append', 'wal.replay', 'wal.end', 'drive.takeover', 'peer.call'],
  start() {
    /** Steps that an incarnation has appended, by incarnation and key. */
    const steps = new Map<string, Step>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        switch (body.type) {
          case 'wal.append':
            steps.set(localKey(event, body.key), {
              actor: `agents:${body.key.split('/')[0]}`,
              called: false,
              marked: undefined,
              markedBy: -1,
              hasOtherDriver: false,
            });
            return undefined;
          case 'wal.replay': {
            const step = steps.get(localKey(event, body.key));
            if (step !== undefined) step.hasOtherDriver = true;
            return undefined;
          }
          case 'drive.takeover':
            for (const [key, step] of steps) if (key.startsWith(localKey(event)) && step.actor === body.actor) step.hasOtherDriver = true;
            return undefined;
          case 'wal.end': {
            const step = steps.get(localKey(event, body.key));
            if (step === undefined) return undefined;
            const before = step.marked;
            const { markedBy } = step;
            step.marked = body.status;
            step.markedBy = event.index;
            this.comparisons++;
            if (before === undefined || before === body.status) return undefined;
            return violationAt(
              event,
              `entry ${body.id} (${body.key}) of ${event.node} stays ${before}`,
              `it is marked ${body.status}`,
              undefined,
              [markedBy],
            );
          }
          case 'peer.call': {
            const step = steps.get(localKey(event, body.key));
            if (step === undefined || step.called) return undefined;
            step.called = true;
            this.comparisons++;
            if (step.marked !== 'complete' || step.hasOtherDriver) return undefined;
            return violationAt(
              event,
              `step ${body.key} is marked complete only after it was carried out`,
              `${event.node} calls ${body.service} for the first time after the mark`,
              undefined,
              [step.markedBy],
            );
          }
          default:
            return undefined;
        }
      },
    };
  },
};
