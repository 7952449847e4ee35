/** Without `everyNode`, a run demands no update of each node. It then says which nodes it has not seen working. */
import { NEWEST_DEFAULTS } from '../../core/defaults.js';
import type { Caveat } from '../../core/run.js';

const REMEDY = `Set 'everyNode: true' or ${NEWEST_DEFAULTS} to demand an update of each node after healing, or 'everyNode: false' if some need not take any.`;

const UNTRIED: Caveat = {
  id: 'never-checked/every-node',
  text: `Some nodes got no update after the last fault, so one that has stopped working would pass. ${REMEDY}`,
};

const rejecting = (node: string): Caveat => ({
  id: `never-checked/every-node/${node}`,
  text: `Every update at '${node}' after the last fault has failed, and the run still passed. ${REMEDY}`,
});

export const HIDDEN_WORKERS: Caveat = {
  id: 'never-checked/every-worker',
  text: "No worker had to work alone, so healthy ones would hide a dead one. Set 'workers' to true or to the hosts that run handlers, or to false if they need each other.",
};

/** @param outcomes for each node that got an update without faults, whether one has succeeded */
export function caveatsOfNodes(nodes: readonly string[], outcomes: ReadonlyMap<string, boolean>): readonly Caveat[] {
  if (new Set(nodes).size === 1) return [];
  return nodes.filter((node) => outcomes.get(node) !== true).map((node) => (outcomes.has(node) ? rejecting(node) : UNTRIED));
}
