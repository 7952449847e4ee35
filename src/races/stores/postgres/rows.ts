/** Reads the rows of a database as facts. */
import type { PostgresMethods } from '../../../servers/postgres/server.js';
import type { JsonValue } from '../../../simulation-api/sim.js';
import type { Fact } from '../../facts.js';
import { patternOf } from '../../sources.js';
import { type Layout, queryIn, relationsIn, type Table } from './layout.js';
import { type Page, type PagedTables, selectIn } from './paged-tables.js';
import { type Query, runPrepared } from './prepared.js';

const STRING_OR_LONG_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?[\d.]{16,}(?:e[+-]?\d+)?/gi;
/** The condition for the rows of `t` that are younger than the transaction `$1`. */
const IS_WRITTEN = 't.xmin::text::bigint > $1';
/** The content of each large object, without its id, which depends on the order of the requests. */
const LARGE_OBJECTS = `(select json_agg(o) from (select md5(lo_get(oid)) as md5 from pg_largeobject_metadata) o)`;

/** A `numeric` or `bigint` that JavaScript would round becomes a string, or amounts with 18 decimals could differ unseen. */
export function parseExactly(json: string): JsonValue {
  const exact = json.replace(STRING_OR_LONG_NUMBER, (token) => {
    if (!/^[-\d.]+$/.test(token)) return token;
    const digits = token.includes('.') ? token.replace(/\.?0*$/, '') : token;
    const isExact = digits.replace(/^[-0.]+|\./g, '').length < 16 || String(Number(digits)) === digits;
    return isExact ? digits : `"${digits}"`;
  });
  return JSON.parse(exact) as JsonValue;
}

function rowsAsJson({ from, isLarge, isPaged }: Table): string {
  if (isPaged) return 'null';
  if (!isLarge) return `(select json_agg(t.*) from ${from} t)`;
  const written = `select to_json(t.*) as r from ${from} t where ${IS_WRITTEN}`;
  const others = `select json_build_object('other rows', count(*)) from ${from} t where not ${IS_WRITTEN}`;
  return `(select json_agg(r) from (${written} union all ${others}) u)`;
}

function rowsInPages(query: Query, table: Table, pages: readonly Page[], since: number): readonly JsonValue[] {
  const recent = pages.filter(({ newest }) => newest > since);
  const found = selectIn<{ json: string }>(query, table, recent, 'to_json(t.*)::text as json', IS_WRITTEN.replace('$1', String(since)));
  const written = found.map(({ json }) => parseExactly(json));
  return [...written, { 'other rows': pages.reduce((sum, { count }) => sum + count, 0) - written.length }];
}

/** @param since a transaction that ends the setup */
export function rowsOf(server: PostgresMethods, { database, tables, prefix }: Layout, paged: PagedTables, since: number): readonly Fact[] {
  const query = queryIn(server, database);
  const sql = `select to_json(array[${[...tables.map(rowsAsJson), LARGE_OBJECTS].join()}])::text as rows`;
  const value = tables.some(({ isLarge, isPaged }) => isLarge && !isPaged) ? since : undefined;
  const [dump] = runPrepared<{ rows: string }>(query, { name: 'rows', sql, value });
  const rows = parseExactly(dump?.rows ?? '[]') as (readonly JsonValue[] | null)[];
  for (const [table, pages] of paged.read()) rows[tables.indexOf(table)] = rowsInPages(query, table, pages, since);
  const sources = [...tables.map(({ source }) => source), `${prefix}pg_largeobject`];
  return sources.flatMap((source, at) => (rows[at] ?? []).map((row): Fact => [source, row]));
}

/** The rows of the tables that requests have created, as for a new tenant. Their names may have ids. */
export function rowsOfNewTables(
  server: PostgresMethods,
  layout: Pick<Layout, 'database' | 'tables' | 'views'>,
  prefix: string,
): readonly Fact[] {
  const query = queryIn(server, layout.database);
  const known = new Set([...layout.tables, ...layout.views].map(({ path }) => path));
  const created = relationsIn(query).filter(({ path, isPopulated }) => isPopulated && !known.has(path));
  return created.flatMap(({ name, from }) => {
    const rows = query<{ row: string }>(`select to_json(t.*)::text as row from ${from} t`);
    return rows.map(({ row }): Fact => [prefix + patternOf(name), parseExactly(row)]);
  });
}
