/** What the clients of an actor simulation do: which operation, who and when. All else is up to the functions of the user. */
import { type BaseOperation, drawBurstMoments, drawOperations } from '../../scenarios/shared/workloads/draw-operations.js';
import type { SmallCase } from '../../src/core/scenario.js';
import type { Micros, NodeId, Random } from '../../src/core/ports.js';
import type { Workload } from '../../src/core/run.js';

/** Asks the cluster to move an actor that clients have called. No operation of a user can have this name. */
export const MIGRATE = 'kelpie/migrate';

export type ActorOperation = BaseOperation & { readonly to?: NodeId };
export type ActorWorkload = Workload & { readonly operations: readonly ActorOperation[] };

export interface Sizes {
  readonly nodes: number | undefined;
  readonly clients: number | undefined;
  /** Names of the operations. */
  readonly operations: readonly string[];
}

/** Three nodes are enough for most bugs. */
const NODES = [3, 3, 3, 4, 5] as const;
const OPERATIONS = { min: 6, max: 30 };
const MIGRATIONS_ONE_IN = 12;
const SMALL_OPERATIONS_MAX = 3;

export function drawActorWorkload(random: Random, chaosMicros: Micros, sizes: Sizes): ActorWorkload {
  const size = random.fork('sizes');
  const drawn = { nodes: size.pick(NODES), clients: size.between(2, 4) };
  const nodes = sizes.nodes ?? drawn.nodes;
  const clients = sizes.clients ?? drawn.clients;
  const moments = drawBurstMoments(random.fork('moments'), size.between(OPERATIONS.min, OPERATIONS.max), chaosMicros);
  const operations = drawOperations(random, clients, moments, (own, slot): ActorOperation => {
    const kind = own.pick(sizes.operations);
    return own.chance(1, MIGRATIONS_ONE_IN) ? { ...slot, kind: MIGRATE, to: `n${own.between(1, nodes)}` } : { ...slot, kind };
  });
  return { nodes, clients, operations };
}

/** Two clients act at the same moment. */
export function smallActorWorkload({ nodes = 3, operations }: Sizes): SmallCase & { readonly workload: ActorWorkload } {
  const kinds = [operations[0], ...operations].slice(0, SMALL_OPERATIONS_MAX) as readonly string[];
  return {
    workload: {
      nodes,
      clients: 2,
      operations: kinds.map((kind, i) => {
        const client = 1 + (i % 2);
        return { op: `c${client}-${i}`, client, atMicros: 0, deadlineMicros: 10_000_000, kind };
      }),
    },
    chaosMicros: 2_000_000,
    readyMicros: 0,
    seed: 0,
  };
}
