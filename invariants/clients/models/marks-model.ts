/** An actor on which each operation leaves a mark with its name. A read shows the marks, and so which operations have taken effect. */
import { readsCanFollow } from './append-only.js';
import type { SequentialModel } from '../../../src/checkers/linearizability/sequential-model.js';

export type MarksInput = { readonly target: string } & (
  | { readonly kind: 'mark'; readonly mark: string }
  /** Reads all marks. */
  | { readonly kind: 'read' }
);

/** A mark returns null, a read the sorted marks. */
export const marksModel: SequentialModel<ReadonlySet<string>, MarksInput, readonly string[] | null> = {
  name: 'marks',
  initial: () => new Set(),
  apply(state, input) {
    if (input.kind === 'read') return { state, output: [...state].sort() };
    return { state: new Set(state).add(input.mark), output: null };
  },
  agrees: (specified, seen) => JSON.stringify(specified) === JSON.stringify(seen),
  fingerprint: (state) => JSON.stringify([...state].sort()),
  leadsOn: (history) =>
    readsCanFollow(
      history.flatMap(({ output }, operation) => (output === null || output === undefined ? [] : [{ operation, items: new Set(output) }])),
    ),
  part: ({ target }) => target,
};
