/**
 * The replaceable parts of the runtime: every decision on which its guarantees rest. `correctParts` is the runtime; a known bug is
 * `correctParts` with one or two parts replaced. Nothing but the parts and the configuration changes how a node behaves.
 */
import type { Clock } from '../core/ports.js';
import { releaseFailed, saveOnDeactivate } from './actor/activation.js';
import { loadActor, rollback, storesDerived } from './actor/actor-memory.js';
import { indexAgents } from './agents/agent-index.js';
import { type AgentParts, agentParts } from './agents/agent-parts.js';
import { shareDelivery } from './calls/call.js';
import { claimActors, hasRoom } from './ownership/claims.js';
import { commitWrites, outcomeLog, readFence, resolveCommit } from './storage/commit.js';
import type { KelpieConfig } from './settings/config.js';
import type { DispatcherParts } from './calls/dispatcher.js';
import { type SweepEarlierIncarnations, sweepEarlierIncarnations } from './ownership/earlier-incarnations.js';
import { type Admission, CountingAdmission, CountingIntake, type Intake } from './calls/intake.js';
import { ClusterClock } from './storage/cluster-clock.js';
import { makeBufferedKv } from './storage/kv.js';
import { type ExpireOutcomes, expireOutcomes } from './storage/outcome-expiry.js';
import { Lane, type TaskLane } from './primitives/lane.js';
import { monotonicLeaseTerm, ObservingLeaseJudge } from './ownership/lease-judge.js';
import { type RenewalParts, renewLeases } from './ownership/lease-renewal.js';
import { type MembershipParts, membershipParts } from './membership/membership-parts.js';
import { type MigrationParts, migrationParts } from './migration/migration-parts.js';
import { type RegisterNode, registerNode } from './ownership/node-registration.js';
import { type PlacementParts, placementStrategies } from './ownership/placement.js';
import { isPlacedBy, releaseActors, type ReleaseParts } from './ownership/releases.js';
import { isCurrent, makeReminders, reminderTime } from './reminders/invocation-reminders.js';
import { ReminderClock } from './reminders/reminder-clock.js';
import { writeReminders } from './reminders/reminder-writes.js';
import { callForReminder, type ReminderServiceParts } from './reminders/reminders.js';
import { afterFailedForward } from './calls/routed-call.js';
import { type SandboxParts, sandboxParts } from './sandboxes/sandbox-parts.js';
import { LatchedStopSignal, type StopSignal } from './primitives/stop-signal.js';
import { awaitsTrial, retryRemoval } from './actor/trials.js';
import { neededAfter } from './actor/overload.js';
import { type AnnounceDeparture, announceDeparture } from './calls/departure.js';

/** Each file declares the parts that it uses; this is all of them, and those that only the node itself uses. */
export interface KelpieParts
  extends DispatcherParts,
    RenewalParts,
    ReleaseParts,
    PlacementParts,
    MembershipParts,
    MigrationParts,
    ReminderServiceParts,
    SandboxParts,
    AgentParts {
  readonly register: RegisterNode;
  readonly sweep: SweepEarlierIncarnations;
  readonly expireOutcomes: ExpireOutcomes;
  /** Orders the claims and releases of a node. */
  readonly registryLane: () => TaskLane;
  readonly intake: (config: KelpieConfig) => Intake;
  readonly admission: (config: KelpieConfig) => Admission;
  readonly clusterClock: (clock: Clock) => ClusterClock;
  readonly reminderClock: (clock: Clock) => ReminderClock;
  readonly announceDeparture: AnnounceDeparture;
  readonly stopSignal: () => StopSignal;
}

export const correctParts: KelpieParts = {
  ...membershipParts,
  ...migrationParts,
  ...agentParts,
  ...sandboxParts,
  // Registry, each part one transaction.
  register: registerNode,
  sweep: sweepEarlierIncarnations,
  claim: claimActors,
  hasRoom,
  release: releaseActors,
  isPlacedBy,
  renew: renewLeases,
  registryLane: () => new Lane(),
  // Leases, as their holders and as other nodes count them.
  leaseTerm: monotonicLeaseTerm,
  leaseJudge: (clock, leasesMax) => new ObservingLeaseJudge(clock, leasesMax),
  retryRemoval,
  awaitsTrial,
  // Activation, from the first read to the last write.
  readValue: (transaction, key) => transaction.get(key),
  load: loadActor,
  releaseFailed,
  awaitsMailbox: () => true,
  deactivate: saveOnDeactivate,
  // Invocation and commit.
  kv: makeBufferedKv,
  rollback,
  storesDerived,
  logThrown: () => undefined,
  withoutCredentials: (text) => text,
  awaitStoppedCode: (ended) => ended,
  fence: readFence,
  commit: commitWrites,
  resolve: resolveCommit,
  outcomes: outcomeLog,
  expireOutcomes,
  clusterClock: (clock) => new ClusterClock(clock),
  index: indexAgents,
  // Reminders.
  reminders: makeReminders,
  isCurrent,
  reminderClock: (clock) => new ReminderClock(clock),
  reminderTime,
  writeReminders,
  callForReminder,
  // Calls.
  intake: (config) => new CountingIntake(config.mailbox),
  admission: (config) => new CountingAdmission(config.pendingPerActor),
  afterFailedForward,
  shareDelivery,
  neededAfter,
  place: (config) => placementStrategies[config.placement],
  // Shutdown.
  announceDeparture,
  stopSignal: () => new LatchedStopSignal(),
};
