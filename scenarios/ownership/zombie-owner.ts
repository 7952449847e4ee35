/**
 * A node has lost an actor and does not know it. Its process is paused, or cannot reach the database, until the lease has expired and
 * another node has the actor. Then it continues in the middle of an invocation. Nothing that the old node writes may take effect.
 */
import { leaseGoals } from '../shared/builders/coverage-goals.js';
import type { Scenario } from '../../src/core/scenario.js';
import { zombieScenario } from '../shared/builders/zombie-scenario.js';

export const zombieOwner: Scenario = zombieScenario({
  id: 'zombie-owner',
  summary: 'A node loses its lease while it is paused and continues in the middle of an invocation',
  sometimes: {
    'lease expired while its holder was paused': leaseGoals['lease expired while its holder was paused'],
    'actor taken over from a holder that still believed': leaseGoals['actor taken over from a holder that still believed'],
    'commit of a deposed holder refused': leaseGoals['commit of a deposed holder refused'],
    'lease given up in time by its holder': leaseGoals['lease given up in time by its holder'],
  },
});
