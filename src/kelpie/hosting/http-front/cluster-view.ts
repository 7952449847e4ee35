/** What operators see of a cluster: its nodes, its members, its primary, and which actors are where. Read from the database at each look. */
import type { ActorKey } from '../../values/ids.js';
import { currentView } from '../../membership/view.js';
import type { NodeAccess } from '../../node-service.js';
import { actorsPlacedOn, listNodes } from '../../ownership/registry-reads.js';

export interface NodeView {
  readonly node: string;
  readonly incarnation: number;
  /** As the node registered itself. */
  readonly status: string;
  /** As the members see it; null when it never joined. */
  readonly member: string | null;
  readonly isPrimary: boolean;
  readonly actors: number;
  readonly capacity: number;
}

export interface ClusterView {
  /** The node that answers. */
  readonly answeredBy: string;
  readonly term: number;
  /** Null when there is none at the moment. */
  readonly primary: string | null;
  readonly nodes: readonly NodeView[];
  /** Failed nodes whose actors are being released. */
  readonly failovers: readonly string[];
}

/** Errors: `store-unavailable`, `corrupted`. */
export async function clusterView({ runtime }: NodeAccess): Promise<ClusterView> {
  const [records, { cluster, members, failovers }] = await Promise.all([listNodes(runtime), currentView(runtime)]);
  const states = new Map(members.map(({ node, state }) => [node, state]));
  return {
    answeredBy: runtime.node,
    term: cluster.term,
    primary: cluster.primary === '' ? null : cluster.primary,
    nodes: records.map(({ node, life, status, count, capacity }) => ({
      node,
      incarnation: life,
      status,
      member: states.get(node) ?? null,
      isPrimary: node === cluster.primary,
      actors: count,
      capacity,
    })),
    failovers: failovers.map(({ node }) => node),
  };
}

export interface ActorPage {
  readonly actors: readonly { readonly namespace: string; readonly id: string }[];
  /** Pass it as `after` for the next page; null when there are no more. */
  readonly after: string | null;
}

/** Actors of a node by name. Errors: `store-unavailable`. */
export async function actorPage({ runtime }: NodeAccess, node: string, limit: number, after?: ActorKey): Promise<ActorPage> {
  // One more tells whether a full page is the last.
  const found = await actorsPlacedOn(runtime, node, limit + 1, after);
  return {
    actors: found.slice(0, limit).map(({ namespace, id }) => ({ namespace, id })),
    after: found.length > limit ? (found[limit - 1]?.key ?? null) : null,
  };
}
