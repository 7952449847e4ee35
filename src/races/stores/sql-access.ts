/** The tables that a statement of SQL uses. */
import { identifiersIn, readsOnlyCatalog, readsRelation, writtenTables } from '../../wire/sql.js';
import { type Access, ANY, CATALOG } from '../access.js';

export interface Catalog {
  /** The source of each table. */
  readonly sources: readonly string[];
  /** Names through which a statement can reach any table. */
  readonly indirect: readonly string[];
  /** Tables through which only a write can, by a trigger, a default or a constraint. */
  readonly triggering: readonly string[];
  /** Tables with a unique index besides their primary key, as `bareNameOf` has them. */
  readonly guarded: readonly string[];
}

/** Without its host, database and schema, in lower case. */
export const bareNameOf = (source: string): string => source.slice(source.lastIndexOf('/') + 1).toLowerCase();

export function accessOfSql(sql: string, isWrite: boolean, { sources, indirect, triggering, guarded }: Catalog): Access {
  const identifiers = identifiersIn(sql);
  const named = sources.filter((source) => identifiers.has(bareNameOf(source)));
  const isNamed = (name: string): boolean => identifiers.has(name.toLowerCase());
  const isIndirect = indirect.some(isNamed) || (isWrite && triggering.some(isNamed));
  if (!isWrite && !isIndirect && readsOnlyCatalog(sql)) return { reads: new Set([CATALOG]), writes: new Set() };
  const readsAny = isIndirect || (named.length === 0 && readsRelation(sql));

  const targets = writtenTables(sql).map((name) => name.toLowerCase());
  const written = named.filter((source) => targets.includes(bareNameOf(source)));
  return {
    reads: new Set(readsAny ? [...named, ANY] : named),
    writes: new Set(isWrite && written.length === 0 ? [ANY] : written),
    isGuarded: guarded.some((name) => targets.includes(name)),
  };
}
