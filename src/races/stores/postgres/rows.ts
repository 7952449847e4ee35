/** Reads the rows of a database as facts. */
import type { PostgresMethods } from '../../../servers/postgres/server.js';
import type { JsonValue } from '../../../simulation/sim.js';
import type { Fact } from '../../facts.js';
import { patternOf } from '../../sources.js';
import { type Layout, queryIn, type Table, tablesIn } from './layout.js';
import { runPrepared } from './prepared.js';

const STRING_OR_LONG_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?[\d.]{16,}(?:e[+-]?\d+)?/gi;
/** The condition for the rows of `t` that are younger than the transaction `$1`. */
const IS_WRITTEN = 't.xmin::text::bigint > $1';

/** A `numeric` or `bigint` that JavaScript would round becomes a string, or amounts with 18 decimals could differ unseen. */
function parseExactly(json: string): JsonValue {
  const exact = json.replace(STRING_OR_LONG_NUMBER, (token) => {
    if (!/^[-\d.]+$/.test(token)) return token;
    const digits = token.includes('.') ? token.replace(/\.?0*$/, '') : token;
    const isExact = digits.replace(/^[-0.]+|\./g, '').length < 16 || String(Number(digits)) === digits;
    return isExact ? digits : `"${digits}"`;
  });
  return JSON.parse(exact) as JsonValue;
}

function rowsAsJson({ path, isLarge }: Table): string {
  if (!isLarge) return `(select json_agg(t.*) from ${path} t)`;
  const written = `select to_json(t.*) as r from ${path} t where ${IS_WRITTEN}`;
  const others = `select json_build_object('other rows', count(*)) from ${path} t where not ${IS_WRITTEN}`;
  return `(select json_agg(r) from (${written} union all ${others}) u)`;
}

/** @param since a transaction that ends the setup */
export function rowsOf(server: PostgresMethods, { database, tables }: Layout, since: number): readonly Fact[] {
  const sql = `select to_json(array[${tables.map(rowsAsJson).join()}])::text as rows`;
  const value = tables.some(({ isLarge }) => isLarge) ? since : undefined;
  const [dump] = runPrepared<{ rows: string }>(queryIn(server, database), { name: 'rows', sql, value });
  const rows = parseExactly(dump?.rows ?? '[]') as readonly (readonly JsonValue[] | null)[];
  return tables.flatMap(({ source }, at) => (rows[at] ?? []).map((row): Fact => [source, row]));
}

/** The rows of the tables that requests have created, as for a new tenant. Their names may have ids. */
export function rowsOfNewTables(server: PostgresMethods, layout: Pick<Layout, 'database' | 'tables'>, prefix: string): readonly Fact[] {
  const query = queryIn(server, layout.database);
  const known = new Set(layout.tables.map(({ path }) => path));
  const created = tablesIn(query).filter(({ path }) => !known.has(path));
  return created.flatMap(({ name, path }) => {
    const rows = query<{ row: string }>(`select to_json(t.*)::text as row from ${path} t`);
    return rows.map(({ row }): Fact => [prefix + patternOf(name), parseExactly(row)]);
  });
}
