/** Replay takes up every pending entry that recovery found, one after the other. */
import { REPLAY_TYPES, ReplayProgress } from '../../src/kelpie/events/replay-progress.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { incarnationOf } from '../bookkeeping/event-keys.js';
import { type Invariant, violationAt } from '../../src/core/invariant.js';

export const recoveryCompleteness: Invariant<EventBody> = {
  id: 'recovery-completeness',
  statement: 'After a restart every operation that was pending in the log is continued: replay omits none.',
  kind: 'always',
  spec: 'KelpieWAL!RecoveryCompleteness',
  eventTypes: REPLAY_TYPES,
  start() {
    const progress = new ReplayProgress();
    return {
      observe(event) {
        const late = progress.observe(event);
        if (late === undefined) return undefined;
        const expected = `replay on ${incarnationOf(event)} takes up every pending entry (${late.pending}), one after the other`;
        return violationAt(event, expected, `it took up ${late.taken.size}, and none since ${late.dueSince} us`, undefined, [late.event]);
      },
    };
  },
};
