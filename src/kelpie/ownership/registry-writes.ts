/** Every write of a lease or of a node's record goes through here, so that each is checked against the record that it replaces. */
import type { Micros, Transaction } from '../../core/ports.js';
import type { Runtime } from '../runtime.js';
import { registryKeys } from '../storage/keys.js';
import { type Lease, leaseRecord, type NodeRecord, nodeRecord } from '../storage/records.js';
import type { ActorKey } from '../values/ids.js';

/** A new claim, by this node or for the target of a move. */
export function grantLease({ emitter }: Runtime, transaction: Transaction, actor: ActorKey, before: Lease | undefined, after: Lease): void {
  emitter.assert(after.token === (before?.token ?? 0) + 1, 'each claim has the next token', actor);
  emitter.assert(after.holder !== '' && after.life > 0 && after.version === 1, 'a new lease has a holder and the first version', actor);
  emitter.assert(after.expires - after.acquired === after.micros, 'a new lease shows its whole length', actor);
  transaction.set(registryKeys.lease(actor), leaseRecord.encode(after));
}

/** A renewal, or the end of a claim. */
export function changeLease({ emitter }: Runtime, transaction: Transaction, actor: ActorKey, before: Lease, after: Lease): void {
  emitter.assert(after.token === before.token && after.micros === before.micros, 'a lease keeps its token and its length', actor);
  emitter.assert(after.version === before.version + 1, 'each change of a lease has the next version', actor);
  emitter.assert(before.holder !== '' && [before.holder, ''].includes(after.holder), 'only a claim gives a lease a holder', actor);
  emitter.assert(before.lost !== true || after.lost === true, 'only a claim forgets that a holder was lost', actor);
  transaction.set(registryKeys.lease(actor), leaseRecord.encode(after));
}

export function changeNode({ emitter }: Runtime, transaction: Transaction, before: NodeRecord, change: Partial<NodeRecord>): void {
  const after = { ...before, ...change };
  emitter.assert(after.count >= 0 && after.count <= after.capacity, 'the count of a node is within its capacity');
  emitter.assert(before.status !== 'failed' || after.count <= before.count, 'a failed node gets no actor');
  emitter.assert(before.status !== 'failed' || after.status === 'failed', 'a failed incarnation stays failed');
  transaction.set(registryKeys.node(before.node), nodeRecord.encode(after));
}

/** The proof in `lease-judge.ts` needs this of every claim and renewal. */
export function assertTerm({ emitter, config }: Runtime, actor: ActorKey, startMicros: Micros, untilMicros: Micros): void {
  emitter.assert(
    untilMicros - startMicros + config.leaseGraceMicros + config.leaseSkewMicros === config.leaseMicros,
    'a term leaves exactly the grace period and the skew of its lease',
    actor,
  );
}
