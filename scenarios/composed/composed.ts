/**
 * Kelpie as it is deployed. The seed picks workloads, troubles and settings independently, and one cluster goes through up to three rounds on one
 * store. After each, all nodes restart, and everything is used and read back. The parts are in `composed/`.
 */
import type { Micros, Platform } from '../../src/core/ports.js';
import type { Operation, Workload } from '../../src/core/run.js';
import { type Scenario, serverIds, type Stage } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { ATTEMPT_MICROS_DEFAULT } from '../../src/kelpie/calls/client.js';
import type { ProbeEvent } from '../../src/kelpie/events/probe-events.js';
import { recoveryMicros } from '../../invariants/shared/recovery-time.js';
import { auditDatabase } from '../shared/audit/audit.js';
import { CLUSTER } from '../shared/builders/cluster-scenario.js';
import {
  agentGoals,
  crowdGoals,
  goalsOf,
  loopGoals,
  migrationGoals,
  reminderGoals,
  sandboxFailoverGoals,
} from '../shared/builders/coverage-goals.js';
import { ATTEMPT_MICROS, clientContext, kelpieBudget } from '../shared/builders/kelpie-system.js';
import { auditMemory } from '../shared/builders/node-memory.js';
import { clusterOf, nodeAt } from './cluster.js';
import { serveComposed } from './node.js';
import { operate } from './operator.js';
import { pairGoals } from './pairs.js';
import type { User } from './parts.js';
import { drawPlan, planOf, rosterBefore, troublesOf, workIn } from './plan.js';
import { ALL_KNOBS, SHIPPED_KNOBS, SHORT_KNOBS, SPREAD_KNOBS } from './settings.js';
import { TROUBLES } from './troubles/index.js';
import { WORKLOADS } from './workloads/index.js';
import { PROGRAM_OPERATION_KINDS } from '../shared/programs/operation-kinds.js';

/** With the shipped settings, a step of an agent is taken over after 180 s, and a reminder that hangs fails three times in 130 s each. */
const CONVERGENCE_MICROS: Micros = 900 * SECOND;
/** With those, a node waits 270 s for a migration whose source has died. */
const AUDIT_MICROS: Micros = 300 * SECOND;
const OFFERS: Scenario['offers'] = [...CLUSTER.offers, 'sandbox'];

/** @param what makes the names of its operations unique. */
function userOf(platform: Platform, stage: Stage, what: string): User {
  const cluster = clusterOf(stage);
  const attemptMicros = planOf(stage.workload).isShipped ? ATTEMPT_MICROS_DEFAULT : ATTEMPT_MICROS;
  const series = `${what}${stage.round().number}-`;
  return { ...clientContext(platform, stage.workload, { nodes: () => cluster.entries, series, attemptMicros }), stage };
}

/** Operations were generated for the first nodes, whose places others may have now. */
function forCurrentNodes(stage: Stage, operation: Operation): Operation {
  const first: readonly unknown[] = serverIds(stage.workload);
  const { nodes } = clusterOf(stage).roster;
  const fields = Object.entries(operation).filter(([, value]) => first.includes(value));
  return { ...operation, ...Object.fromEntries(fields.map(([name, value]) => [name, nodeAt(nodes, first.indexOf(value))])) };
}

async function work(platform: Platform, stage: Stage, operations: readonly Operation[]): Promise<void> {
  const own = workIn(operations.map((operation) => forCurrentNodes(stage, operation)));
  if (own.length === 0) return;
  const user = userOf(platform, stage, 'round');
  for (const [{ name }, [first]] of own) {
    platform.clock.after(first?.atMicros ?? 0, () => platform.tracer.emit({ type: 'workload.begin', workload: name } satisfies ProbeEvent));
  }
  await Promise.all(own.map(([part, ofPart]) => part.perform(user, ofPart)));
}

/** Leaves nothing in the memory of any node. */
async function restartAll({ clock, random }: Platform, stage: Stage): Promise<void> {
  const cluster = clusterOf(stage);
  const { nodes } = cluster.roster;
  const choices = random.fork('restart');
  const manners = choices.pick([['stop'], ['stop'], ['crash'], ['stop', 'crash']] as const);
  await Promise.all(nodes.map((node) => cluster.end(node, choices.pick<'stop' | 'crash'>(manners))));
  await cluster.bringUp(clock, nodes, CONVERGENCE_MICROS);
}

async function verify(platform: Platform, stage: Stage): Promise<void> {
  const { clock, random } = platform;
  const user = userOf(platform, stage, 'verify');
  const all = workIn(stage.workload.operations);
  const isLast = stage.round().isLast;
  const readBack = (): Promise<unknown> => Promise.all(all.map(([part, operations]) => part.readBack(user, operations)));
  if (planOf(stage.workload).readsBeforeRestart === true) await readBack();
  // In the other rounds, the restart meets a cluster that has not noticed its losses.
  await clusterOf(stage).forgetRetired(clock, isLast ? recoveryMicros(stage.knobs) : 0);
  if (isLast) {
    await Promise.all(all.map(async ([part, operations]) => part.finish?.(user, operations)));
    await auditMemory(clock, stage.hosts, AUDIT_MICROS);
  }
  await restartAll(platform, stage);
  await readBack();
  await auditDatabase(platform);
  // After this rest, the tightest bounds apply again until the next fault.
  if (!isLast && random.fork('rest').chance(1, 4)) await clock.sleep(recoveryMicros(stage.knobs));
}

const hasFaults = (workload: Workload): boolean => troublesOf(workload).some((one) => (one.faultFactor ?? one.mainFaults) !== undefined);

export const composed: Scenario = {
  ...CLUSTER,
  id: 'composed',
  summary: 'The seed picks workloads, troubles and settings, and one cluster goes through rounds of trouble and recovery',
  sometimes: {
    ...pairGoals(WORKLOADS, TROUBLES),
    ...goalsOf(agentGoals, 'agent looked for in vain', 'idempotency key found after its node had died'),
    ...goalsOf(loopGoals, 'agent paused'),
    ...crowdGoals,
    ...sandboxFailoverGoals,
    ...goalsOf(migrationGoals, 'target died between move and start'),
    ...goalsOf(reminderGoals, 'reminder fired after the node that set it had died'),
  },
  offers: OFFERS,
  aimsAt: ['service'],
  knobs: ALL_KNOBS,
  ambient: 'adopt',
  // The restart after a round costs more than the work of a crowd.
  rounds: [1, 1, 1, 1, 1, 2, 2, 3],
  chaosMicros: [3 * SECOND, 6 * SECOND, 12 * SECOND],
  convergenceMicros: CONVERGENCE_MICROS,
  operationKinds: PROGRAM_OPERATION_KINDS,
  draw: drawPlan,
  drawRollout: (...given) => troublesOf(given[1]).flatMap((trouble) => trouble.drawRollout?.(...given) ?? [])[0],
  isFaultFree: (workload) => !hasFaults(workload),
  optionsFor(workload) {
    const { isShipped, isSpread } = planOf(workload);
    const troubles = troublesOf(workload);
    const parts = workIn(workload.operations);
    const withoutOffers = parts.flatMap(([part]) => part.withoutOffers ?? []);
    return {
      ...(parts.some(([part, own]) => part.optionsFor?.(own).timeInCallbacks === false) && { timeInCallbacks: false }),
      knobs: isShipped ? SHIPPED_KNOBS : isSpread ? SPREAD_KNOBS : SHORT_KNOBS,
      offers: OFFERS.filter((offer) => !withoutOffers.includes(offer)),
      faultFactor: Math.max(0, ...troubles.map(({ faultFactor = 0 }) => faultFactor)),
      mainFaults: Object.fromEntries(troubles.flatMap(({ mainFaults = {} }) => Object.entries(mainFaults))),
    };
  },
  budget(workload, chaosMicros, round = 1) {
    const { nodes } = rosterBefore(workload, (round - 1) * chaosMicros);
    // The operator's acts do not wait for a majority either.
    return { ...kelpieBudget(workload, chaosMicros), nodes, downMax: Math.max(1, Math.floor((nodes.length - 1) / 2)) };
  },
  serve: serveComposed,
  async setUp(platform, stage) {
    const cluster = clusterOf(stage);
    const user = userOf(platform, stage, 'setup');
    await cluster.bringUp(platform.clock, cluster.roster.nodes, CONVERGENCE_MICROS);
    await Promise.all(workIn(stage.workload.operations).map(async ([part, operations]) => part.setUp?.(user, operations)));
  },
  async client(platform, stage, operations) {
    await Promise.all([work(platform, stage, operations), operate(platform, stage, operations)]);
  },
  verify,
};
