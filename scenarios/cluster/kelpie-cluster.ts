/**
 * A whole Kelpie cluster runs a bank, agents and reminders. Clients move money within and between ledgers, overdraw, read balances, create,
 * change and delete agents, send them messages, and set reminders. Operators migrate actors. Some actors are hot and others cold, and the work comes in bursts. Some
 * seeds add generated actors, and half compare the healed cluster with how it was before. After healing everything is read back.
 */
import { CLUSTER } from '../shared/builders/cluster-scenario.js';
import { drawClusterWorkload, smallClusterWorkload, withPrograms } from '../shared/workloads/cluster-workload.js';
import {
  activationGoals,
  agentLifecycleGoals,
  agentGoals,
  callGoals,
  commitGoals,
  deliveryGoals,
  leaseGoals,
  loadGoals,
  loopGoals,
  memberGoals,
  migrationGoals,
  registryGoals,
  reminderGoals,
  stopGoals,
  walGoals,
} from '../shared/builders/coverage-goals.js';
import { PROGRAM_OPERATION_KINDS } from '../shared/programs/operation-kinds.js';
import type { CoverageGoal, Scenario } from '../../src/core/scenario.js';

/**
 * The goals without those that this scenario cannot reach, or reaches in less than one of a thousand seeds. Other scenarios cover them. For
 * example, ledgers write nothing in `onDeactivate` and never call each other in a cycle, and the write-ahead logs stay short.
 */
function reachable<Name extends string>(
  goals: Readonly<Record<Name, CoverageGoal>>,
  ...without: readonly NoInfer<Name>[]
): Readonly<Record<string, CoverageGoal>> {
  return Object.fromEntries(Object.entries<CoverageGoal>(goals).filter(([name]) => !without.includes(name as Name)));
}

export const kelpieCluster: Scenario = {
  ...CLUSTER,
  id: 'kelpie-cluster',
  summary: 'A cluster runs a bank and AI agents, and must lose no money and no acknowledged write',
  draw: (random, chaosMicros) => ({
    ...withPrograms(random.fork('generated actors'), chaosMicros, drawClusterWorkload(random, chaosMicros)),
    ...(random.fork('probe').chance(1, 2) && { isMeasured: true }),
  }),
  aimsAt: ['service'],
  ambient: 'adopt',
  operationKinds: PROGRAM_OPERATION_KINDS,
  small: smallClusterWorkload,
  sometimes: {
    ...registryGoals,
    ...reachable(leaseGoals, 'commit of a deposed holder refused'),
    ...commitGoals,
    ...reachable(activationGoals, 'what a deactivation changed was dropped'),
    ...reachable(callGoals, 'call back into the chain rejected'),
    ...loadGoals,
    ...stopGoals,
    ...memberGoals,
    ...reachable(migrationGoals, 'move whose answer was lost, found applied', 'target died between move and start'),
    ...reachable(walGoals, 'log of several segments recovered', 'segment cleaned up', 'pending operation carried to a newer segment'),
    ...reachable(agentGoals, 'idempotency key used for another request', 'agent looked for in vain'),
    ...reachable(loopGoals, 'message ended at its last iteration', 'agent paused'),
    ...agentLifecycleGoals,
    'reminder fired on another node than it was set on': reminderGoals['reminder fired on another node than it was set on'],
    'reminder fired after the node that set it had died': reminderGoals['reminder fired after the node that set it had died'],
    ...deliveryGoals,
  },
};
