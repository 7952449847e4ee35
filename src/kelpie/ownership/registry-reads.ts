/** Reads of the registry that change nothing: nodes, the actors of a node, the placement of an actor. */
import type { Bytes, KeyValue, NodeId, ReadTransaction } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { type ActorKey, type ActorRef, parseActorKey } from '../values/ids.js';
import { fromUtf8 } from '../values/json.js';
import { heldActorName, nextKey, registryKeys } from '../storage/keys.js';
import { NODES_MAX } from '../settings/limits.js';
import { type NodeRecord, nodeRecord, type Placement, placementRecord, type Presence, presenceRecord } from '../storage/records.js';
import type { Runtime } from '../runtime.js';
import { inTransaction, readRange } from '../storage/store.js';

/**
 * What was read, or the error `corrupted`. So a damaged record stops only the work that needs it, where one transaction works on many actors.
 */
export async function orDamage<T>(reading: Promise<T>): Promise<T | KelpieError> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof KelpieError && error.code === 'corrupted') return error;
    throw error;
  }
}

/** The record of a node; undefined when none was ever registered under this name. Errors: `corrupted`. */
export async function readNode(transaction: ReadTransaction, node: NodeId): Promise<NodeRecord | undefined> {
  return nodeRecord.decode(await transaction.get(registryKeys.node(node)), node);
}

/** Whether this incarnation of the node may no longer claim or renew: it was marked as failed, or a later one has registered. */
export const hasEnded = ({ life, status }: NodeRecord, incarnation: number): boolean =>
  life > incarnation || (life === incarnation && status === 'failed');

/** The records of all nodes, sorted by name, without damaged ones. */
export async function readNodes(transaction: ReadTransaction): Promise<readonly NodeRecord[]> {
  const { begin, end } = registryKeys.nodes;
  return undamaged(await readRange(transaction, begin, end, NODES_MAX), nodeRecord.decode);
}

/** A node, and the last sign of life of this incarnation. */
export interface ListedNode extends NodeRecord {
  readonly presence: Presence | undefined;
}

/** All nodes, sorted by name. Errors: `store-unavailable`. */
export async function listNodes(runtime: Runtime): Promise<readonly ListedNode[]> {
  const { begin, end } = registryKeys.presences;
  const { value } = await inTransaction(runtime, 'list of nodes', async ({ snapshot }) => {
    const [records, signs] = await Promise.all([readNodes(snapshot), readRange(snapshot, begin, end, NODES_MAX)]);
    const presences = new Map(undamaged(signs, presenceRecord.decode).map((presence) => [presence.node, presence]));
    return records.map((record) => {
      const presence = presences.get(record.node);
      return { presence: presence?.life === record.life ? presence : undefined, ...record };
    });
  });
  return value;
}

/** Decodes records. A damaged one is passed over, because it must not hide the others. */
function undamaged<T>(items: readonly KeyValue[], decode: (stored: Bytes, name: string) => T | undefined): readonly T[] {
  return items.flatMap(({ key, value }) => {
    try {
      return decode(value, fromUtf8(key)) ?? [];
    } catch (error) {
      if (KelpieError.from(error).code !== 'corrupted') throw error;
      return [];
    }
  });
}

/**
 * The actors that are placed on a node, sorted by name, at most `limit`. `after` is the last actor of the page before.
 * Errors: `store-unavailable`.
 */
export async function actorsPlacedOn(runtime: Runtime, node: NodeId, limit: number, after?: ActorKey): Promise<readonly ActorRef[]> {
  const { begin, end } = registryKeys.heldBy(node);
  const from = after === undefined ? begin : nextKey(registryKeys.held(node, after));
  const { value } = await inTransaction(runtime, `actors of node ${node}`, (transaction) =>
    readRange(transaction.snapshot, from, end, limit),
  );
  return value.map(({ key }) => parseActorKey(heldActorName(fromUtf8(key), node)));
}

/** The placement of an actor; undefined when no node owns it. Errors: `store-unavailable`, `corrupted`. */
export async function findPlacement(runtime: Runtime, actor: ActorRef): Promise<Placement | undefined> {
  const { value } = await inTransaction(runtime, `look-up of ${actor.key}`, async (transaction) =>
    placementRecord.decode(await transaction.snapshot.get(registryKeys.placement(actor.key)), actor.key),
  );
  return value;
}
