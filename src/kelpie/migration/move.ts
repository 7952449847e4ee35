/**
 * The deciding step of a migration: one transaction moves the placement, the lease, the index entry and the counts from one node to the
 * other.
 */
import type { Micros, NodeId } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { registryKeys } from '../storage/keys.js';
import { HELD_RECORD, leaseRecord, placementRecord } from '../storage/records.js';
import { readNode } from '../ownership/registry-reads.js';
import type { Runtime } from '../runtime.js';
import { inTransaction } from '../storage/store.js';
import { changeNode, grantLease } from '../ownership/registry-writes.js';
import type { HeldClaim } from '../ownership/held-claim.js';

/** What the target answered when it agreed. */
export interface MoveTarget {
  readonly node: NodeId;
  readonly life: number;
  /** Name of the claim that the move writes for the target. */
  readonly claim: string;
  /** Length of the target's leases. */
  readonly leaseMicros: Micros;
}

export interface Moved {
  /** Fencing token of the target. */
  readonly token: number;
  /** Version of the commit; -1 when its answer was lost and a later read found it applied. */
  readonly version: number;
}

/**
 * Moves a claim of this node to the target, which counts its lease from before the move. The actor must be stopped. Errors: `lease-lost`,
 * `node-unavailable`, `overloaded` (nothing was moved), `store-unavailable` (it may have been moved), `corrupted`.
 */
export async function movePlacement(runtime: Runtime, held: HeldClaim, target: MoveTarget): Promise<Moved> {
  const { keys, actor } = held;
  const { value: token, version } = await inTransaction(runtime, `move of ${actor.key} to ${target.node}`, async (transaction) => {
    const [stored, storedLease, source, destination] = await Promise.all([
      transaction.get(keys.placement),
      transaction.get(keys.lease),
      readNode(transaction, runtime.node),
      readNode(transaction, target.node),
    ]);
    const placement = placementRecord.decode(stored, actor.key);
    const lease = leaseRecord.decode(storedLease, actor.key);
    if (placement?.claim === target.claim) return placement.generation;
    if (placement?.claim !== held.claim || lease === undefined) {
      throw new KelpieError('lease-lost', `${actor.key} is held by another claim than the one that node ${runtime.node} was moving`);
    }
    if (destination?.life !== target.life || destination.status !== 'active') {
      throw new KelpieError('node-unavailable', `incarnation ${target.life} of ${target.node}, which would take ${actor.key}, has ended`);
    }
    if (destination.count >= destination.capacity) {
      throw new KelpieError('overloaded', `node ${target.node} has no capacity for this actor`);
    }
    const next = lease.token + 1;
    const acquired = runtime.platform.clock.wallMicros();
    transaction.set(
      keys.placement,
      placementRecord.encode({ node: target.node, life: target.life, claim: target.claim, generation: next }),
    );
    grantLease(runtime, transaction, actor.key, lease, {
      holder: target.node,
      life: target.life,
      token: next,
      version: 1,
      micros: target.leaseMicros,
      acquired,
      expires: acquired + target.leaseMicros,
      ...(held.trials === 'none' ? {} : { lost: true }),
    });
    transaction.clear(registryKeys.held(runtime.node, actor.key));
    transaction.set(registryKeys.held(target.node, actor.key), HELD_RECORD);
    changeNode(runtime, transaction, destination, { count: destination.count + 1 });
    if (source?.life === placement.life) changeNode(runtime, transaction, source, { count: source.count - 1 });
    return next;
  });
  runtime.emitter.assert(token === held.token + 1 && target.node !== runtime.node, 'a move gives another node the next token', actor.key);
  return { token, version };
}
