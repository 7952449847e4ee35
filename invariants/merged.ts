/** Ids of former invariants. Another one found every defect that they found, and reports still judge these ids, as its rows. */
import type { Invariant } from '../src/core/invariant.js';

/** The former id, then the invariant that stands for it. */
export const MERGED: Readonly<Record<string, string>> = {
  'calls-end-in-time': 'memory-returns',
  'claims-know-their-past': 'steps-are-prompt',
  'claims-share-transactions': 'as-good-as-before',
  'failover-waits-cheaply': 'assertions-hold',
  'lease-margins-are-kept': 'assertions-hold',
  'no-lost-wake-up': 'work-succeeds',
  'placement-agrees-with-activation': 'single-activation',
  'reads-see-one-version': 'snapshot-reads',
  'renewals-are-on-time': 'assertions-hold',
  'sandboxes-are-not-shared': 'requests-follow-the-model',
};

function withRows(invariant: Invariant, ids: readonly string[]): Invariant {
  const statements = Object.fromEntries(ids.map((id) => [id, `A former name of ${invariant.id}, which reports the violations.`]));
  return { ...invariant, rows: { statements, areFormerNames: true, only: (keeps) => withRows(invariant, ids.filter(keeps)) } };
}

export function withMerged(invariant: Invariant): Invariant {
  const ids = Object.keys(MERGED).filter((id) => MERGED[id] === invariant.id);
  return ids.length === 0 ? invariant : withRows(invariant, ids);
}
