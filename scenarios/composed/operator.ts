/** Performs the acts of all troubles. They overlap, since none waits for the one before it. */
import type { Platform } from '../../src/core/ports.js';
import type { Operation } from '../../src/core/run.js';
import type { Stage } from '../../src/core/scenario.js';
import type { ProbeEvent } from '../../src/kelpie/events/probe-events.js';
import { performOnSchedule } from '../shared/builders/kelpie-system.js';
import { type Cluster, clusterOf } from './cluster.js';
import type { Operator, TroublePart } from './parts.js';
import { troubleOf } from './plan.js';

async function perform(platform: Platform, cluster: Cluster, part: TroublePart, act: Operation): Promise<void> {
  const { tracer } = platform;
  const about = { trouble: part.name, label: act['op'] as string };
  const { nodes } = cluster.roster;
  let hasBegun = false;
  const begin: Operator['begin'] = (words, causes = []) => {
    hasBegun = true;
    tracer.emit({ type: 'trouble.begin', ...about, words, causes } satisfies ProbeEvent);
  };
  cluster.roster = part.changeRoster?.(cluster.roster, act) ?? cluster.roster;
  await part.perform?.({ ...platform, random: platform.random.fork(about.label), cluster, nodes, begin }, act);
  if (hasBegun) tracer.emit({ type: 'trouble.end', ...about } satisfies ProbeEvent);
}

/** Ignores the operations of workloads. */
export async function operate(platform: Platform, stage: Stage, operations: readonly Operation[]): Promise<void> {
  const acts = operations.filter((operation) => troubleOf(operation) !== undefined);
  const allowHealing = acts.length === 0 ? undefined : stage.delayHealing();
  if (allowHealing === undefined) return;
  const open: Promise<void>[] = [];
  await performOnSchedule(platform, acts, async (act) => {
    open.push(perform(platform, clusterOf(stage), troubleOf(act) as TroublePart, act)); // the others are filtered out
  });
  await Promise.all(open);
  allowHealing();
}
