/**
 * Removes the records of nodes that are gone, so that deployments which give every node a new name do not fill the registry. A few are kept,
 * because most names come back.
 *
 * A name that comes back later starts above the highest incarnation that was ever removed. So no incarnation is used twice, and neither are
 * the names of claims and requests that contain it. The record of a node stays as long as actors are placed on it.
 */
import type { ReadTransaction, Transaction } from '../../core/ports.js';
import { nextKey, registryKeys } from '../storage/keys.js';
import { readSign, type SilenceJudge } from './presence.js';
import { type NodeRecord, removedRecord } from '../storage/records.js';
import { readNodes } from './registry-reads.js';
import type { Runtime } from '../runtime.js';
import { readRange } from '../storage/store.js';

export interface Remaining {
  /** Number of nodes whose records remain. */
  readonly nodes: number;
  readonly removed: readonly NodeRecord[];
  /** The highest incarnation of a removed node, now or earlier. */
  readonly incarnation: number;
}

/**
 * Removes records if more than `goneNodesKept` nodes have left or failed. If the registry is full, also those of nodes that have ended
 * without a word: `silence` must have watched them for long enough. Errors: `corrupted`.
 */
export async function removeGoneNodes(runtime: Runtime, transaction: Transaction, silence: SilenceJudge): Promise<Remaining> {
  // Every claim changes the record of its node. So only the removed ones may cause a conflict, and this record, which is written by every
  // node with a new name.
  const removedBefore = removedRecord.decode(await transaction.get(registryKeys.removed));
  const records = await readNodes(transaction.snapshot);
  const isFull = records.length >= runtime.capacities.nodes;
  const ended = records.filter(({ status }) => status !== 'active');
  const candidates = isFull ? await goneNodes(transaction.snapshot, records, silence) : ended;
  const free = candidates.length > (isFull ? 0 : runtime.config.goneNodesKept) ? await withoutActors(transaction.snapshot, candidates) : [];
  runtime.emitter.assert(
    isFull || free.every(({ status }) => status !== 'active'),
    'only a full registry forgets nodes that have not ended',
  );
  for (const { node } of free) {
    const key = registryKeys.node(node);
    transaction.addReadConflictRange(key, nextKey(key));
    transaction.clear(key);
    transaction.clear(registryKeys.presence(node));
    transaction.clear(registryKeys.termStamp(node));
  }
  const incarnation = Math.max(removedBefore?.life ?? 0, ...free.map(({ life }) => life));
  transaction.set(registryKeys.removed, removedRecord.encode({ life: incarnation }));
  return { nodes: records.length - free.length, removed: free, incarnation };
}

async function goneNodes(
  transaction: ReadTransaction,
  records: readonly NodeRecord[],
  silence: SilenceJudge,
): Promise<readonly NodeRecord[]> {
  const signs = await Promise.all(records.map((record) => readSign(transaction, record.node, record)));
  return records.filter(({ node }, index) => silence.judge(node, signs[index], 0) === 'gone');
}

async function withoutActors(transaction: ReadTransaction, records: readonly NodeRecord[]): Promise<readonly NodeRecord[]> {
  const held = await Promise.all(
    records.map(({ node }) => {
      const { begin, end } = registryKeys.heldBy(node);
      return readRange(transaction, begin, end, 1);
    }),
  );
  return records.filter((_, index) => held[index]?.length === 0);
}
