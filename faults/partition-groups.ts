/**
 * Groups of addresses that cannot reach each other. The database and each client belong to one group or to none. An address in no group
 * reaches all others.
 */
import type { NodeId, Random, TraceValue } from '../src/core/ports.js';
import type { Budget, PacketEvent } from '../src/core/seams.js';
import { checkNames, allAddresses, databaseOf, type Field, fewer, inOrder, MEMBERS_MAX } from './parameters.js';

export type Groups = readonly (readonly NodeId[])[];

const GROUPS_MAX = 3;

/** One server cannot be split, so it loses its database, or some of its clients and outside services. */
function aroundOneServer(random: Random, budget: Budget): Groups {
  const { nodes, clients = [], outside = [], usesDatabase = true } = budget;
  const database = usesDatabase ? databaseOf(budget) : [];
  if (outside.length === 0) return [nodes, database.length > 0 ? database : clients];
  const others = random.shuffle([...database, ...clients]);
  const lost = others.slice(0, random.between(1, Math.max(1, others.length - 1)));
  return [[...nodes, ...others.slice(lost.length)], lost].map((group) => inOrder(allAddresses(budget), group));
}

/** Splits the servers, or, in one of four draws, cuts all clients off from the servers and the database. */
function drawGroups(random: Random, budget: Budget): Groups {
  const clients = budget.clients ?? [];
  const database = databaseOf(budget);
  if (clients.length > 0 && random.chance(1, 4)) return [[...budget.nodes, ...database], clients];
  if (budget.nodes.length === 1) return aroundOneServer(random, budget);
  const groups: NodeId[][] = Array.from({ length: random.between(2, Math.min(GROUPS_MAX, budget.nodes.length)) }, () => []);
  const shuffled = random.shuffle(budget.nodes);
  // Every group has at least one server. Everything else is assigned at random.
  shuffled.forEach((node, i) => (i < groups.length ? groups[i] : random.pick(groups))?.push(node));
  for (const other of [...database, ...clients]) {
    const side = random.int(groups.length + 1);
    groups[side]?.push(other);
  }
  return groups.map((group) => inOrder(allAddresses(budget), group));
}

function withClientHosts(split: Groups, { clients: [first] = [], clientHosts = [] }: Budget): Groups {
  const placed = split.flat();
  const added = clientHosts.filter((host) => !placed.includes(host)).slice(0, Math.max(0, MEMBERS_MAX - placed.length));
  return split.map((group) => (first !== undefined && group.includes(first) ? [...group, ...added] : group));
}

/** Fewer groups first, then fewer members. */
export function* shrinkGroups(groups: Groups): Iterable<Groups> {
  if (groups.length > 2) for (const some of fewer(groups, 2)) yield some;
  for (let i = 0; i < groups.length; i++) {
    for (const group of fewer(groups[i] ?? [], 1)) yield [...groups.slice(0, i), group, ...groups.slice(i + 1)];
  }
}

/** What the groups of a stored case should have been, or undefined when they are valid. */
export function checkGroups(value: TraceValue | undefined): string | undefined {
  const wanted = `2 to ${GROUPS_MAX} groups of node names, no name twice`;
  if (!Array.isArray(value) || value.length < 2 || value.length > GROUPS_MAX) return wanted;
  return checkNames(value.flat(), 0) === undefined && value.every((group) => checkNames(group, 0) === undefined) ? undefined : wanted;
}

export const groups: Field<Groups> = {
  draw: (random, budget) => withClientHosts(drawGroups(random, budget), budget),
  shrink: shrinkGroups,
  check: checkGroups,
};

/** Whether sender and receiver are in different groups. */
export function separated(packet: Pick<PacketEvent, 'from' | 'to'>, split: Groups): boolean {
  const from = split.findIndex((group) => group.includes(packet.from));
  const to = split.findIndex((group) => group.includes(packet.to));
  return from !== to && from >= 0 && to >= 0;
}
