/** Events that only some scenarios emit (`scenarios/shared/builders/probes.ts`). `kelpie-events.ts` explains `token` and `nodeLife`. */
import { type MeasurementEvent, measurementText } from '../../core/measurement.js';
import type { Micros, NodeId } from '../../core/ports.js';
import type { Sentences } from '../../core/trace.js';

type Claim = { readonly actor: string; readonly token: number };
/** How long the node may serve the actor now, and whether the transaction wrote the stamp of `term-stamps.ts`. */
type Term = Claim & { readonly leftMicros: Micros; readonly stamped: boolean };

export type ProbeEvent =
  | MeasurementEvent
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
  /** A file has this size, after a sync or when the node has asked. `bytesBefore` is its size before the writes since the last sync. */
  | { readonly type: 'probe.file'; readonly path: string; readonly bytes: number; readonly bytesBefore: number }
  | { readonly type: 'probe.removed'; readonly path: string }
  /** The node has stopped, and has had these files open for some time. */
  | { readonly type: 'probe.stopped'; readonly files: readonly string[]; readonly timers: number }
  | { readonly type: 'probe.swept'; readonly nodeLife: number }
  /** Precedes the other events of Kelpie in a process whose node is not named like its host. */
  | { readonly type: 'probe.replaces'; readonly name: NodeId }
  /** Another process has taken the name of the node. This one runs on. */
  | { readonly type: 'probe.replaced' }
  /** A client begins its operations of this workload in a round. */
  | { readonly type: 'workload.begin'; readonly workload: string }
  /** Trouble that a scenario makes itself. `label` is unique in the run, and `causes` are what invariants may excuse by it. */
  | {
      readonly type: 'trouble.begin';
      readonly trouble: string;
      readonly label: string;
      readonly words: string;
      readonly causes: readonly string[];
    }
  | { readonly type: 'trouble.end'; readonly trouble: string; readonly label: string }
  /** A host sends a copy of a message with one wrong field. The copy of a call has this `request` as its id. */
  | { readonly type: 'probe.malformed'; readonly to: NodeId; readonly field: string; readonly request: string | null };

export const PROBE_SENTENCES: Sentences<ProbeEvent> = {
  'workload.begin': ({ workload }) => `begins the workload '${workload}'`,
  'trouble.begin': ({ words }) => words,
  'trouble.end': ({ trouble }) => `ends the trouble '${trouble}'`,
  'probe.malformed': ({ to, field }) => `sends ${to} a message whose field ${field} is wrong`,
  'fitness.measured': (event) => `measures ${measurementText(event)}`,
  'probe.claimed': ({ actor, trials }) =>
    `assumes that ${trials === 'none' ? `no earlier owner of ${actor} has` : `an earlier owner of ${actor} may have`} crashed`,
  'probe.renewing': ({ actor }) => `begins to renew its lease of ${actor}`,
  'probe.renewed': ({ actor, outcome }) => `ends the renewal of its lease of ${actor}: ${outcome}`,
  'probe.placed': ({ actor, chosen, strategy, candidates }) =>
    `chooses ${chosen ?? 'no node'} for ${actor}, by ${strategy}; candidates: ${candidates.map(({ node }) => node).join(', ') || 'none'}`,
  'probe.file': ({ path, bytes }) => `has ${bytes} bytes in ${path}`,
  'probe.removed': ({ path }) => `has removed ${path}`,
  'probe.stopped': ({ files, timers }) => `has stopped, with ${files.length} open files and ${timers} timers`,
  'probe.replaces': ({ name }) => `runs under the name ${name}`,
  'probe.replaced': () => 'has lost its name to another process',
  'probe.swept': () => 'has removed the placements of its earlier incarnations',
};
