/**
 * Says which events give each invariant something to check. Most read more than that: `reminders-fire-once` follows every commit, even in a
 * run without reminders. An invariant that is not listed is exercised by any event that it reads. A test checks that every bad example has a
 * listed event.
 */
import type { Invariant } from '../src/core/invariant.js';
import { type TraceEvent, WORLD_SENTENCES } from '../src/core/trace.js';
import { bodyOf, type EventBody } from '../src/kelpie/events/kelpie-events.js';

type Exercise = (event: TraceEvent) => boolean;

function at(...types: readonly EventBody['type'][]): Exercise {
  const wanted: ReadonlySet<string> = new Set(types);
  return ({ body }) => wanted.has(body.type);
}

/** Exercised when a node does the second after it has done the first. */
function inTurn(first: Exercise, second: Exercise): Exercise {
  const nodes = new Set<string>();
  return (event) => {
    if (first(event)) nodes.add(event.node);
    return nodes.has(event.node) && second(event);
  };
}

const findsPendingEntries: Exercise = (event) => {
  const body = bodyOf(event);
  return body.type === 'wal.recover' && body.pending > 0;
};

/** The first grant of an actor has no former holder. */
const grantsAgain: Exercise = (event) => {
  const body = bodyOf(event);
  return body.type === 'claim.commit' && body.token > 1;
};

const operationOf =
  (kinds: RegExp): Exercise =>
  (event) => {
    const body = bodyOf(event);
    return body.type === 'op.invoke' && kinds.test(body.kind);
  };

const ofRuntime: Exercise = ({ body }) => !Object.hasOwn(WORLD_SENTENCES, body.type) && body.type !== 'node.settings';
const onAgent = operationOf(/^agent /);
const commits = at('commit.done', 'commit.resolved');
const migrates: Exercise = ({ body }) => body.type.startsWith('migrate.');

const EXERCISES: Readonly<Record<string, Exercise>> = {
  'activation-finds-commits': commits,
  'actor-linearizability': at('op.ok'),
  'agent-linearizability': onAgent,
  'atomic-commit': at('commit.start'),
  'atomic-visibility': at('peer.call'),
  'audits-match-requests': operationOf(/^(?:audit|transfer|move)$/),
  'buffer-empty-when-idle': at('kv.write', 'kv.clear', 'commit.start'),
  'calls-are-not-overtaken': at('invoke.start'),
  'cancelled-reminders-stay-silent': at('reminder.write'),
  'capacity-bounds': at('claim.commit', 'lease.renew'),
  'capacity-consistency': at('claim.commit'),
  'checkpoint-atomicity': at('checkpoint.restore', 'checkpoint.damaged'),
  'checkpoint-state-consistency': at('checkpoint.save'),
  'closed-intake': at('node.stop'),
  'conflict-detection': commits,
  conservation: operationOf(/^audit$/),
  'deadlines-are-passed-on': at('invoke.start', 'commit.start'),
  'durable-on-success': at('op.ok'),
  'exactly-once': commits,
  'exactly-once-execution': at('agent.key'),
  'failover-is-executed': at('failover.done'),
  'failures-have-a-cause': at('client.answer', 'commit.unknown', 'migrate.abort'),
  'grace-period-respected': at('lease.judge-expired'),
  'graceful-deactivation': at('deactivate.start'),
  'heartbeat-status-sync': (event) => {
    const body = bodyOf(event);
    return body.type === 'member.state' && body.to === 'failed';
  },
  idempotency: at('wal.append'),
  'idempotency-guarantee': at('agent.key'),
  'idle-timeout-respected': at('deactivate.start'),
  'lease-margins-are-kept': at('invoke.end'),
  'lease-validity-if-active': at('lease.judge-expired'),
  'leases-are-renewed': at('claim.commit'),
  'leases-are-taken-over': at('claim.read'),
  'leaving-is-recorded': at('node.leave'),
  'memory-returns': at('node.sizes'),
  'messages-are-found': at('message.accept'),
  'messages-as-recorded': at('message.accept'),
  'migration-atomicity': migrates,
  'migration-rollback': migrates,
  monotonicity: at('wal.append'),
  'moves-are-carried-out': operationOf(/^migrate$/),
  'no-effect-on-failure': at('op.fail'),
  'no-leak': ofRuntime,
  'no-partial-state': at('kv.list', 'activate.load'),
  'no-resurrection': at('commit.start'),
  'no-sandbox-is-left': at('sandbox.change'),
  'no-state-loss': at('migrate.transfer'),
  'no-zombie-write': grantsAgain,
  'possible-moves-succeed': operationOf(/^migrate$/),
  'read-after-write': at('agent.get'),
  'read-your-writes': at('kv.read', 'kv.list'),
  'recovery-completeness': findsPendingEntries,
  'reminders-are-not-early': at('reminder.fire'),
  'reminders-are-not-late': at('reminder.find'),
  'reminders-are-not-lost': at('reminder.set'),
  'reminders-fire-once': at('reminder.fire'),
  'renewal-requires-ownership': at('lease.renew'),
  'renewals-are-on-time': at('probe.claimed'),
  'rollback-correctness': at('rollback'),
  'sandboxes-end-with-their-actor': at('sandbox.change'),
  'sequence-gap-free': at('checkpoint.save', 'checkpoint.damaged'),
  'serializable-isolation': commits,
  'served-calls-do-not-run-again': at('invoke.start'),
  'shutdown-answers-calls': at('request.accept'),
  'silent-owners-are-left': at('forward.fail'),
  'single-activation-during-migration': migrates,
  'snapshot-reads': at('kv.read', 'kv.list'),
  'status-consistency': at('wal.end'),
  'steps-are-prompt': ofRuntime,
  'stops-in-time': ({ body }) => body.type === 'stop',
  'store-holds-commits': at('audit.actor', 'audit.end'),
  'strict-serializability': at('op.ok'),
  'waits-end-under-faults': ofRuntime,
  'work-succeeds': at('op.invoke'),
};

/** Those that take two events, and so start again for each run. */
const SEQUENCES: Readonly<Record<string, readonly [Exercise, Exercise]>> = {
  durability: [at('wal.append'), at('wal.recover')],
  'no-zombie-complete': [at('wal.append'), at('wal.recover', 'wal.replay')],
};

/** For a test that every listed invariant exists. */
export const LISTED: readonly string[] = [...Object.keys(EXERCISES), ...Object.keys(SEQUENCES)];

export function withExercise(invariant: Invariant): Invariant {
  const single = EXERCISES[invariant.id];
  const sequence = SEQUENCES[invariant.id];
  if (single === undefined && sequence === undefined) return invariant;
  return {
    ...invariant,
    start: (...settings) =>
      Object.assign(invariant.start(...settings), { isExercisedBy: sequence === undefined ? single : inTurn(...sequence) }),
  };
}
