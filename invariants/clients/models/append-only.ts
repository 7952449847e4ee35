/** Prunes the search for objects that only gain items: an item that was there once is there in every later read. */

/** All items that one operation has read. */
export interface ItemsRead {
  readonly operation: number;
  readonly items: ReadonlySet<string>;
}

/** Whether the reads that are not placed yet can still follow a state with these items: each of them must contain all of the items. */
export const readsCanFollow =
  (reads: readonly ItemsRead[]) =>
  (state: Iterable<string>, isPlaced: (operation: number) => boolean): boolean => {
    const present = [...state];
    return reads.every(({ operation, items }) => isPlaced(operation) || present.every((item) => items.has(item)));
  };
