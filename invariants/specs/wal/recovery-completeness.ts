/** Replay takes up every pending entry that recovery found, one after the other. */
import { REPLAY_TYPES, ReplayProgress } from '../../../src/kelpie/events/replay-progress.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { incarnationOf } from '../../shared/event-keys.js';
import { type CountingInvariant, violationAt } from '../../../src/core/invariant.js';

export const recoveryCompleteness: CountingInvariant<EventBody> = {
  id: 'recovery-completeness',
  statement: 'After a restart every operation that was pending in the log is continued: replay omits none.',
  kind: 'always',
  spec: 'KelpieWAL!RecoveryCompleteness',
  eventTypes: [...REPLAY_TYPES, 'crash', 'phase'],
  start() {
    const progress = new ReplayProgress();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        // A process that never replays may emit nothing else either.
        const unfinished = body.type === 'exit' ? progress.late(event.at, event) : undefined;
        const late = body.type === 'phase' && body.phase === 'end' ? progress.late(event.at) : (unfinished ?? progress.observe(event));
        if (body.type === 'wal.replay') this.comparisons++;
        if (late === undefined) return undefined;
        const expected = `${incarnationOf(late)} replays every pending entry, one after the other`;
        const seen = `${late.node} replayed ${late.taken.size} of ${late.pending} pending entries, and none after time ${late.dueSince} us`;
        return {
          ...violationAt(event, expected, seen, [late.node], [late.event]),
          seenInIds: `it took up ${late.taken.size}, and none since ${late.dueSince} us`,
        };
      },
    };
  },
};
