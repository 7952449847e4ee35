/** Events of claims and their leases. `kelpie-events.ts` explains `version`, `token` and the incarnations of nodes. */
import type { Micros, NodeId } from '../../core/ports.js';
import { roughly, type Sentences } from '../../core/trace.js';

/** An actor as `namespace:id`. */
type ActorName = string;

/** The decision of a claim transaction. */
export type ClaimDecision =
  /** No node owns the actor. */
  | 'new'
  /** This incarnation owns the actor without an activation, after a claim whose answer was lost or an activation that ended early. */
  | 'again'
  /** An earlier incarnation of this node owns it. */
  | 'stale-life'
  /** The owner's lease has expired. */
  | 'takeover'
  /** Another node owns it. */
  | 'existing'
  /** Placement chose another node. */
  | 'elsewhere'
  /** This node has no capacity left. */
  | 'no-capacity';

/** Claims. `claim` names a claim over all its attempts. An attempt without `claim.commit` may still have been applied. */
export type ClaimEvent =
  | {
      readonly type: 'claim.read';
      readonly actor: ActorName;
      readonly claim: string;
      readonly readVersion: number;
      /** The owner; null for none. */
      readonly owner: NodeId | null;
      readonly ownerLife: number;
      /** The newest token of the actor, 0 for none. */
      readonly token: number;
      /** Number of writes of the lease under this token, 0 for no lease. */
      readonly leaseVersion: number;
      /** Length of the lease, which depends on the settings of its holder; 0 for no lease. */
      readonly leaseMicros: Micros;
      readonly decision: ClaimDecision;
    }
  | {
      readonly type: 'claim.commit';
      readonly actor: ActorName;
      readonly claim: string;
      readonly token: number;
      readonly generation: number;
      /** The owner before; null for none. */
      readonly previous: NodeId | null;
      /** -1 when the answer was lost and a later read found the claim applied. */
      readonly version: number;
      /** Number of actors placed on this node after the claim, and its limit. */
      readonly count: number;
      readonly capacity: number;
    }
  /** The claim ended without the actor. */
  | {
      readonly type: 'claim.lost';
      readonly actor: ActorName;
      readonly claim: string;
      readonly why: 'existing' | 'elsewhere' | 'no-capacity' | 'failed';
      readonly owner: NodeId | null;
    }
  | {
      readonly type: 'claim.release';
      readonly actor: ActorName;
      readonly token: number;
      readonly version: number;
      readonly count: number;
    }
  /** A release changed nothing, because another claim owns the actor. */
  | { readonly type: 'claim.release-void'; readonly actor: ActorName; readonly token: number }
  /** A release was abandoned because of a damaged record. */
  | { readonly type: 'claim.release-fail'; readonly actor: ActorName; readonly code: string };

export const CLAIM_SENTENCES: Sentences<ClaimEvent> = {
  'claim.read': ({ actor, owner, decision }) => {
    const looks = `looks up the owner of ${actor}`;
    switch (decision) {
      case 'new':
        return `${looks}: nobody`;
      case 'again':
        return `${looks}: itself`;
      case 'stale-life':
        return `${looks}: itself, from before its restart`;
      case 'takeover':
        return `${looks}: ${owner}, whose lease has expired`;
      case 'existing':
        return `${looks}: ${owner}`;
      case 'elsewhere':
        return `${looks}: nobody, and it belongs on another node`;
      case 'no-capacity':
        return `${looks}: nobody, but this node is at capacity`;
    }
  },
  'claim.commit': ({ actor, token, previous }) => `takes ${actor}${previous === null ? '' : ` from ${previous}`} with token ${token}`,
  'claim.lost': ({ actor, owner, why }) =>
    owner !== null
      ? `cannot claim ${actor}: ${why === 'elsewhere' ? `placement chose ${owner}` : `${owner} owns it`}`
      : `cannot claim ${actor}: ${why === 'no-capacity' ? 'this node is at capacity' : why}`,
  'claim.release': ({ actor, token }) => `releases ${actor} (token ${token})`,
  'claim.release-void': ({ actor }) => `tries to release ${actor}, but no longer owns it`,
  'claim.release-fail': ({ actor, code }) => `cannot release ${actor}: ${code}`,
};

export type LeaseEvent =
  /** `untilMicros`: when this node stops serving the actor, on its monotonic clock. */
  | {
      readonly type: 'lease.renew';
      readonly actor: ActorName;
      readonly token: number;
      readonly leaseVersion: number;
      readonly untilMicros: Micros;
      readonly version: number;
    }
  /** This node stops serving the actor before another node may take it over. `byWallClock`: the term has ended only by that clock. */
  | { readonly type: 'lease.expire-local'; readonly actor: ActorName; readonly token: number; readonly byWallClock?: true }
  /** The record of the lease cannot be read. Unless it is repaired, this node stops serving the actor when the lease ends. */
  | { readonly type: 'lease.damaged'; readonly actor: ActorName; readonly token: number }
  /** A renewal or a commit found another owner. */
  | { readonly type: 'lease.lost'; readonly actor: ActorName; readonly token: number; readonly newestToken: number }
  /** This node found the lease of another one expired, after it had not changed for `unchangedMicros` on the monotonic clock. */
  | {
      readonly type: 'lease.judge-expired';
      readonly actor: ActorName;
      readonly token: number;
      readonly holder: NodeId;
      readonly unchangedMicros: Micros;
      /** Number of writes of the lease under its token. */
      readonly leaseVersion?: number;
      /** How long before the end of its lease an owner with this node's settings stops serving, besides the allowance for clock skew. */
      readonly graceMicros?: Micros;
    };

export const LEASE_SENTENCES: Sentences<LeaseEvent> = {
  'lease.renew': ({ actor }) => `renews its lease of ${actor}`,
  'lease.expire-local': ({ actor, byWallClock }) =>
    `stops serving ${actor}: its lease is about to end${byWallClock ? ' by the wall clock' : ''}`,
  'lease.damaged': ({ actor }) => `cannot renew its lease of ${actor}: the record of the lease is damaged`,
  'lease.lost': ({ actor, newestToken }) => `finds that another node has taken ${actor} with token ${newestToken}`,
  'lease.judge-expired': ({ actor, holder, unchangedMicros }) =>
    `considers the lease of ${holder} on ${actor} expired, after ${roughly(unchangedMicros)} without a renewal`,
};
