/** All invariants. A test fails if one is missing here. */
import { activationFindsCommits } from './activation-finds-commits.js';
import { actorLinearizability } from './actor-linearizability.js';
import { agentLinearizability } from './agent-linearizability.js';
import { answersFitRequests } from './answers-fit-requests.js';
import { answersUnderLease } from './answers-under-lease.js';
import { atomicCommit } from './atomic-commit.js';
import { atomicVisibility } from './atomic-visibility.js';
import { auditsMatchRequests } from './audits-match-requests.js';
import { boundedQueues } from './bounded-queues.js';
import { bufferEmptyWhenIdle } from './buffer-empty-when-idle.js';
import { callsAreNotOvertaken } from './calls-are-not-overtaken.js';
import { callsEndInTime } from './calls-end-in-time.js';
import { cancelledRemindersStaySilent } from './cancelled-reminders-stay-silent.js';
import { capacityBounds } from './capacity-bounds.js';
import { capacityConsistency } from './capacity-consistency.js';
import { checkpointAtomicity } from './checkpoint-atomicity.js';
import { checkpointStateConsistency } from './checkpoint-state-consistency.js';
import { claimsEndOnce } from './claims-end-once.js';
import { claimsShareTransactions } from './claims-share-transactions.js';
import { closedIntake } from './closed-intake.js';
import { configurationAtomicity } from './configuration-atomicity.js';
import { conflictDetection } from './conflict-detection.js';
import { conservation } from './conservation.js';
import { consistentHolder } from './consistent-holder.js';
import { countsMatchSettings } from './counts-match-settings.js';
import { deadlinesArePassedOn } from './deadlines-are-passed-on.js';
import { durability } from './durability.js';
import { durableOnSuccess } from './durable-on-success.js';
import { exactlyOnce } from './exactly-once.js';
import { exactlyOnceExecution } from './exactly-once-execution.js';
import { failoverIsExecuted } from './failover-is-executed.js';
import { failoverWaitsCheaply } from './failover-waits-cheaply.js';
import { failuresHaveACause } from './failures-have-a-cause.js';
import { fencingTokenMonotonic } from './fencing-token-monotonic.js';
import { gracePeriodRespected } from './grace-period-respected.js';
import { gracefulDeactivation } from './graceful-deactivation.js';
import { heartbeatStatusSync } from './heartbeat-status-sync.js';
import { idempotency } from './idempotency.js';
import { idempotencyGuarantee } from './idempotency-guarantee.js';
import { idleTimeoutRespected } from './idle-timeout-respected.js';
import type { Invariant } from './invariant.js';
import { joinAtomicity } from './join-atomicity.js';
import { leaseExclusivity } from './lease-exclusivity.js';
import { leaseMarginsAreKept } from './lease-margins-are-kept.js';
import { leaseUniqueness } from './lease-uniqueness.js';
import { leaseValidityIfActive } from './lease-validity-if-active.js';
import { leasesAreRenewed } from './leases-are-renewed.js';
import { leasesAreTakenOver } from './leases-are-taken-over.js';
import { leavingIsRecorded } from './leaving-is-recorded.js';
import { lifecycleOrdering } from './lifecycle-ordering.js';
import { membershipConsistency } from './membership-consistency.js';
import { memoryReturns } from './memory-returns.js';
import { messagesAreFound } from './messages-are-found.js';
import { messagesAsRecorded } from './messages-as-recorded.js';
import { migrationAtomicity } from './migration-atomicity.js';
import { migrationRollback } from './migration-rollback.js';
import { monotonicity } from './monotonicity.js';
import { movesAreCarriedOut } from './moves-are-carried-out.js';
import { movesCoolDown } from './moves-cool-down.js';
import { noEffectOnFailure } from './no-effect-on-failure.js';
import { noLeak } from './no-leak.js';
import { noLostWakeUp } from './no-lost-wake-up.js';
import { noPartialState } from './no-partial-state.js';
import { noResurrection } from './no-resurrection.js';
import { noSandboxIsLeft } from './no-sandbox-is-left.js';
import { noSplitBrain } from './no-split-brain.js';
import { noStateLoss } from './no-state-loss.js';
import { noZombieComplete } from './no-zombie-complete.js';
import { noZombieWrite } from './no-zombie-write.js';
import { oneCallAtATime } from './one-call-at-a-time.js';
import { periodsAreKept } from './periods-are-kept.js';
import { placementAgreesWithActivation } from './placement-agrees-with-activation.js';
import { placementFollowsItsStrategy } from './placement-follows-its-strategy.js';
import { readAfterWrite } from './read-after-write.js';
import { readYourWrites } from './read-your-writes.js';
import { recoveryCompleteness } from './recovery-completeness.js';
import { registryAgrees } from './registry-agrees.js';
import { registryPlacementConsistency } from './registry-placement-consistency.js';
import { remindersAreNotEarly } from './reminders-are-not-early.js';
import { remindersAreNotLost } from './reminders-are-not-lost.js';
import { remindersFireOnce } from './reminders-fire-once.js';
import { renewalRequiresOwnership } from './renewal-requires-ownership.js';
import { retriesAreBounded } from './retries-are-bounded.js';
import { rollbackCorrectness } from './rollback-correctness.js';
import { sandboxStateConsistency } from './sandbox-state-consistency.js';
import { sandboxesAreNotShared } from './sandboxes-are-not-shared.js';
import { sandboxesEndWithTheirActor } from './sandboxes-end-with-their-actor.js';
import { sequenceGapFree } from './sequence-gap-free.js';
import { serializableIsolation } from './serializable-isolation.js';
import { servedCallsDoNotRunAgain } from './served-calls-do-not-run-again.js';
import { shutdownAnswersCalls } from './shutdown-answers-calls.js';
import { silentOwnersAreLeft } from './silent-owners-are-left.js';
import { singleActivation } from './single-activation.js';
import { singleActivationDuringMigration } from './single-activation-during-migration.js';
import { singleActivationPlacementConsistency } from './single-activation-placement-consistency.js';
import { snapshotReads } from './snapshot-reads.js';
import { stateConsistency } from './state-consistency.js';
import { statusConsistency } from './status-consistency.js';
import { stepsArePrompt } from './steps-are-prompt.js';
import { stopsInTime } from './stops-in-time.js';
import { storeHoldsCommits } from './store-holds-commits.js';
import { strictSerializability } from './strict-serializability.js';
import { termMonotonic } from './term-monotonic.js';
import { timeoutsAreEnforced } from './timeouts-are-enforced.js';
import { transactionAtomicity } from './transaction-atomicity.js';
import { untouchedJournalsAreUsable } from './untouched-journals-are-usable.js';
import { waitsAreKept } from './waits-are-kept.js';
import { workSucceeds } from './work-succeeds.js';

export const invariants: readonly Invariant[] = [
  activationFindsCommits,
  actorLinearizability,
  agentLinearizability,
  answersFitRequests,
  answersUnderLease,
  atomicCommit,
  atomicVisibility,
  auditsMatchRequests,
  boundedQueues,
  bufferEmptyWhenIdle,
  callsAreNotOvertaken,
  callsEndInTime,
  cancelledRemindersStaySilent,
  capacityBounds,
  capacityConsistency,
  checkpointAtomicity,
  checkpointStateConsistency,
  claimsEndOnce,
  claimsShareTransactions,
  closedIntake,
  configurationAtomicity,
  conflictDetection,
  conservation,
  consistentHolder,
  countsMatchSettings,
  deadlinesArePassedOn,
  durability,
  durableOnSuccess,
  exactlyOnceExecution,
  exactlyOnce,
  failoverIsExecuted,
  failoverWaitsCheaply,
  failuresHaveACause,
  fencingTokenMonotonic,
  gracePeriodRespected,
  gracefulDeactivation,
  heartbeatStatusSync,
  idempotencyGuarantee,
  idempotency,
  idleTimeoutRespected,
  joinAtomicity,
  leaseExclusivity,
  leaseMarginsAreKept,
  leaseUniqueness,
  leaseValidityIfActive,
  leasesAreRenewed,
  leasesAreTakenOver,
  leavingIsRecorded,
  lifecycleOrdering,
  membershipConsistency,
  memoryReturns,
  messagesAreFound,
  messagesAsRecorded,
  migrationAtomicity,
  migrationRollback,
  monotonicity,
  movesAreCarriedOut,
  movesCoolDown,
  noEffectOnFailure,
  noLeak,
  noLostWakeUp,
  noPartialState,
  noResurrection,
  noSandboxIsLeft,
  noSplitBrain,
  noStateLoss,
  noZombieComplete,
  noZombieWrite,
  oneCallAtATime,
  periodsAreKept,
  placementAgreesWithActivation,
  placementFollowsItsStrategy,
  readAfterWrite,
  readYourWrites,
  recoveryCompleteness,
  registryAgrees,
  registryPlacementConsistency,
  remindersAreNotEarly,
  remindersAreNotLost,
  remindersFireOnce,
  renewalRequiresOwnership,
  retriesAreBounded,
  rollbackCorrectness,
  sandboxStateConsistency,
  sandboxesAreNotShared,
  sandboxesEndWithTheirActor,
  sequenceGapFree,
  serializableIsolation,
  servedCallsDoNotRunAgain,
  shutdownAnswersCalls,
  silentOwnersAreLeft,
  singleActivationDuringMigration,
  singleActivationPlacementConsistency,
  singleActivation,
  snapshotReads,
  stateConsistency,
  statusConsistency,
  stepsArePrompt,
  stopsInTime,
  storeHoldsCommits,
  strictSerializability,
  termMonotonic,
  timeoutsAreEnforced,
  transactionAtomicity,
  untouchedJournalsAreUsable,
  waitsAreKept,
  workSucceeds,
];
