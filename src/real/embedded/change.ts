/** An atomic change of the store: the client's commit, with keys as bytes. */
import type { AtomicOperation, Bytes } from '../../core/ports.js';
import { keyAfter } from '../../database-client/binary.js';
import type { CommitPayload } from '../../database-client/commit.js';
import type { Mutation as ClientMutation } from '../../database-client/write-buffer.js';
import { keyOf, type KeyRange, mergeRanges, rangeOf } from './key-order.js';

export type Mutation = (
  | { readonly do: 'set'; readonly key: Bytes; readonly value: Bytes }
  | { readonly do: 'clear'; readonly key: Bytes }
  | { readonly do: 'clear-range'; readonly begin: Bytes; readonly end: Bytes }
  | { readonly do: 'atomic'; readonly operation: AtomicOperation; readonly key: Bytes; readonly operand: Bytes }
) & {
  /** Transactions that have read the key conflict with the write. */
  readonly conflicts: boolean;
};

export interface Change {
  /** Undefined when nothing was read, so that nothing can conflict. */
  readonly readVersion: number | undefined;
  /** Disjoint ranges, in order. */
  readonly reads: readonly KeyRange[];
  readonly mutations: readonly Mutation[];
  readonly writeConflicts: readonly KeyRange[];
  /** See `Transaction.useReserve`. None when absent. */
  readonly reserveShare?: number | undefined;
}

function mutationOf(mutation: ClientMutation): Mutation {
  const { conflicts } = mutation;
  const key = keyOf(mutation.key);
  switch (mutation.kind) {
    case 'set':
      return mutation.value === undefined ? { do: 'clear', key, conflicts } : { do: 'set', key, value: mutation.value, conflicts };
    case 'clear-range':
      return { do: 'clear-range', begin: key, end: keyOf(mutation.end), conflicts };
    case 'atomic':
      return { do: 'atomic', operation: mutation.operation, key, operand: mutation.operand, conflicts };
    case 'stamped-key':
      return { do: 'atomic', operation: 'set-versionstamped-key', key, operand: mutation.value, conflicts };
    case 'stamped-value':
      return { do: 'atomic', operation: 'set-versionstamped-value', key, operand: mutation.value, conflicts };
  }
}

/** @param readVersion is called only if something was read */
export function changeOf({ mutations, reads: { points, ranges }, writeRanges }: CommitPayload, readVersion: () => number): Change {
  const reads = mergeRanges([...Array.from(points, (key) => rangeOf([key, keyAfter(key)])), ...ranges.map(rangeOf)]);
  return {
    readVersion: reads.length === 0 ? undefined : readVersion(),
    reads,
    mutations: mutations.map(mutationOf),
    writeConflicts: writeRanges.map(rangeOf),
  };
}
