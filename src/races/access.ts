/** What an operation or a request reads and writes. */

/** What a statement touches that goes through a view, a function or a trigger, or names no table. */
export const ANY = '(any)';

/** The schema of a database. It conflicts only with what may write anything, such as a statement that creates a table. */
export const CATALOG = '(catalog)';

export interface Access {
  readonly reads: ReadonlySet<string>;
  readonly writes: ReadonlySet<string>;
  /** Whether the store may reject a duplicate of what it writes. */
  readonly isGuarded?: boolean;
}

export const joined = (all: readonly Access[]): Access => ({
  reads: new Set(all.flatMap(({ reads }) => [...reads])),
  writes: new Set(all.flatMap(({ writes }) => [...writes])),
});

function overlaps(a: ReadonlySet<string>, b: ReadonlySet<string>): boolean {
  if (a.size === 0 || b.size === 0) return false;
  return a.has(ANY) || b.has(ANY) || [...a].some((source) => b.has(source));
}

/** Whether one writes what the other reads or writes. */
export const conflict = (a: Access, b: Access): boolean =>
  overlaps(a.writes, b.writes) || overlaps(a.writes, b.reads) || overlaps(a.reads, b.writes);
