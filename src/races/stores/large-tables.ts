/** A large table has few facts: the rows that were written after the setup, and the number of the others. */

export const ROWS_READ_MAX = 200;

/** The rows of a table after the setup, as JSON. Undefined if it is not large. */
export const earlierOf = (rows: readonly unknown[]): ReadonlySet<string> | undefined =>
  rows.length > ROWS_READ_MAX ? new Set(rows.map((row) => JSON.stringify(row))) : undefined;

export function withOthersCounted<Row>(
  rows: readonly Row[],
  earlier: ReadonlySet<string> | undefined,
): readonly (Row | { readonly 'other rows': number })[] {
  if (earlier === undefined) return rows;
  const written = rows.filter((row) => !earlier.has(JSON.stringify(row)));
  return [...written, { 'other rows': rows.length - written.length }];
}
