/** One group for each spec, with the events that its invariants read. */
import { groupOf } from './group.js';

/**
 * A write-ahead log keeps what it has acknowledged, and replays what has not ended.
 * @example
 * simulation('my system', { invariants: [wal] }, program);
 */
export const wal = groupOf({
  name: 'wal',
  module: 'KelpieWAL',
  main: ['wal.append', 'wal.recover'],
  others: [
    'checkpoint.save',
    'drive.takeover',
    'journal.unusable',
    'lease.renew',
    'node.stop',
    'peer.call',
    'request.accept',
    'wal.cleanup',
    'wal.end',
    'wal.replay',
  ],
});

/**
 * The state and the keys of an actor change together, and a rollback restores them.
 * @example
 * simulation('my system', { invariants: [actorState] }, program);
 */
export const actorState = groupOf({
  name: 'actorState',
  module: 'KelpieActorState',
  main: ['activate.load', 'commit.start', 'rollback'],
  others: [
    'activate.done',
    'commit.conflict',
    'commit.done',
    'commit.fenced',
    'commit.resolved',
    'deactivate.done',
    'deactivate.start',
    'invoke.end',
    'invoke.start',
    'kv.clear',
    'kv.list',
    'kv.read',
    'kv.write',
    'op.ok',
  ],
});

/**
 * One holder at a time works under a lock, and fencing tokens keep out the former ones.
 * @example
 * simulation('my system', { invariants: [singleActivation] }, program);
 */
export const singleActivation = groupOf({
  name: 'singleActivation',
  module: 'KelpieSingleActivation',
  main: ['claim.commit'],
  others: [
    'activate.fail',
    'activate.start',
    'claim.read',
    'claim.release',
    'commit.done',
    'failover.actor',
    'invoke.start',
    'lease.expire-local',
    'lease.judge-expired',
    'lease.lost',
    'lease.renew',
    'migrate.move',
  ],
});

/**
 * An actor serves calls only between its activation and its deactivation.
 * @example
 * simulation('my system', { invariants: [actorLifecycle] }, program);
 */
export const actorLifecycle = groupOf({
  name: 'actorLifecycle',
  module: 'KelpieActorLifecycle',
  main: ['activate.done', 'invoke.start'],
  others: [
    'activate.drop',
    'activate.fail',
    'activate.load',
    'commit.done',
    'commit.resolved',
    'commit.start',
    'deactivate.done',
    'deactivate.start',
    'forward',
    'forward.fail',
    'invoke.end',
    'operation.resume',
    'request.answer',
    'request.duplicate',
  ],
});

/**
 * Requests with idempotency keys take effect once, and later reads see them.
 * @example
 * simulation('my system', { invariants: [agentService] }, program);
 */
export const agentService = groupOf({
  name: 'agentService',
  module: 'KelpieAgentService',
  main: ['agent.create', 'agent.update', 'agent.delete', 'op.ok'],
  others: [
    'activate.load',
    'agent.get',
    'agent.key',
    'commit.conflict',
    'commit.done',
    'commit.fenced',
    'commit.resolved',
    'commit.start',
    'invoke.start',
    'op.fail',
    'op.info',
    'op.invoke',
    'rollback',
  ],
});

/**
 * Checkpoints become visible in one step, and are numbered without gaps.
 * @example
 * simulation('my system', { invariants: [checkpoint] }, program);
 */
export const checkpoint = groupOf({
  name: 'checkpoint',
  module: 'KelpieCheckpoint',
  main: ['checkpoint.save', 'checkpoint.restore'],
  others: ['checkpoint.damaged', 'journal.unusable', 'wal.recover'],
});

/**
 * A cluster has at most one primary in each term.
 * @example
 * simulation('my system', { invariants: [clusterMembership] }, program);
 */
export const clusterMembership = groupOf({
  name: 'clusterMembership',
  module: 'KelpieClusterMembership',
  main: ['member.join', 'member.state', 'primary.elect'],
  others: ['failover.done', 'failover.plan', 'lease.renew', 'primary.stepdown', 'primary.takeover', 'primary.view'],
});

/**
 * Optimistic transactions read from a snapshot, and commit atomically.
 * @example
 * simulation('my system', { invariants: [fdbTransaction] }, program);
 */
export const fdbTransaction = groupOf({
  name: 'fdbTransaction',
  module: 'KelpieFDBTransaction',
  main: ['commit.start', 'kv.read'],
  others: [
    'activate.load',
    'commit.conflict',
    'commit.done',
    'commit.fenced',
    'commit.resolved',
    'deactivate.start',
    'invoke.end',
    'invoke.start',
    'kv.clear',
    'kv.list',
    'kv.write',
    'rollback',
  ],
});

/**
 * Only the holder of a lease renews it and serves under it.
 * @example
 * simulation('my system', { invariants: [lease] }, program);
 */
export const lease = groupOf({
  name: 'lease',
  module: 'KelpieLease',
  main: ['claim.commit', 'lease.renew'],
  others: [
    'claim.read',
    'claim.release',
    'failover.actor',
    'invoke.end',
    'invoke.start',
    'lease.judge-expired',
    'migrate.move',
    'request.duplicate',
  ],
});

/**
 * An actor moves to another node with its state, or stays.
 * @example
 * simulation('my system', { invariants: [migration] }, program);
 */
export const migration = groupOf({
  name: 'migration',
  module: 'KelpieMigration',
  main: ['migrate.start'],
  others: [
    'activate.drop',
    'activate.load',
    'activate.start',
    'claim.read',
    'claim.release',
    'claim.release-fail',
    'claim.release-void',
    'commit.done',
    'invoke.start',
    'lease.renew',
    'migrate.abort',
    'migrate.move',
    'migrate.redirect',
    'migrate.stop',
    'migrate.transfer',
    'request.accept',
  ],
});

/**
 * Nodes stay within their capacity, and the registry knows their actors.
 * @example
 * simulation('my system', { invariants: [registry] }, program);
 */
export const registry = groupOf({
  name: 'registry',
  module: 'KelpieRegistry',
  main: ['claim.commit', 'node.register'],
  others: [
    'activate.load',
    'claim.read',
    'claim.release',
    'commit.done',
    'failover.actor',
    'invoke.start',
    'lease.renew',
    'member.state',
    'migrate.move',
    'migrate.prepare',
    'migrate.transfer',
  ],
});

/**
 * A durable timer fires at most once per due time, and not after it is cancelled.
 * @example
 * simulation('my system', { invariants: [reminders] }, program);
 */
export const reminders = groupOf({
  name: 'reminders',
  module: 'KelpieReminders',
  main: ['reminder.set', 'reminder.write', 'reminder.fire'],
  others: [
    'commit.conflict',
    'commit.done',
    'commit.fenced',
    'commit.resolved',
    'commit.start',
    'lease.renew',
    'operation.resume',
    'reminder.void',
    'rollback',
  ],
});

/**
 * A sandbox changes its state and its configuration in whole steps.
 * @example
 * simulation('my system', { invariants: [sandbox] }, program);
 */
export const sandbox = groupOf({
  name: 'sandbox',
  module: 'KelpieSandbox',
  main: ['sandbox.change', 'sandbox.run'],
  others: [],
});

/**
 * An operation that has had an effect outside its actor runs to its end before another one changes that actor, and each effect happens once.
 * @example
 * simulation('my system', { invariants: [operations] }, program);
 */
export const operations = groupOf({
  name: 'operations',
  module: 'KelpieOperations',
  main: ['call.start', 'record.start'],
  others: [
    'activate.load',
    'call.end',
    'commit.conflict',
    'commit.done',
    'commit.start',
    'invoke.end',
    'invoke.start',
    'operation.dropping',
    'operation.interrupt',
    'operation.stall',
    'reminder.clock',
  ],
});
