/** Which generated actors of a run have `strictCalls`. */
import { ACTOR_TYPES, type ActorTypeName } from '../../../invariants/programs/program.js';
import type { Random } from '../../../src/core/ports.js';

/** The setting of all nodes, and those of the types, which override it. */
export type Strictness = { readonly [Owner in 'node' | ActorTypeName]?: boolean };

export const isStrict = (strictness: Strictness, type: ActorTypeName): boolean => strictness[type] ?? strictness.node ?? false;

const OF_NODES: readonly Strictness[] = [{ node: true }, { node: true }, { node: true }, { node: false }, {}, {}];

/**
 * Nodes have the setting in half of the seeds. In a third, types have their own.
 * @param isUnconfigured the nodes have no settings, so only types may have this one.
 */
export function drawStrictness(random: Random, isUnconfigured = false): Strictness {
  const node = isUnconfigured ? {} : random.pick(OF_NODES);
  const overriding = random.chance(1, 3) ? ACTOR_TYPES.filter(() => random.chance(1, 2)) : [];
  return { ...node, ...Object.fromEntries(overriding.map((type) => [type, node.node !== true])) };
}
