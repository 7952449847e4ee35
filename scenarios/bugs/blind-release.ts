/** A release does not check who holds the actor. A late one takes the actor from the node that has claimed it meanwhile. */
import { registryKeys } from '../../src/kelpie/storage/keys.js';
import { leaseRecord, nodeRecord } from '../../src/kelpie/storage/records.js';
import type { ReleaseActors } from '../../src/kelpie/ownership/releases.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';

const releaseWithoutCheck: ReleaseActors = async (runtime, releases) => {
  const { value, version } = await inTransaction(runtime, `release of ${releases.length} actors`, async (transaction) => {
    const nodeKey = registryKeys.node(runtime.node);
    const record = nodeRecord.decode(await transaction.get(nodeKey), runtime.node);
    let count = record?.count ?? 0;
    const released: { readonly actor: string; readonly token: number; readonly count: number }[] = [];
    for (const { actor, keys } of releases) {
      const held = registryKeys.held(runtime.node, actor.key);
      const lease = leaseRecord.decode(await transaction.get(keys.lease), actor.key);
      // The count includes only actors that this node still holds.
      if ((await transaction.get(held)) !== undefined) count -= 1;
      transaction.clear(held);
      transaction.clear(keys.placement);
      if (lease !== undefined) transaction.set(keys.lease, leaseRecord.encode({ ...lease, holder: '', version: lease.version + 1 }));
      released.push({ actor: actor.key, token: lease?.token ?? 0, count });
    }
    if (record !== undefined && count !== record.count) transaction.set(nodeKey, nodeRecord.encode({ ...record, count }));
    return released;
  });
  for (const { actor, token, count } of value) runtime.emitter.emit({ type: 'claim.release', actor, token, version, count });
};

export const blindRelease = kelpieBug({
  id: 'blind-release',
  summary: 'A late release takes the actor from the node that holds it by then',
  spec: { module: 'KelpieSingleActivation', config: 'BlindRelease' },
  parts: () => ({ release: releaseWithoutCheck }),
});
