/**
 * Events of a database audit (`scenarios/shared/audit/audit.ts`): the stored records at one version. `kelpie-events.ts` explains `token` and
 * `nodeLife`.
 */
import type { NodeId } from '../../core/ports.js';
import type { Sentences } from '../../core/trace.js';

/** A key in an actor's key-value space, and the checksum of its value. */
export type StoredValue = { readonly key: string; readonly value: number };

/** The records of every node and every actor, and the end of the audit. */
export type AuditEvent =
  | {
      readonly type: 'audit.node';
      readonly member: NodeId;
      readonly nodeLife: number;
      readonly status: 'active' | 'left' | 'failed';
      /** Number of actors placed on this incarnation, by its own record. */
      readonly count: number;
    }
  /** Null for a missing record. */
  | {
      readonly type: 'audit.actor';
      readonly actor: string;
      readonly readVersion: number;
      readonly placement: { readonly node: NodeId; readonly nodeLife: number; readonly token: number } | null;
      /** Kept after a release, with an empty holder. */
      readonly lease: { readonly holder: NodeId; readonly nodeLife: number; readonly token: number } | null;
      /** Nodes that list the actor as theirs. */
      readonly heldBy: readonly NodeId[];
      /** Number of commits of the actor. */
      readonly stateVersion: number;
      /** Checksum of the state; null when there is none. */
      readonly state: number | null;
      readonly values: readonly StoredValue[];
      /** Outcomes of requests are kept for this epoch and the one before. */
      readonly epoch: number;
      readonly outcomeEpochs: readonly number[];
      /** Chunks that belong to no value. */
      readonly strayChunks: number;
      /** Records that cannot be read. */
      readonly damaged: readonly string[];
    }
  /**
   * `complete` is false when there were too many keys or the database did not answer. `misplaced` lists keys that should not exist, that lack
   * their owner or whose records are damaged, up to a limit.
   */
  | { readonly type: 'audit.end'; readonly complete: boolean; readonly misplaced: readonly string[] };

export const AUDIT_SENTENCES: Sentences<AuditEvent> = {
  'audit.node': ({ member, status, count }) => `finds ${member} registered as ${status}, with ${count} actors`,
  'audit.actor': ({ actor, placement, damaged }) =>
    damaged.length > 0
      ? `finds damaged records of ${actor}`
      : `finds ${actor} registered on ${placement === null ? 'no node' : `${placement.node}, token ${placement.token}`}`,
  'audit.end': ({ complete }) => (complete ? 'has read the whole database' : 'could not read the whole database'),
};
