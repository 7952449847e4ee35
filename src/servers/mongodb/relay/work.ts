/** A command in progress. It pauses where the real server would let others run, and nothing of it stays in the server meanwhile. */
import type { Party } from '../../lockstep/relay.js';
import type { Reply } from '../commands.js';

export type Pause =
  /** An upsert has found nothing, and has yet to insert. */
  | { readonly kind: 'gap' }
  /** Until a transaction ends. A change of the schema `claims` namespaces, and later writes to those queue behind it. */
  | { readonly kind: 'wait'; readonly blockers: readonly Party[]; readonly claims?: readonly string[] };

export type Work = AsyncGenerator<Pause, Reply, void>;
