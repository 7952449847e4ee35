/**
 * Events about the cluster: nodes, members, the primary, and migrations of actors. `kelpie-events.ts` explains `version`, `token` and
 * `nodeLife`.
 */
import type { NodeId } from '../../core/ports.js';
import type { Sentences } from '../../core/trace.js';

/** An actor as `namespace:id`. */
type ActorName = string;

/** States of a member of the cluster. */
type MemberStateName = 'left' | 'joining' | 'active' | 'leaving' | 'failed';

/** A collection in the memory of a node. It has an entry for each piece of `work` under way, for each `actor`, or for each `peer`. */
export type CollectionSize = { readonly name: string; readonly per: 'work' | 'actor' | 'peer'; readonly entries: number };

/** Settings, registration and shutdown of a node. */
export type NodeEvent =
  /** Of the node itself or of a service, whose settings have its name before them: `agents.peerTries`. */
  | { readonly type: 'node.settings'; readonly settings: Readonly<Record<string, number>> }
  /** The collections that are not empty. Simulations ask for this at their end. */
  | { readonly type: 'node.sizes'; readonly collections: readonly CollectionSize[] }
  /** The node has read the list that placement chooses from, or has tried to. */
  | { readonly type: 'node.list'; readonly nodes: number }
  /** Placement leaves a silent node out for `suspectMicros`, or chooses it again after an answer. */
  | { readonly type: 'node.avoid' | 'node.trust'; readonly member: NodeId }
  /** That incarnation has announced its graceful stop, so placement no longer chooses it. */
  | { readonly type: 'node.hear-stop'; readonly member: NodeId; readonly nodeLife: number }
  /** The code of the `outdated` nodes is too old for the actor's state, so placement has chosen among the other `candidates`. */
  | {
      readonly type: 'place.newer';
      readonly actor: string;
      readonly outdated: readonly NodeId[];
      readonly candidates: readonly NodeId[];
      readonly chosen: NodeId | null;
    }
  | {
      readonly type: 'node.register';
      /** Under which the store knows it. Its host may have another one. */
      readonly name?: NodeId;
      readonly nodeLife: number;
      readonly capacity: number;
      readonly version: number;
      /** Status of the incarnation before; null for the first one. */
      readonly earlier?: 'active' | 'left' | 'failed' | null;
    }
  /** The node cannot register yet and tries again. Emitted once for each reason. */
  | { readonly type: 'node.register-fail'; readonly code: string; readonly reason: string }
  /** The node refuses a large request, because those that wait take all the memory that they may. */
  | { readonly type: 'node.memory-full' }
  /** That peer uses another database. `yields`: this node stops, since it has served for less time. */
  | { readonly type: 'node.other-store'; readonly member: NodeId; readonly yields: boolean }
  /** The record of a node that is gone was removed from the registry. */
  | { readonly type: 'node.forget'; readonly member: NodeId; readonly nodeLife: number; readonly version: number }
  /** A placement of an earlier incarnation was removed. */
  | { readonly type: 'node.sweep'; readonly actor: ActorName; readonly earlierLife: number; readonly version: number }
  /** The node accepts no more calls and works on the open ones. */
  | { readonly type: 'node.stop'; readonly pending: number; readonly active: number }
  /**
   * `abandoned` calls were answered with `shutting-down` at the time limit. `unreleased` claims end with their leases. `recorded`: the
   * registry shows that the node has left; otherwise the database did not answer, and other members will fail the node.
   */
  | {
      readonly type: 'node.leave';
      readonly nodeLife: number;
      readonly abandoned: number;
      readonly unreleased: number;
      readonly recorded?: boolean;
    };

/** Membership, heartbeats, the primary and failover. */
export type MembershipEvent =
  /**
   * This incarnation is a member: it founded the cluster, a member accepted it, it resumed the membership of an earlier incarnation, or it
   * took the cluster over from members that are gone.
   */
  | {
      readonly type: 'member.join';
      readonly nodeLife: number;
      readonly how: 'founded' | 'accepted' | 'resumed' | 'took-over';
      /** The member that accepted it; null when none had to. */
      readonly seed: NodeId | null;
      readonly tries: number;
    }
  /** No member accepted the node within its limit of attempts. The node stops. */
  | { readonly type: 'member.join-fail'; readonly nodeLife: number; readonly tries: number }
  /** This node does not admit another: it is no active member itself, or that registration is out of date. */
  | { readonly type: 'member.refuse'; readonly member: NodeId; readonly nodeLife: number; readonly why: 'not-member' | 'stale-life' }
  /** A damaged record keeps this node from changing the view. */
  | { readonly type: 'member.blocked'; readonly code: string; readonly reason: string }
  /** A committed change of a member. `version` is -1 when the answer was lost. */
  | {
      readonly type: 'member.state';
      readonly member: NodeId;
      readonly nodeLife: number;
      readonly from: MemberStateName;
      readonly to: MemberStateName;
      /** The node that made the change. */
      readonly by: NodeId;
      readonly term: number;
      readonly version: number;
    }
  /** Other members failed this incarnation. It gives up `actors` actors. */
  | { readonly type: 'member.deposed'; readonly nodeLife: number; readonly actors: number }
  /** The new primary reaches `reached` of `voters` members, itself included. */
  | {
      readonly type: 'primary.elect';
      readonly term: number;
      readonly nodeLife: number;
      readonly reached: number;
      readonly voters: number;
      readonly version: number;
    }
  /** No member showed any life, so this node failed all of them and is the primary of a new term without an election. */
  | {
      readonly type: 'primary.takeover';
      readonly term: number;
      readonly nodeLife: number;
      /** The failed members. */
      readonly members: readonly { readonly node: NodeId; readonly nodeLife: number }[];
      /** Version of the database from which on none of them showed any life. */
      readonly silentSince: number;
      readonly version: number;
    }
  /**
   * The view as its primary read it, once for every version. It also shows changes whose authors died before they could emit them.
   * `failovers`: failed members with actors that are not yet released.
   */
  | {
      readonly type: 'primary.view';
      readonly term: number;
      readonly viewVersion: number;
      readonly members: readonly { readonly node: NodeId; readonly nodeLife: number; readonly state: MemberStateName }[];
      readonly failovers: readonly NodeId[];
    }
  /** `deposed`: another primary was elected. */
  | {
      readonly type: 'primary.stepdown';
      readonly term: number;
      readonly why: 'no-majority' | 'leaving' | 'deposed';
      readonly version: number;
    }
  | { readonly type: 'heartbeat.suspect'; readonly member: NodeId; readonly nodeLife: number; readonly missed: number }
  /** The heartbeat of `from` says that the member is gone. `round` counts the heartbeats that this process has sent. */
  | { readonly type: 'heartbeat.report'; readonly from: NodeId; readonly member: NodeId; readonly nodeLife: number; readonly round: number }
  /** The primary is about to declare the member failed, which has missed so many of its own heartbeats. */
  | {
      readonly type: 'heartbeat.give-up';
      readonly member: NodeId;
      readonly nodeLife: number;
      readonly missed: number;
      readonly round: number;
    }
  /** A suspected member answers again. */
  | { readonly type: 'heartbeat.trust'; readonly member: NodeId; readonly nodeLife: number }
  /** A heartbeat from an incarnation that was failed or has left. It has no effect. */
  | { readonly type: 'heartbeat.late'; readonly member: NodeId; readonly nodeLife: number }
  /** Committed with the failure of a member: its actors are to be released. */
  | {
      readonly type: 'failover.plan';
      readonly member: NodeId;
      readonly nodeLife: number;
      readonly term: number;
      readonly version: number;
    }
  /** An actor of a failed member is about to be released. It may be released from here on, even if the answer is lost. */
  | {
      readonly type: 'failover.free';
      readonly actor: ActorName;
      readonly member: NodeId;
      readonly nodeLife: number;
      readonly token: number;
    }
  /** An actor of a failed member was released. `token` is that of its former claim. `version` is -1 when the answer was lost. */
  | {
      readonly type: 'failover.actor';
      readonly actor: ActorName;
      readonly member: NodeId;
      readonly nodeLife: number;
      readonly token: number;
      readonly version: number;
    }
  /** A transaction looked at `actors` of a failed member. The leases of `waiting` are not over. */
  | {
      readonly type: 'failover.page';
      readonly member: NodeId;
      readonly nodeLife: number;
      readonly actors: number;
      readonly waiting: number;
    }
  /** All actors of a failed member are released. */
  | { readonly type: 'failover.done'; readonly member: NodeId; readonly nodeLife: number; readonly term: number; readonly version: number };

/** Migrations. `migration` names one on both nodes. `token` is that of the source's claim. */
export type MigrationEvent =
  /** The target has agreed. */
  | {
      readonly type: 'migrate.prepare';
      readonly actor: ActorName;
      readonly migration: string;
      readonly from: NodeId;
      readonly to: NodeId;
      readonly token: number;
    }
  /** The source has served the waiting calls and stopped the actor. */
  | { readonly type: 'migrate.stop'; readonly actor: ActorName; readonly migration: string; readonly token: number }
  /** The target knows which state it must find. */
  | {
      readonly type: 'migrate.transfer';
      readonly actor: ActorName;
      readonly migration: string;
      readonly token: number;
      readonly stateVersion: number;
    }
  /** The target owns the actor. `newToken` is its fencing token. `version` is -1 when the answer was lost. */
  | {
      readonly type: 'migrate.move';
      readonly actor: ActorName;
      readonly migration: string;
      readonly token: number;
      readonly newToken: number;
      readonly to: NodeId;
      readonly version: number;
    }
  /** Emitted by the target when it is asked to start the actor. */
  | { readonly type: 'migrate.start'; readonly actor: ActorName; readonly migration: string }
  /** Emitted by the source. It owns the actor again, unless the registry names another owner. */
  | {
      readonly type: 'migrate.abort';
      readonly actor: ActorName;
      readonly migration: string;
      readonly step: 'prepare' | 'stop' | 'transfer' | 'move';
      readonly code: string;
    }
  /** The actor may not move yet, since it has just moved. */
  | { readonly type: 'migrate.defer'; readonly actor: ActorName }
  /** Emitted by the source when it sends waiting callers to the target. */
  | { readonly type: 'migrate.redirect'; readonly actor: ActorName; readonly migration: string; readonly to: NodeId };

export const NODE_SENTENCES: Sentences<NodeEvent> = {
  'node.settings': () => 'has read its settings',
  'node.sizes': ({ collections }) =>
    `has in memory: ${collections.map(({ name, entries }) => `${entries} ${name}`).join(', ') || 'nothing'}`,
  'node.list': ({ nodes }) => `knows of ${nodes} nodes for new actors`,
  'node.hear-stop': ({ member }) => `learns that ${member} stops`,
  'place.newer': ({ actor, outdated, candidates, chosen }) =>
    `chooses ${chosen ?? 'no node'} for ${actor}, since the code of ${outdated.join(', ')} is too old; other candidates: ${candidates.join(', ') || 'none'}`,
  'node.avoid': ({ member }) => `places no actors on ${member} for a while`,
  'node.trust': ({ member }) => `places actors on ${member} again`,
  'node.register': ({ capacity }) => `registers with capacity for ${capacity} actors`,
  'node.register-fail': ({ reason }) => `cannot register yet: ${reason}`,
  'node.memory-full': () => 'has no memory for another large request',
  'node.other-store': ({ member, yields }) => `finds that ${member} uses another database${yields ? ', and stops' : ''}`,
  'node.forget': ({ member }) => `removes the record of ${member}, which is gone`,
  'node.sweep': ({ actor }) => `removes the claim on ${actor} that it had before its restart`,
  'node.stop': ({ pending, active }) => `stops accepting calls: ${pending} calls are open, ${active} actors are active`,
  'node.leave': ({ abandoned }) => (abandoned === 0 ? 'leaves the cluster' : `leaves the cluster and abandons ${abandoned} calls`),
};

export const MEMBERSHIP_SENTENCES: Sentences<MembershipEvent> = {
  'member.join': ({ how, seed }) =>
    `joins the cluster${{ accepted: `, accepted by ${seed}`, founded: ' as its first member', resumed: ' again', 'took-over': ', whose members are gone' }[how]}`,
  'member.join-fail': ({ tries }) => `gives up joining after ${tries} attempts`,
  'member.refuse': ({ member, why }) => `refuses to admit ${member}: ${why}`,
  'member.blocked': ({ reason }) => `cannot change the list of members: ${reason}`,
  'member.state': ({ member, from, to }) => `changes member ${member} from ${from} to ${to}`,
  'member.deposed': ({ actors }) => `learns that the others have removed it, and gives up ${actors} actors`,
  'primary.elect': ({ reached, voters, term }) => `becomes primary of term ${term}, with ${reached} of ${voters} votes`,
  'primary.takeover': ({ members, term }) =>
    `becomes primary of term ${term}, because ${members.map(({ node }) => node).join(', ')} stayed silent`,
  'primary.view': ({ members }) =>
    `as primary reads the list of members: ${members.map(({ node, state }) => `${node} ${state}`).join(', ')}`,
  'primary.stepdown': ({ why }) => `is no longer primary: ${why}`,
  'heartbeat.suspect': ({ member, missed }) => `suspects ${member} after ${missed} missed heartbeats`,
  'heartbeat.report': ({ from, member }) => `hears from ${from} that ${member} is gone`,
  'heartbeat.give-up': ({ member, missed }) => `gives up on ${member} after ${missed} missed heartbeats`,
  'heartbeat.trust': ({ member }) => `trusts ${member} again`,
  'heartbeat.late': ({ member }) => `gets a late heartbeat of ${member}, which was removed`,
  'failover.plan': ({ member }) => `declares ${member} failed; its actors will be released`,
  'failover.free': ({ actor, member }) => `is about to release ${actor} of the failed ${member}`,
  'failover.actor': ({ actor, member }) => `releases ${actor} of the failed ${member}`,
  'failover.page': ({ member, actors, waiting }) =>
    waiting === 0 ? `has checked ${actors} actors of the failed ${member}` : `waits for the leases of the failed ${member} to end`,
  'failover.done': ({ member }) => `has released all actors of the failed ${member}`,
};

export const MIGRATION_SENTENCES: Sentences<MigrationEvent> = {
  'migrate.prepare': ({ actor, to }) => `agrees with ${to} to move ${actor} there`,
  'migrate.stop': ({ actor }) => `has stopped ${actor}, to move it`,
  'migrate.transfer': ({ actor, stateVersion }) => `hands over ${actor} with state version ${stateVersion}`,
  'migrate.move': ({ actor, to, newToken }) => `makes ${to} the owner of ${actor}, with token ${newToken}`,
  'migrate.start': ({ actor }) => `gets a request to start ${actor}, which moves here`,
  'migrate.abort': ({ actor, step, code }) => `gives up moving ${actor} in step ${step}: ${code}`,
  'migrate.defer': ({ actor }) => `does not move ${actor}, which has just moved`,
  'migrate.redirect': ({ actor, to }) => `sends the callers of ${actor} to ${to}`,
};
