/** Events that only some scenarios emit (`scenarios/builders/probes.ts`). `kelpie-events.ts` explains `token` and `nodeLife`. */
import type { Micros, NodeId } from '../../core/ports.js';
import type { Sentences } from '../../core/trace.js';

type Claim = { readonly actor: string; readonly token: number };
/** How long the node may serve the actor now, and whether the transaction wrote the stamp of `term-stamps.ts`. */
type Term = Claim & { readonly leftMicros: Micros; readonly stamped: boolean };

export type ProbeEvent =
  /** `trials`: which repeated calls go on trial under this claim. */
  | (Term & { readonly type: 'probe.claimed'; readonly trials: 'none' | 'early' | 'all' })
  | (Claim & { readonly type: 'probe.renewing' })
  | (Term & { readonly type: 'probe.renewed'; readonly outcome: 'renewed' | 'lost' | 'expired' | 'damaged' | 'failed' })
  /** The strategy of placement has chosen among these nodes. */
  | {
      readonly type: 'probe.placed';
      readonly actor: string;
      readonly strategy: string;
      readonly candidates: readonly { readonly node: NodeId; readonly count: number; readonly capacity: number }[];
      readonly chosen: NodeId | null;
    }
  | { readonly type: 'probe.swept'; readonly nodeLife: number };

export const PROBE_SENTENCES: Sentences<ProbeEvent> = {
  'probe.claimed': ({ actor, trials }) => `assumes that ${actor} ${trials === 'none' ? 'has not' : 'may have'} lost an owner`,
  'probe.renewing': ({ actor }) => `begins to renew its lease of ${actor}`,
  'probe.renewed': ({ actor, outcome }) => `ends the renewal of its lease of ${actor}: ${outcome}`,
  'probe.placed': ({ actor, chosen, strategy }) => `chooses ${chosen ?? 'no node'} for ${actor}, by ${strategy}`,
  'probe.swept': () => 'has removed the placements of its earlier incarnations',
};
