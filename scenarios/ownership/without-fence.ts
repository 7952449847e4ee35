/**
 * Commits do not read who holds the actor. So the lease alone keeps a deposed node from writing, and a hole in its checks shows. Only the fence
 * can stop a commit that is already under way when the owner changes, so the run ends there.
 */
import { bodyOf } from '../../src/kelpie/events/kelpie-events.js';
import { leaseGoals } from '../shared/builders/coverage-goals.js';
import type { GoalPredicate, Scenario } from '../../src/core/scenario.js';
import { zombieScenario } from '../shared/builders/zombie-scenario.js';

function ownerChangesUnderCommit(): GoalPredicate {
  const open = new Set<string>();
  return (event) => {
    const body = bodyOf(event);
    switch (body.type) {
      case 'commit.start':
        open.add(body.commit);
        return false;
      case 'commit.done':
      case 'commit.conflict':
      case 'commit.fenced':
      case 'commit.resolved':
        open.delete(body.commit);
        return false;
      case 'claim.read':
        return open.size > 0 && body.decision !== 'existing';
      case 'activate.drop':
      case 'node.register':
        return open.size > 0;
      default:
        return false;
    }
  };
}

export const withoutFence: Scenario = {
  ...zombieScenario(
    {
      id: 'without-fence',
      summary: 'Commits have no fence, so leases alone must keep a deposed node from writing',
      sometimes: { 'lease expired while its holder was paused': leaseGoals['lease expired while its holder was paused'] },
    },
    { fence: () => Promise.resolve(undefined) },
  ),
  endsAt: ownerChangesUnderCommit,
};
