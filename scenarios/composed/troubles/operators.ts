/** What operators do to nodes, and what happens to their machines. Unlike faults, it may hit any number of nodes, for any time. */
import type { Micros, NodeId } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { nodeAt } from '../cluster.js';
import type { TroublePart } from '../parts.js';

/** From less than a heartbeat to more than the shipped lease. */
export const DOWN_MICROS: readonly Micros[] = [0, SECOND / 2, 3 * SECOND, 8 * SECOND, 8 * SECOND, 20 * SECOND, 40 * SECOND];
/** How long an operator waits for a node to join. Faults may keep it out for longer. */
const JOIN_MICROS: Micros = 10 * SECOND;
/** Faults need two nodes to part. */
export const NODES_MIN = 2;

export type Some = { readonly place: number; readonly count: number };

export const someOf = (nodes: readonly NodeId[], { place, count }: Some): readonly NodeId[] => [
  ...new Set(Array.from({ length: count }, (_, nth) => nodeAt(nodes, place + nth))),
];

/** A node dies and never returns. Clients know its name until the end of the round. */
export const lostNodes: TroublePart<{ readonly place: number }> = {
  name: 'lost nodes',
  share: 2,
  draw: (random, nodes) => ({ place: random.int(nodes) }),
  changeRoster: (roster, { place }) =>
    roster.nodes.length <= NODES_MIN ? roster : { ...roster, nodes: roster.nodes.filter((node) => node !== nodeAt(roster.nodes, place)) },
  async perform({ cluster, nodes, begin }, { place }) {
    const node = nodeAt(nodes, place);
    if (cluster.roster.nodes.includes(node)) return;
    begin(`loses ${node}, which never returns`);
    cluster.retire(node);
  },
};

/** Up to all nodes die. The first, or the `early` first ones, return after `downMicros`, and the others `laterMicros` after it. */
export const outages: TroublePart<Some & { readonly early?: number; readonly downMicros: Micros; readonly laterMicros: Micros }> = {
  name: 'outages',
  share: 3,
  draw: (random, nodes) => ({
    place: random.int(nodes),
    count: random.pick([1, 1, 2, nodes - 1, nodes]),
    downMicros: random.pick(DOWN_MICROS),
    laterMicros: random.chance(1, 2) ? 0 : random.pick(DOWN_MICROS),
  }),
  async perform({ cluster, clock, nodes, begin }, act) {
    const dying = someOf(nodes, act);
    begin(`kills ${dying.join(', ')}`);
    await Promise.all(dying.map((node) => cluster.end(node, 'crash')));
    await Promise.all(
      dying.map(async (node, nth) => {
        await clock.sleep(act.downMicros + (nth < (act.early ?? 1) ? 0 : act.laterMicros));
        await cluster.bringUp(clock, [node], 0);
      }),
    );
  },
};

/** Nodes shut down gracefully, together or one after the other. */
export const restarts: TroublePart<Some & { readonly isRolling: boolean; readonly downMicros: Micros }> = {
  name: 'restarts',
  share: 3,
  draw: (random, nodes) => ({
    place: random.int(nodes),
    count: random.pick([1, 2, nodes, nodes]),
    isRolling: random.chance(1, 2),
    downMicros: random.pick([0, 0, SECOND / 2, 4 * SECOND]),
  }),
  async perform({ cluster, clock, nodes, begin }, act) {
    const all = someOf(nodes, act);
    begin(`restarts ${all.join(', ')}${act.isRolling ? ', one after the other' : ''}`);
    for (const wave of act.isRolling ? all.map((node) => [node]) : [all]) {
      await Promise.all(wave.map((node) => cluster.end(node, 'stop')));
      await clock.sleep(act.downMicros);
      await cluster.bringUp(clock, wave, JOIN_MICROS);
    }
  },
};

type Replacement = { readonly place: number | 'all'; readonly how: 'stop' | 'crash'; readonly overlapMicros: Micros };

const nodesAt = (nodes: readonly NodeId[], place: Replacement['place']): readonly NodeId[] =>
  place === 'all' ? nodes : [nodeAt(nodes, place)];

/**
 * A node with a new name and an empty disk starts `overlapMicros` before its predecessor ends. When all nodes are replaced, they end one after
 * the other, and their successors run newer code.
 */
export const replacements: TroublePart<Replacement> = {
  name: 'replacements',
  share: 2,
  draw: (random, nodes) => ({
    place: random.int(nodes),
    how: random.pick(['stop', 'stop', 'crash'] as const),
    overlapMicros: random.pick([0, SECOND / 4, 2 * SECOND]),
  }),
  changeRoster({ nodes, named }, { place }) {
    const old = nodesAt(nodes, place);
    return { nodes: nodes.map((node) => (old.includes(node) ? `n${named + old.indexOf(node) + 1}` : node)), named: named + old.length };
  },
  async perform({ cluster, clock, nodes, begin }, { place, how, overlapMicros }) {
    const old = nodesAt(nodes, place);
    const successors = nodesAt(cluster.roster.nodes, place);
    begin(`replaces ${old.join(', ')} with ${successors.join(', ')}`);
    if (place === 'all') cluster.upgrade();
    for (const successor of successors) cluster.add(successor);
    const end = async (): Promise<void> => {
      await clock.sleep(overlapMicros);
      for (const node of old) {
        await cluster.end(node, how);
        cluster.retire(node);
      }
    };
    await Promise.all([end(), cluster.bringUp(clock, successors, JOIN_MICROS)]);
  },
};
