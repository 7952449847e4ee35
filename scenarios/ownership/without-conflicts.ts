/**
 * A commit conflicts with nothing but a change of its fence. Otherwise its read of the actor's head refuses most commits of deposed nodes by
 * accident, and hides a fence that does not work. Only that read can stop a commit that was given up as lost, so the run ends there.
 */
import { seen } from '../shared/builders/coverage-goals.js';
import type { Scenario } from '../../src/core/scenario.js';
import { zombieScenario } from '../shared/builders/zombie-scenario.js';
import { withSnapshotReads } from '../shared/builders/snapshot-reads.js';

export const withoutConflicts: Scenario = {
  ...zombieScenario(
    {
      id: 'without-conflicts',
      summary: 'Commits conflict only with a change of the owner, so the fence alone must stop a late one',
      sometimes: { 'commit refused without a check of the head': seen('commit.conflict') },
    },
    { commitsThrough: withSnapshotReads },
  ),
  endsAt: () => seen('commit.resolved', ({ applied }) => !applied),
};
