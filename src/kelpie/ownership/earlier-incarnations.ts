/** Removes the placements that earlier incarnations of this node left in the registry. */
import type { Bytes, Transaction } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { type ActorKey, parseActorKey } from '../values/ids.js';
import { fromUtf8 } from '../values/json.js';
import { heldActorName, nextKey, registryKeys } from '../storage/keys.js';
import { ACTORS_PER_TRANSACTION_MAX } from '../settings/limits.js';
import { placementRecord } from '../storage/records.js';
import { orDamage } from './registry-reads.js';
import type { Runtime } from '../runtime.js';
import { inTransaction, readRange } from '../storage/store.js';
import { batchSize } from '../buggify.js';

/**
 * Removes every placement of an earlier incarnation of this node. No such process can still serve: `namesakes.ts` has made sure of
 * that, and the fence refuses the commits of one that hangs. Damaged records are left as they are. Errors: `store-unavailable`.
 */
export async function sweepEarlierIncarnations(runtime: Runtime): Promise<void> {
  let from: Bytes | undefined = registryKeys.heldBy(runtime.node).begin;
  while (from !== undefined) from = await sweepPage(runtime, from);
}

/** Returns where the next page begins. */
async function sweepPage(runtime: Runtime, from: Bytes): Promise<Bytes | undefined> {
  const { end } = registryKeys.heldBy(runtime.node);
  const sweep = async (transaction: Transaction) => {
    const items = await readRange(transaction.snapshot, from, end, batchSize(runtime.platform, ACTORS_PER_TRANSACTION_MAX));
    const swept: { readonly actor: ActorKey; readonly earlierLife: number }[] = [];
    await Promise.all(
      items.map(async ({ key }) => {
        const actor = parseActorKey(heldActorName(fromUtf8(key), runtime.node)).key;
        const placementKey = registryKeys.placement(actor);
        const placement = await orDamage(transaction.get(placementKey).then((stored) => placementRecord.decode(stored, actor)));
        if (placement instanceof KelpieError) return;
        if (placement?.node === runtime.node && placement.life >= runtime.incarnation) return;
        transaction.clear(key);
        if (placement?.node !== runtime.node) return;
        runtime.emitter.assert(
          placement.node === runtime.node && placement.life < runtime.incarnation,
          'a sweep removes only placements of earlier incarnations',
          actor,
        );
        transaction.clear(placementKey);
        swept.push({ actor, earlierLife: placement.life });
      }),
    );
    return { swept, last: items[items.length - 1]?.key };
  };
  // In the lane, because callers may want some of these actors at the same time.
  const { value, version } = await runtime.registryLane.run(() => inTransaction(runtime, `sweep of node ${runtime.node}`, sweep));
  for (const { actor, earlierLife } of value.swept) runtime.emitter.emit({ type: 'node.sweep', actor, earlierLife, version });
  return value.last === undefined ? undefined : nextKey(value.last);
}
