/** The claim of a node on an actor, and the results of taking and renewing it. */
import type { Micros, NodeId } from '../../core/ports.js';
import type { ActorKeys } from '../storage/keys.js';
import type { ActorRef, RequestId } from '../values/ids.js';

/** An actor that this node owns. */
export interface HeldClaim {
  readonly actor: ActorRef;
  readonly keys: ActorKeys;
  /** Name of the claim. */
  readonly claim: string;
  /** Fencing token. */
  readonly token: number;
  /** The placement record as stored while the claim holds; the fence of a commit compares its bytes. */
  readonly placement: Uint8Array;
  /**
   * Which repeated calls go on trial (see `trials.ts`). `early`: an owner was lost, perhaps while it served one. `all`: one has failed its
   * trial.
   */
  readonly trials: 'none' | 'early' | 'all';
  /** The requests whose trials the lease named at the claim. */
  readonly suspects?: readonly RequestId[];
  /** When this node stops serving the actor, on the clock of the lease term. Renewals extend it. */
  untilMicros: number;
  /** The same on the wall clock. The other one stands still while the machine is suspended. */
  untilWallMicros?: number;
}

export interface ClaimRequest {
  readonly actor: ActorRef;
  readonly keys: ActorKeys;
  /** Name of the claim, unique and the same for all its attempts. */
  readonly claim: string;
  /**
   * Set when another node may have written this claim already, as a migration does: a moment before that, on the clock of the lease term.
   * The lease counts from then.
   */
  readonly startMicros?: Micros | undefined;
  /** The same moment on the wall clock. */
  readonly startWallMicros?: Micros | undefined;
  /** Chooses a node for an actor that no node owns. */
  choose(): NodeId;
  /** Whether this incarnation may have lost the actor without having recorded that yet. Assumed when absent. */
  mayHaveLost?(): boolean;
}

export type ClaimResult =
  | { readonly kind: 'held'; readonly held: HeldClaim }
  /** Another node owns the actor. */
  | { readonly kind: 'existing'; readonly owner: NodeId }
  /** No node owns the actor, and placement chose another node for it. */
  | { readonly kind: 'elsewhere'; readonly node: NodeId }
  | { readonly kind: 'no-capacity' };

/**
 * `lost`: another claim holds the actor, or this incarnation has ended for the other members. `expired`: this node had stopped serving the
 * actor before the renewal was sent. `damaged`: the record of the lease cannot be read and was left as it is.
 */
export type RenewalResult =
  | { readonly kind: 'renewed' }
  | { readonly kind: 'lost'; readonly newestToken: number }
  | { readonly kind: 'expired' }
  | { readonly kind: 'damaged' };
