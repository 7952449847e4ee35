/** Lets a scenario end and restart its nodes itself, beside the generated faults. */
import { Attached } from '../../../src/core/attached.js';
import type { HostHandle, Hosts } from '../../../src/core/hosts.js';
import type { NodeId, Platform } from '../../../src/core/ports.js';
import { type Scenario, serverIds, type Stage } from '../../../src/core/scenario.js';

/** Those that are not lost. */
const nodes = new Attached<Hosts, Map<NodeId, HostHandle<void>>>();

export const withOwnNodes = <Parts>(scenario: Scenario<Parts>): Scenario<Parts> => ({
  ...scenario,
  startsHosts: true,
  async setUp(platform, stage) {
    const start = (node: NodeId): HostHandle<void> => stage.hosts.start(node, (own) => scenario.serve(own, stage));
    nodes.set(stage.hosts, new Map(serverIds(stage.workload).map((node) => [node, start(node)])));
    await scenario.setUp?.(platform, stage);
  },
});

/** The node dies and never returns. */
export function loseNode({ hosts }: Stage<unknown>, node: NodeId): void {
  nodes.get(hosts)?.get(node)?.crash();
  nodes.get(hosts)?.delete(node);
}

/** Stops or kills each node, so that nothing is left in memory, and starts them again. */
export async function restartNodes({ random }: Platform, { hosts }: Stage<unknown>): Promise<void> {
  const all = [...(nodes.get(hosts)?.values() ?? [])];
  const choices = random.fork('restart');
  await Promise.all(all.map(async (node) => (choices.chance(1, 2) ? node.stop() : node.crash())));
  for (const node of all) node.restart();
}
