/** The coverage goals that scenarios share, in groups. A goal is reached by one event, or by several in a row. */
import type { NodeId } from '../../../src/core/ports.js';
import type { KelpieEvent } from '../../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent, WorldEvent } from '../../../src/core/trace.js';
import type { CoverageGoal } from '../../../src/core/scenario.js';

type EventBody = KelpieEvent | WorldEvent;
type Of<Type extends EventBody['type']> = Extract<EventBody, { readonly type: Type }>;
type OneEvent = ((event: TraceEvent) => boolean) & { readonly eventTypes: readonly EventBody['type'][] };

/** A goal that one event of this type reaches, if it also meets the condition. */
export const seen = <Type extends EventBody['type']>(type: Type, condition: (body: Of<Type>) => boolean = () => true): OneEvent =>
  Object.assign((event: TraceEvent): boolean => event.body.type === type && condition(event.body as Of<Type>), { eventTypes: [type] });

/**
 * A goal that takes several events. `begin` starts a run. The function that it returns sees the events of these types and is true when one
 * reaches the goal.
 */
const overEvents = <Type extends EventBody['type']>(
  eventTypes: readonly Type[],
  begin: () => (body: Of<NoInfer<Type>>, event: TraceEvent) => boolean,
): CoverageGoal => ({
  watch() {
    const reaches = begin();
    return Object.assign((event: TraceEvent): boolean => reaches(event.body as Of<Type>, event), { eventTypes });
  },
});

/** These goals of a group. */
export const goalsOf = <Name extends string>(
  group: Readonly<Record<Name, CoverageGoal>>,
  ...names: readonly NoInfer<Name>[]
): Readonly<Record<string, CoverageGoal>> => Object.fromEntries(names.map((name) => [name, group[name]]));

/** The first event happens, and later, on any node, the second one. */
const followedBy = (first: OneEvent, second: OneEvent): CoverageGoal =>
  overEvents([...first.eventTypes, ...second.eventTypes], () => {
    let begun = false;
    return (_, event) => {
      const completes = begun && second(event);
      begun ||= first(event);
      return completes;
    };
  });

/** Two nodes read that an actor is free before either of them has claimed it. */
const claimedAtOnce = overEvents(['claim.read', 'claim.commit', 'claim.lost'], () => {
  const open = new Map<string, Map<string, NodeId>>();
  return (body, { node }) => {
    if (body.type === 'claim.read' && (body.decision === 'new' || body.decision === 'takeover')) {
      const claims = open.get(body.actor) ?? new Map<string, NodeId>();
      open.set(body.actor, claims.set(body.claim, node));
      return new Set(claims.values()).size > 1;
    }
    if (body.type === 'claim.commit' || body.type === 'claim.lost') open.get(body.actor)?.delete(body.claim);
    return false;
  };
});

/** A node finds a lease expired while the holder is paused. */
const expiredInPause = overEvents(['pause', 'resume', 'kill', 'boot', 'lease.judge-expired'], () => {
  const paused = new Set<NodeId>();
  return (body, { node }) => {
    if (body.type === 'pause') paused.add(node);
    if (body.type === 'resume' || body.type === 'kill' || body.type === 'boot') paused.delete(node);
    return body.type === 'lease.judge-expired' && paused.has(body.holder);
  };
});

/** A node accepts a call while it deactivates the actor. */
const acceptedWhileEnding = overEvents(['deactivate.start', 'deactivate.done', 'activate.drop', 'kill', 'request.accept'], () => {
  const ending = new Set<string>();
  return (body, { node }) => {
    if (body.type === 'deactivate.start') ending.add(`${node} ${body.actor}`);
    if (body.type === 'deactivate.done' || body.type === 'activate.drop') ending.delete(`${node} ${body.actor}`);
    if (body.type === 'kill') for (const one of [...ending]) if (one.startsWith(`${node} `)) ending.delete(one);
    return body.type === 'request.accept' && ending.has(`${node} ${body.actor}`);
  };
});

/** A node takes over an actor while the last holder is alive and has not noticed that it lost the lease. */
const takenFromUnawareHolder = overEvents(['claim.commit', 'lease.lost', 'lease.expire-local', 'claim.release', 'kill', 'boot'], () => {
  const holders = new Map<string, NodeId>();
  return (body, { node }) => {
    if (body.type === 'claim.commit') {
      const last = holders.get(body.actor);
      holders.set(body.actor, node);
      return last !== undefined && last !== node;
    }
    if (body.type === 'lease.lost' || body.type === 'lease.expire-local' || body.type === 'claim.release') {
      if (holders.get(body.actor) === node) holders.delete(body.actor);
    }
    if (body.type === 'kill' || body.type === 'boot') for (const [actor, holder] of holders) if (holder === node) holders.delete(actor);
    return false;
  };
});

/** An idempotency key is found after the node that stored it has died. */
const keyFoundAfterDeath = overEvents(['agent.key', 'kill'], () => {
  const stored = new Map<string, NodeId>();
  const dead = new Set<string>();
  return (body, { node }) => {
    if (body.type === 'agent.key' && body.how === 'miss') stored.set(body.key, node);
    if (body.type === 'kill') for (const [key, by] of stored) if (by === node) dead.add(key);
    return body.type === 'agent.key' && body.how === 'hit' && dead.has(body.key);
  };
});

/** A damaged checkpoint is skipped and an older one is restored. */
const olderCheckpoint = overEvents(['checkpoint.damaged', 'checkpoint.restore'], () => {
  const damaged = new Map<NodeId, number>();
  return (body, { node }) => {
    if (body.type === 'checkpoint.damaged') damaged.set(node, body.sequence);
    return body.type === 'checkpoint.restore' && body.sequence < (damaged.get(node) ?? 0);
  };
});

/** The target of a migration dies after the actor was moved to it and before it has started the actor, which begins with a claim and a load. */
const targetDiesAfterMove = overEvents(['migrate.move', 'activate.done', 'kill'], () => {
  const targets = new Map<string, NodeId>();
  return (body, { node }) => {
    if (body.type === 'migrate.move') targets.set(body.actor, body.to);
    if (body.type === 'activate.done') targets.delete(body.actor);
    return body.type === 'kill' && [...targets.values()].includes(node);
  };
});

/** Actors that are many for one transaction of a simulated cluster. */
const MANY = 10;

/** One transaction does this to many actors. */
const manyAtOnce = (type: 'claim.commit' | 'failover.actor'): CoverageGoal =>
  overEvents([type], () => {
    let [last, count] = [-1, 0];
    return (body) => {
      if (body.type !== type) return false;
      count = body.version === last ? count + 1 : 1;
      last = body.version;
      return last >= 0 && count === MANY;
    };
  });

/** Goals of scenarios with dozens of actors. */
export const crowdGoals = {
  'many actors claimed in one transaction': manyAtOnce('claim.commit'),
  'many actors of a failed member freed in one transaction': manyAtOnce('failover.actor'),
} satisfies Readonly<Record<string, CoverageGoal>>;

/** A reminder fires on another node than the one that set it, or after that one has died. */
const firedElsewhere = (wanted: 'another node' | 'a death'): CoverageGoal =>
  overEvents(['reminder.set', 'kill', 'reminder.fire'], () => {
    const setOn = new Map<string, NodeId>();
    const orphaned = new Set<string>();
    return (body, { node }) => {
      if (body.type === 'reminder.set') {
        setOn.set(`${body.actor} ${body.name}`, node);
        orphaned.delete(`${body.actor} ${body.name}`);
      }
      if (body.type === 'kill') for (const [reminder, by] of setOn) if (by === node) orphaned.add(reminder);
      if (body.type !== 'reminder.fire') return false;
      const reminder = `${body.actor} ${body.name}`;
      return wanted === 'a death' ? orphaned.has(reminder) : (setOn.get(reminder) ?? node) !== node;
    };
  });

/** A reminder skips due times that have passed while nobody served it. */
const periodsMissed = overEvents(['reminder.set', 'reminder.write'], () => {
  const periods = new Map<string, number>();
  return (body) => {
    if (body.type === 'reminder.set') periods.set(`${body.actor} ${body.name}`, body.everyMicros ?? 0);
    if (body.type !== 'reminder.write' || body.why !== 'repeat' || body.before === null || body.after === null) return false;
    return body.after.dueMicros - body.before.dueMicros > (periods.get(`${body.actor} ${body.name}`) ?? Number.POSITIVE_INFINITY);
  };
});

export const reminderGoals = {
  'reminder fired on another node than it was set on': firedElsewhere('another node'),
  'reminder fired after the node that set it had died': firedElsewhere('a death'),
  'reminder delivered that was no longer due': seen('reminder.void'),
  'reminder that had failed, fired': followedBy(
    seen('reminder.fail'),
    seen('reminder.write', (body) => (body.why === 'end' || body.why === 'repeat') && (body.before?.failures ?? 0) > 0),
  ),
  'reminder replaced before it fired': seen('reminder.write', ({ why, before }) => why === 'set' && before !== null),
  'reminder cancelled before it fired': seen('reminder.write', ({ why }) => why === 'cancel'),
  'reminder that missed due times': periodsMissed,
  'clock of reminders continued by another node': seen('reminder.clock', ({ how }) => how === 'continued'),
  'clock of reminders set by a wall clock': seen('reminder.clock', ({ how, clockVersion }) => how === 'wall-clock' && clockVersion > 1),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const registryGoals = {
  'two nodes claimed one actor at once': claimedAtOnce,
  'claim lost to another node': seen('claim.lost', ({ why }) => why === 'existing'),
  'claim whose answer was lost, found applied': seen('claim.commit', ({ version }) => version < 0),
  'actor claimed again by the life that held it': seen('claim.read', ({ decision }) => decision === 'again'),
  'actor claimed by a later life of its node': seen('claim.read', ({ decision }) => decision === 'stale-life'),
  'claim refused for capacity': seen('claim.lost', ({ why }) => why === 'no-capacity'),
  'claim sent elsewhere by placement': seen('claim.read', ({ decision }) => decision === 'elsewhere'),
  'release that found another holder': seen('claim.release-void'),
  'placement of an earlier life swept away': seen('node.sweep'),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const leaseGoals = {
  'actor taken over from a holder that was gone': seen('claim.read', ({ decision }) => decision === 'takeover'),
  'lease expired while its holder was paused': expiredInPause,
  'actor taken over from a holder that still believed': takenFromUnawareHolder,
  'lease given up in time by its holder': seen('lease.expire-local'),
  'lease found lost by its holder': seen('lease.lost'),
  'lease renewed after it was judged as expired': followedBy(seen('lease.judge-expired'), seen('lease.renew')),
  'commit of a deposed holder refused': seen('commit.fenced'),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const commitGoals = {
  'commit conflicted': seen('commit.conflict'),
  'commit with an unknown result': seen('commit.unknown'),
  'unknown commit found applied': seen('commit.resolved', ({ applied }) => applied),
  'unknown commit found not applied': seen('commit.resolved', ({ applied }) => !applied),
  'invocation tried again': seen('invoke.start', ({ tries }) => tries > 1),
  'writes rolled back': seen('rollback'),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const activationGoals = {
  'activation failed': seen('activate.fail'),
  'activation dropped': seen('activate.drop'),
  'actor deactivated for idleness': seen('deactivate.start', ({ reason }) => reason === 'idle'),
  'actor deactivated by a shutdown': seen('deactivate.start', ({ reason }) => reason === 'shutdown'),
  'what a deactivation changed was dropped': seen('deactivate.done', ({ outcome }) => outcome === 'failed'),
  'call accepted while its actor was ending': acceptedWhileEnding,
} satisfies Readonly<Record<string, CoverageGoal>>;

export const callGoals = {
  'call forwarded': seen('forward'),
  'call forwarded more than once': seen('forward', ({ hops }) => hops > 1),
  'forward that was not answered': seen('forward.fail', ({ why }) => why === 'timeout'),
  'forward to a node that was not the owner': seen('forward.fail', ({ why }) => why === 'not-owner'),
  'repeated request answered from its record': seen('request.duplicate', ({ how }) => how === 'stored'),
  'repeated request joined to the one under way': seen('request.duplicate', ({ how }) => how === 'joined'),
  'call back into the chain rejected': seen('call.reject'),
  'client left without knowing': seen('client.answer', ({ outcome }) => outcome === 'unknown'),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const loadGoals = {
  'call refused as overloaded': seen('request.refuse', ({ code }) => code === 'overloaded'),
  'call accepted as the last that may wait': seen('request.accept', ({ pending, limit }) => pending === limit),
  'client told that it was too much': seen('client.answer', ({ code }) => code === 'overloaded'),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const stopGoals = {
  'call refused by a node that shuts down': seen('request.refuse', ({ code }) => code === 'shutting-down'),
  'node stopped with calls under way': seen('node.stop', ({ pending }) => pending > 0),
  'calls abandoned at the bound of a shutdown': seen('node.leave', ({ abandoned }) => abandoned > 0),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const memberGoals = {
  'member suspected': seen('heartbeat.suspect'),
  'suspected member trusted again': seen('heartbeat.trust'),
  'late heartbeat of a life that was failed': seen('heartbeat.late'),
  'member failed': seen('member.state', ({ to }) => to === 'failed'),
  'node deposed while it ran': seen('member.deposed'),
  'actor of a failed member freed': seen('failover.actor'),
  'failover brought to its end': seen('failover.done'),
  'membership resumed by a later life': seen('member.join', ({ how }) => how === 'resumed'),
  'member left in order': seen('member.state', ({ to }) => to === 'left'),
  'node let in by a member': seen('member.join', ({ how }) => how === 'accepted'),
  'primary elected again': seen('primary.elect', ({ term }) => term > 1),
  'primary without a majority stepped down': seen('primary.stepdown', ({ why }) => why === 'no-majority'),
  'quorum lost and regained': followedBy(
    seen('primary.stepdown', (body) => body.why === 'no-majority'),
    seen('primary.elect'),
  ),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const deliveryGoals = {
  'message for another node dropped': seen('rpc.drop', ({ why }) => why === 'misdelivered'),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const slowSnapshotGoals = {
  'suspended sandbox not read in time': seen('sandbox.refuse', ({ code }) => code === 'timeout'),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const sandboxFailoverGoals = {
  'sandbox of a failed member freed': seen('failover.actor', ({ actor }) => actor.startsWith('sandboxes:')),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const migrationGoals = {
  'actor moved': seen('migrate.move'),
  'move whose answer was lost, found applied': seen('migrate.move', ({ version }) => version < 0),
  'migration refused by its target': seen('migrate.abort', ({ step }) => step === 'prepare'),
  'migration aborted after its actor was stopped': seen('migrate.abort', ({ step }) => step === 'transfer'),
  'migration aborted after the transfer': seen('migrate.abort', ({ step }) => step === 'move'),
  'target died between move and start': targetDiesAfterMove,
} satisfies Readonly<Record<string, CoverageGoal>>;

export const walGoals = {
  'replay with two pending': seen('wal.recover', ({ pending }) => pending > 1),
  'torn end of the log cut': seen('wal.recover', ({ cutBytes }) => cutBytes > 0),
  'log of several segments recovered': seen('wal.recover', ({ segments }) => segments > 1),
  'operation replayed': seen('wal.replay'),
  'segment cleaned up': seen('wal.cleanup'),
  'pending operation carried to a newer segment': seen('wal.cleanup', ({ carried }) => carried > 0),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const checkpointGoals = {
  'checkpoint restored': seen('checkpoint.restore'),
  'checkpoint damaged': seen('checkpoint.damaged'),
  'checkpoint damaged and an older one taken': olderCheckpoint,
} satisfies Readonly<Record<string, CoverageGoal>>;

export const agentGoals = {
  'idempotency key found': seen('agent.key', ({ how }) => how === 'hit'),
  'idempotency key found after its node had died': keyFoundAfterDeath,
  'idempotency key used for another request': seen('agent.key', ({ how }) => how === 'mismatch'),
  'idempotency key of a message under way': seen('agent.key', ({ how }) => how === 'in-progress'),
  'agent made again after it was deleted': followedBy(seen('agent.delete'), seen('agent.create')),
  'agent looked for in vain': seen('agent.get', ({ incarnation }) => incarnation === null),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const loopGoals = {
  'step of a message handed out again': seen('message.step', ({ how }) => how === 'resumed'),
  'message failed': seen('message.end', ({ status }) => status === 'failed'),
  'message ended at its last iteration': seen('message.end', ({ code }) => code === 'iterations'),
  'peer asked again': seen('peer.call', ({ attempt }) => attempt > 1),
  'peer that did not answer': seen('peer.answer', ({ outcome }) => outcome === 'timeout'),
  'tool called': seen('message.step', ({ kind }) => kind === 'tool'),
  'agent paused': seen('message.step', ({ kind }) => kind === 'pause'),
  'agent asked another one': seen('message.step', ({ kind }) => kind === 'ask'),
  'message taken over by another node': seen('drive.takeover'),
} satisfies Readonly<Record<string, CoverageGoal>>;

export const sandboxGoals = {
  'sandbox used again by its actor': seen('sandbox.change', ({ from, to }) => from === 'paused' && to === 'running'),
  'sandbox ended for another actor': seen('sandbox.change', ({ from, to }) => from === 'paused' && to === 'destroying'),
  'sandbox ended while it started': seen('sandbox.change', ({ from, to }) => from === 'creating' && to === 'destroying'),
  'sandbox failed': seen('sandbox.change', ({ to }) => to === 'failed'),
  'sandbox that was ready given to an actor': seen('sandbox.assign'),
  'sandbox that nobody used removed': seen('sandbox.sweep'),
} satisfies Readonly<Record<string, CoverageGoal>>;

/** Goals of `kelpie-cluster`, where agents run beside everything else. */
export const agentLifecycleGoals = {
  'agent created': seen('agent.create'),
  'agent changed': seen('agent.update'),
  'agent deleted': seen('agent.delete'),
  'message answered': seen('message.end', ({ status }) => status === 'done'),
  'step given back by a node that stops': seen('message.release'),
  'agent refused to ask one that waits for it': seen('invoke.end', ({ outcome }) => outcome === 'reentrant'),
  'journal found damaged, and gone on without': seen('journal.unusable'),
} satisfies Readonly<Record<string, CoverageGoal>>;

/** A node starts again after it was down for this long. */
export const outageOf = (micros: number): CoverageGoal =>
  overEvents(['kill', 'boot'], () => {
    const killedAt = new Map<string, number>();
    return (body, { node, at }) => {
      if (body.type === 'kill') killedAt.set(node, at);
      const downMicros = at - (killedAt.get(node) ?? at);
      return body.type === 'boot' && killedAt.delete(node) && downMicros > micros;
    };
  });

/** Calls that are suspected of taking their node down. No actor of a scenario does that. */
export const trialGoals = {
  'innocent call suspected': seen('invoke.suspected'),
  'suspected call served later': overEvents(['invoke.suspected', 'invoke.end'], () => {
    const suspected = new Set<string>();
    return (body) => {
      if (body.type === 'invoke.suspected') suspected.add(body.request);
      return body.type === 'invoke.end' && body.outcome === 'ok' && suspected.has(body.request);
    };
  }),
};
