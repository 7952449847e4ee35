/** All known bugs. A test fails for a file that is missing here. */
import { activateBeforeMove } from './activate-before-move.js';
import { blamedForOutage } from './blamed-for-outage.js';
import { blindRelease } from './blind-release.js';
import { forgottenOperation } from './forgotten-operation.js';
import type { KelpieBug } from './bug.js';
import { callBesideStoppedCode } from './call-beside-stopped-code.js';
import { checkpointSequenceFirst } from './checkpoint-sequence-first.js';
import { checkpointSplit } from './checkpoint-split.js';
import { claimLeak } from './claim-leak.js';
import { createAckBeforePersist } from './create-ack-before-persist.js';
import { deactivateHeals } from './deactivate-heals.js';
import { deactivateWithPending } from './deactivate-with-pending.js';
import { deadOwnerForward } from './dead-owner-forward.js';
import { defaultStateOnReadError } from './default-state-on-read-error.js';
import { deleteAckBeforePersist } from './delete-ack-before-persist.js';
import { expiredEntriesCapacity } from './expired-entries-capacity.js';
import { failoverNoop } from './failover-noop.js';
import { firedTwice } from './fired-twice.js';
import { heartbeatLeaseUncoordinated } from './heartbeat-lease-uncoordinated.js';
import { joinNoop } from './join-noop.js';
import { keptBuffer } from './kept-buffer.js';
import { keptOutcomes } from './kept-outcomes.js';
import { kvWriteThrough } from './kv-write-through.js';
import { lastingOverload } from './lasting-overload.js';
import { lateAfterOutage } from './late-after-outage.js';
import { listBesideWrite } from './list-beside-write.js';
import { lostOnMove } from './lost-on-move.js';
import { lostUpdate } from './lost-update.js';
import { memoryInterleaving } from './memory-interleaving.js';
import { migrationNoAbort } from './migration-no-abort.js';
import { noFencing } from './no-fencing.js';
import { noRollback } from './no-rollback.js';
import { nonAtomicMemoryTxn } from './non-atomic-memory-txn.js';
import { pendingUnbounded } from './pending-unbounded.js';
import { phantomList } from './phantom-list.js';
import { quorumlessElection } from './quorumless-election.js';
import { racyClaim } from './racy-claim.js';
import { racyHeartbeat } from './racy-heartbeat.js';
import { racyLeaseExpiry } from './racy-lease-expiry.js';
import { racyRegister } from './racy-register.js';
import { readFaultAsAbsent } from './read-fault-as-absent.js';
import { reminderAfterEnd } from './reminder-after-end.js';
import { revivedAfterCancel } from './revived-after-cancel.js';
import { sandboxCheckThenAct } from './sandbox-check-then-act.js';
import { sharedResult } from './shared-result.js';
import { shutdownRace } from './shutdown-race.js';
import { shutdownSignalMissed } from './shutdown-signal-missed.js';
import { silentDeparture } from './silent-departure.js';
import { snapshotWeakChecksum } from './snapshot-weak-checksum.js';
import { splitElection } from './split-election.js';
import { splitRenewal } from './split-renewal.js';
import { staleBlobWins } from './stale-blob-wins.js';
import { staleRegistry } from './stale-registry.js';
import { stateOnlyCommit } from './state-only-commit.js';
import { teleportTwice } from './teleport-twice.js';
import { trialForEveryKey } from './trial-for-every-key.js';
import { unknownCommitAsFailure } from './unknown-commit-as-failure.js';
import { unknownCommitBlindRetry } from './unknown-commit-blind-retry.js';
import { unscopedKeys } from './unscoped-keys.js';
import { updateAckBeforePersist } from './update-ack-before-persist.js';
import { volatileIdempotency } from './volatile-idempotency.js';
import { walApplyBeforeSync } from './wal-apply-before-sync.js';
import { walDuplicateKey } from './wal-duplicate-key.js';
import { walEndlessCleanup } from './wal-endless-cleanup.js';
import { walForgottenEnd } from './wal-forgotten-end.js';
import { walNoFsync } from './wal-no-fsync.js';
import { walNoReplay } from './wal-no-replay.js';
import { walPartialReplay } from './wal-partial-replay.js';
import { walPrematureComplete } from './wal-premature-complete.js';
import { walReusedId } from './wal-reused-id.js';
import { wallClockLease } from './wall-clock-lease.js';
import { writeOfDefault } from './write-of-default.js';

export const bugs: readonly KelpieBug[] = [
  activateBeforeMove,
  blamedForOutage,
  blindRelease,
  forgottenOperation,
  callBesideStoppedCode,
  checkpointSequenceFirst,
  checkpointSplit,
  claimLeak,
  createAckBeforePersist,
  deactivateHeals,
  deactivateWithPending,
  deadOwnerForward,
  defaultStateOnReadError,
  deleteAckBeforePersist,
  expiredEntriesCapacity,
  failoverNoop,
  firedTwice,
  heartbeatLeaseUncoordinated,
  joinNoop,
  keptBuffer,
  keptOutcomes,
  kvWriteThrough,
  lastingOverload,
  lateAfterOutage,
  listBesideWrite,
  lostOnMove,
  lostUpdate,
  memoryInterleaving,
  migrationNoAbort,
  noFencing,
  noRollback,
  writeOfDefault,
  nonAtomicMemoryTxn,
  pendingUnbounded,
  phantomList,
  quorumlessElection,
  racyClaim,
  racyHeartbeat,
  racyLeaseExpiry,
  racyRegister,
  readFaultAsAbsent,
  reminderAfterEnd,
  revivedAfterCancel,
  sandboxCheckThenAct,
  sharedResult,
  shutdownRace,
  shutdownSignalMissed,
  silentDeparture,
  snapshotWeakChecksum,
  splitElection,
  splitRenewal,
  staleBlobWins,
  staleRegistry,
  stateOnlyCommit,
  teleportTwice,
  trialForEveryKey,
  unknownCommitAsFailure,
  unknownCommitBlindRetry,
  unscopedKeys,
  updateAckBeforePersist,
  volatileIdempotency,
  walApplyBeforeSync,
  walDuplicateKey,
  walEndlessCleanup,
  walForgottenEnd,
  walNoFsync,
  walNoReplay,
  walPartialReplay,
  walPrematureComplete,
  walReusedId,
  wallClockLease,
];
