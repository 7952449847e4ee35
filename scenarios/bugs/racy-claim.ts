/**
 * A claim checks in one transaction whether the actor is free and takes it in another one, without a second check. Two nodes that check at
 * the same time both take it.
 */
import type { Transaction } from '../../src/core/ports.js';
import {
  type ClaimActors,
  type ClaimReading,
  type ClaimRequest,
  type ClaimResult,
  decideClaim,
  emitClaimed,
  type NodeCounts,
  readActor,
  readOwnRecord,
  writeClaim,
  writeCounts,
} from '../../src/kelpie/ownership/claims.js';
import { readNode } from '../../src/kelpie/ownership/registry-reads.js';
import { leaseRecord } from '../../src/kelpie/storage/records.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';

type Runtime = Parameters<ClaimActors>[0];

interface Check {
  readonly request: ClaimRequest;
  readonly reading: ClaimReading;
}

type SecondCheck = (transaction: Transaction, check: Check) => Promise<boolean>;

const isLeaseUnchanged: SecondCheck = async (transaction, { request, reading }) => {
  const lease = leaseRecord.decode(await transaction.get(request.keys.lease), request.actor.key);
  return lease?.token === reading.lease?.token && lease?.version === reading.lease?.version;
};

/** Reads the records of actors, and decides about each as if it were the only one. Writes nothing. */
async function readClaims(runtime: Runtime, transaction: Transaction, requests: readonly ClaimRequest[]): Promise<readonly Check[]> {
  const read = async (request: ClaimRequest) => ({
    request,
    stored: await readActor(runtime, transaction, request, (node) => readNode(transaction, node)),
  });
  const [ownRecord, found] = await Promise.all([readOwnRecord(runtime, transaction), Promise.all(requests.map(read))]);
  const readVersion = await transaction.getReadVersion();
  return found.map(({ request, stored }) => ({
    request,
    reading: decideClaim(runtime, request, stored, ownRecord, new Map(), readVersion),
  }));
}

/** Undefined if the node may take the actor. */
function rejectionOf({ decision, target }: ClaimReading): ClaimResult | undefined {
  if (decision === 'existing') return { kind: 'existing', owner: target };
  if (decision === 'elsewhere') return { kind: 'elsewhere', node: target };
  return decision === 'no-capacity' ? { kind: 'no-capacity' } : undefined;
}

/** Gives the runtime for further transactions of a claim that begins now. Together they have the timeout of one. */
function sharingTimeout(runtime: Runtime): () => Runtime {
  const { config, platform } = runtime;
  const endMicros = platform.clock.monotonicMicros() + config.storeMicros;
  return () => {
    const storeMicros = Math.max(1, endMicros - platform.clock.monotonicMicros());
    return Object.create(runtime, { config: { value: { ...config, storeMicros } } }) as Runtime;
  };
}

/** Takes actors that were found free. Undefined where the correct claim has to decide: after a retry, or if this node may take no more. */
async function take(
  runtime: Runtime,
  what: string,
  free: readonly Check[],
  startMicros: number,
  isStillFree: SecondCheck,
): Promise<ReadonlyMap<ClaimRequest, ClaimResult> | undefined> {
  let attempts = 0;
  const { value, version } = await inTransaction(runtime, what, async (transaction) => {
    if (attempts++ > 0) return undefined;
    const [ownRecord, ...areFree] = await Promise.all([
      readNode(transaction, runtime.node),
      ...free.map((check) => isStillFree(transaction, check)),
    ]);
    if (ownRecord?.life !== runtime.incarnation || ownRecord.status === 'failed' || areFree.includes(false)) return undefined;
    if (!runtime.parts.hasRoom(ownRecord, free.length - 1)) return undefined;
    const counts: NodeCounts = new Map();
    const claims = [];
    for (const { request, reading } of free) {
      const former = reading.formerOwner && (await readNode(transaction, reading.formerOwner.node));
      const formerOwner = former?.life === reading.formerOwner?.life ? former : undefined;
      const held = writeClaim(runtime, transaction, request, { ...reading, ownRecord, formerOwner }, startMicros, counts);
      claims.push({ request, reading, held });
    }
    writeCounts(transaction, counts);
    runtime.termStamps.write(transaction, runtime.node, runtime.incarnation);
    return { claims, count: (counts.get(runtime.node) ?? ownRecord).count };
  });
  if (value === undefined) return undefined;
  for (const { request, reading, held } of value.claims) emitClaimed(runtime, request, held, reading, value.count, version);
  return new Map(value.claims.map(({ request, held }) => [request, { kind: 'held', held }]));
}

const checkThenClaim =
  (claim: ClaimActors, isStillFree: SecondCheck): ClaimActors =>
  async (runtime, requests) => {
    // A migration has written the claim already.
    if (requests.some(({ startMicros }) => startMicros !== undefined)) return claim(runtime, requests);
    const startMicros = runtime.parts.leaseTerm.now(runtime.platform.clock);
    const withTimeLeft = sharingTimeout(runtime);
    const what = `claim of ${requests.map(({ actor }) => actor.key).join(', ')}`;
    const { value: checks } = await inTransaction(runtime, what, (transaction) => readClaims(runtime, transaction, requests));
    const free = checks.filter(({ reading }) => rejectionOf(reading) === undefined);
    const taken = free.length === 0 ? undefined : await take(withTimeLeft(), what, free, startMicros, isStillFree);
    const results = checks.map(({ request, reading }) => rejectionOf(reading) ?? taken?.get(request));
    return results.every((result) => result !== undefined) ? results : claim(withTimeLeft(), requests);
  };

export const racyClaim = kelpieBug({
  id: 'racy-claim',
  summary: 'Two nodes claim an actor at once, because check and claim are separate transactions',
  spec: { module: 'KelpieSingleActivation', config: 'RacyClaim' },
  violates: 'single-activation',
  scenarios: ['single-activation-race'],
  parts: ({ claim }) => ({ claim: checkThenClaim(claim, () => Promise.resolve(true)) }),
  repaired: ({ claim }) => ({ claim: checkThenClaim(claim, isLeaseUnchanged) }),
});
