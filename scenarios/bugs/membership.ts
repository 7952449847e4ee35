/** The known bugs of membership, failover and migration. */
import { importing, type KelpieBug } from './bug.js';

export const membershipBugs: readonly KelpieBug[] = [
  /** A migration starts the actor on the target before the source has stopped it and before the registry names the target. */
  {
    id: 'activate-before-move',
    summary: 'A migration starts the actor on the target before the source has stopped it',
    spec: { module: 'KelpieMigration', config: 'ActivateBeforeMove' },
    violates: 'single-activation-during-migration',
    scenarios: ['migration'],
    edits: [
      {
        file: 'migration/migration-steps.ts',
        original: "['prepare', 'stop', 'transfer', 'move']",
        replacement: "['prepare', 'transfer', 'start', 'stop', 'move']",
      },
      { file: 'migration/migration-steps.ts', original: 'await steps.start();', replacement: '' },
      {
        file: 'ownership/claims.ts',
        original: 'const claimedAt =',
        replacement: `
          if (request.startMicros !== undefined && reading?.decision === 'existing') {
            const token = (reading.lease?.token ?? 0) + 1;
            const placement = placementRecord.encode({ node: runtime.node, life: runtime.incarnation, claim: request.claim, generation: token });
            return { kind: 'held', held: heldClaim(runtime, request, token, placement, request.startMicros, 'none', undefined) };
          }
          const claimedAt =`,
      },
    ],
  },
  /** A failed member is queued for failover, but the queue is emptied without releasing its actors. */
  {
    id: 'failover-noop',
    summary: 'A failed node is detected, but its actors are not released',
    violates: 'failover-is-executed',
    scenarios: ['false-suspicions', 'aimed-crashes'],
    edits: [{ file: 'membership/membership.ts', original: 'await failOver(runtime, term, failover)', replacement: 'await { waiting: 0 }' }],
  },
  /**
   * Failover does not wait for leases: the actors of a member that misses heartbeats are released while it still holds them and serves calls.
   */
  {
    id: 'heartbeat-lease-uncoordinated',
    summary: 'Actors of a node that misses heartbeats are released while its leases are valid',
    spec: { module: 'KelpieRegistry', config: 'SweepBeforeExpiry' },
    violates: 'lease-exclusivity',
    scenarios: ['false-suspicions', 'split-brain'],
    edits: [
      { file: 'membership/failover.ts', original: 'mayReplace(runtime, key, lease, endedMicros) === undefined', replacement: 'false' },
    ],
  },
  /** A node that joins goes through the list of seed nodes without sending them a request. */
  {
    id: 'join-noop',
    summary: 'A node that joins contacts none of the seed nodes',
    violates: 'liveness',
    scenarios: ['false-suspicions'],
    edits: [{ file: 'membership/ask-seeds.ts', original: 'for (const seed of seeds) {', replacement: 'for (const seed of []) {' }],
  },
  /**
   * A migration that fails before the move is not rolled back. The source has stopped the actor, the target does not start it, and the source
   * keeps the lease.
   */
  {
    id: 'migration-no-abort',
    summary: 'A failed migration leaves the actor stopped on both nodes',
    spec: { module: 'KelpieMigration', config: 'NoAbort' },
    violates: 'migration-rollback',
    scenarios: ['failing-links', 'failing-commits', 'migration'],
    edits: [{ file: 'migration/migration-steps.ts', original: 'steps.abort(step, KelpieError.from(error));', replacement: '' }],
  },
  /** A candidate needs no vote but its own, so that each side of a partition elects a primary. */
  {
    id: 'quorumless-election',
    summary: 'A node is elected primary without a majority',
    spec: { module: 'KelpieClusterMembership', config: 'ElectWithoutQuorum' },
    violates: 'no-split-brain',
    scenarios: ['false-suspicions', 'split-brain'],
    edits: [{ file: 'membership/changes.ts', original: 'reached * 2 > voters', replacement: 'reached > 0' }],
  },
  /** A node that receives a heartbeat marks the sender as active, even if the sender has been failed over meanwhile. */
  {
    id: 'racy-heartbeat',
    summary: 'A late heartbeat marks a failed node as active again',
    spec: { module: 'KelpieRegistry', config: 'RacyHeartbeat' },
    violates: 'heartbeat-status-sync',
    scenarios: ['false-suspicions', 'split-brain'],
    edits: [
      importing('membership/membership.ts', 'inTransaction', '../storage/store.js'),
      importing('membership/membership.ts', 'readNode', '../ownership/registry-reads.js'),
      importing('membership/membership.ts', 'registryKeys', '../storage/keys.js'),
      importing('membership/membership.ts', 'nodeRecord', '../storage/records.js'),
      {
        file: 'membership/membership.ts',
        original: "runtime.emitter.emit({ type: 'heartbeat.late', member: from, nodeLife: life });",
        replacement: `
          runtime.emitter.emit({ type: 'heartbeat.late', member: from, nodeLife: life });
          const revive = async (transaction) => {
            const record = await readNode(transaction, from);
            if (record?.life === life) transaction.set(registryKeys.node(from), nodeRecord.encode({ ...record, status: 'active' }));
          };
          void this.#attempt(runtime, () => inTransaction(runtime, 'heartbeat of ' + from, revive));`,
      },
    ],
  },
  /** An election counts the votes in one transaction and records the primary in another one, without a second check. */
  {
    id: 'split-election',
    summary: 'An election counts the votes and records the primary in separate transactions',
    spec: { module: 'KelpieClusterMembership', config: 'SplitElectionTransaction' },
    violates: 'term-monotonic',
    scenarios: ['false-suspicions', 'failing-nodes'],
    edits: [
      importing('membership/changes.ts', 'currentView', './view.js'),
      {
        file: 'membership/changes.ts',
        original: 'let votes: ReturnType<typeof countVotes>;',
        replacement: 'const votes = countVotes(runtime, await currentView(runtime), candidacy); if (votes === undefined) return undefined;',
      },
      { file: 'membership/changes.ts', original: 'votes = countVotes(runtime, view, candidacy);', replacement: '' },
    ],
  },
];
