/** Saves the rows and sequences of a database, and puts back the tables whose content has changed, and of a paged table only the rows that have. */
import type { PostgresMethods } from '../../../servers/postgres/server.js';
import { identifier, literal } from '../../../servers/postgres/direct-session.js';
import { groupedBy } from '../../judge/paths.js';
import { declaringView, keptBy } from './inserts.js';
import { hashOf, type Layout, populatedIn, queryIn, relationsIn, type Table } from './layout.js';
import { BY_TID, type Page, type PagedTables, type Pages, rowsOfPage, selectIn } from './paged-tables.js';
import { type Query, runPrepared } from './prepared.js';

const SEQUENCES = `select format('select count(setval(s, n, c)) from unnest(%L::regclass[], %L::bigint[], %L::boolean[]) as saved (s, n, c);',
  array_agg(format('%I.%I', schemaname, sequencename)), array_agg(coalesce(last_value, start_value)), array_agg(last_value is not null)) as sql
  from pg_sequences`;
const COLUMNS = `select string_agg(quote_ident(attname), ', ' order by attnum) as names
  from pg_attribute where attrelid = $1::regclass and attnum > 0 and not attisdropped and attgenerated = ''`;
const NAMED = `select nspname as schema, relname as name from pg_class c join pg_namespace n on n.oid = relnamespace
  where c.oid = any ($1::regclass[])`;
/** Triggers and foreign keys have acted already. The setting stays, because each change of it drops the session's plans. */
const WITHOUT_TRIGGERS = 'set session_replication_role = replica;';
const LARGE_OBJECTS = ['pg_largeobject_metadata', 'pg_largeobject'].map((path) => ({ path, from: path }));
const UNPOPULATED = 'unpopulated';

type Stored = Pick<Table, 'path' | 'from'>;

export interface SavedDatabase {
  readonly layout: Layout;
  readonly pages: Pages;
  /** For each other table and then for each view, a hash of its rows and the SQL that puts them back. */
  readonly tables: readonly { readonly hash: string | null; readonly sql: string }[];
  readonly sequences: string;
}

const tablesOf = ({ tables }: Layout): readonly Stored[] => [...tables.filter(({ isPaged }) => !isPaged), ...LARGE_OBJECTS];

/** Null for what is empty. */
function hashesOf(query: Query, layout: Layout): readonly (string | null)[] {
  const hashes = tablesOf(layout).map(({ from }) => hashOf(from));
  const sql = `select to_json(array[${hashes.join()}]) as hashes`;
  const ofTables = runPrepared<{ hashes: (string | null)[] }>(query, { name: 'hashes', sql })[0]?.hashes ?? [];
  const populated = populatedIn(query, layout.views);
  const ofViews = layout.views.map((view) =>
    populated.includes(view) ? (query<{ hash: string | null }>(`select ${hashOf(view.from)} as hash`)[0]?.hash ?? null) : UNPOPULATED,
  );
  return [...ofTables, ...ofViews];
}

/** @param rows SQL for an array of them */
function insertingRows(query: Query, path: string, rows: string | undefined): string {
  const [{ names } = {}] = query<{ names?: string | null }>(COLUMNS, [path]);
  const source = `from unnest(${rows}::${path}[]);`;
  return names === null
    ? `insert into ${path} select ${source}`
    : `insert into ${path} (${names}) overriding system value select ${names} ${source}`;
}

function inserting(query: Query, { path, from }: Stored): string {
  return insertingRows(query, path, query<{ rows: string }>(`select quote_literal(array_agg(t.*)::text) as rows from ${from} t`)[0]?.rows);
}

/** As a literal that does not depend on `standard_conforming_strings`. */
function arrayOf(texts: readonly string[]): string {
  const elements = texts.map((text) => `"${text.replace(/["\\]/g, '\\$&')}"`);
  return `E${literal(`{${elements.join()}}`.replaceAll('\\', '\\\\'))}`;
}

/** The SQL that turns the rows of some pages into those of others. Empty if they are the same. */
function correcting(query: Query, table: Table, present: readonly Page[], wanted: readonly Page[]): string {
  const onlyIn = (own: readonly Page[], others: readonly Page[]): readonly Page[] => {
    const shared = new Set(others);
    return own.filter((page) => !shared.has(page));
  };
  const found = selectIn<{ tid: string; text: string }>(query, table, onlyIn(present, wanted), 't.ctid as tid, (t.*)::text as text');
  const surplus = groupedBy(found, ({ text }) => text);
  const missing = onlyIn(wanted, present)
    .flatMap(rowsOfPage)
    .filter((text) => surplus.get(text)?.pop() === undefined);

  const deletes = [...groupedBy([...surplus.values()].flat(), ({ heap }) => String(heap))].map(
    ([heap, rows]) =>
      `${BY_TID} delete from ${table.from} where tableoid = ${heap} and ctid = any (${arrayOf(rows.map(({ tid }) => tid))});`,
  );
  return deletes.join('') + (missing.length === 0 ? '' : insertingRows(query, table.path, arrayOf(missing)));
}

/** A refresh would not do, because the view may have been behind its tables. Only a table takes rows, so the view is one meanwhile. */
function refilling(query: Query, view: Stored, hash: string | null): string {
  const rows = hash === null || hash === UNPOPULATED ? '' : inserting(query, view);
  return `${declaringView(view.path, 'r')} truncate ${view.path}; ${rows} ${declaringView(view.path, 'm', hash !== UNPOPULATED)}`;
}

export function saveDatabase(server: PostgresMethods, layout: Layout, paged: PagedTables): SavedDatabase {
  const query = queryIn(server, layout.database);
  const hashes = hashesOf(query, layout);
  const tables = tablesOf(layout).map((table, at) => {
    const hash = hashes[at] ?? null;
    return { hash, sql: `delete from ${table.from};${hash === null ? '' : inserting(query, table)}` };
  });
  const views = layout.views.map((view, at) => {
    const hash = hashes[tables.length + at] ?? null;
    return { hash, sql: refilling(query, view, hash) };
  });
  return { layout, pages: paged.read(), tables: [...tables, ...views], sequences: query<{ sql: string | null }>(SEQUENCES)[0]?.sql ?? '' };
}

export function restoreDatabase(server: PostgresMethods, { layout, pages, tables, sequences }: SavedDatabase, paged: PagedTables): void {
  const query = queryIn(server, layout.database);
  const hashes = hashesOf(query, layout);
  const changed = tables.filter(({ hash }, at) => hash !== hashes[at]);
  const wanted = paged.equalTo(pages);
  const corrections = [...paged.read()].map(([table, present]) => correcting(query, table, present, wanted.get(table) ?? []));
  query([WITHOUT_TRIGGERS, ...changed.map(({ sql }) => sql), ...corrections, sequences].join('\n'));
  paged.noteRestored(pages);
}

/** Replaces the rows of all tables by those that the SQL inserts, except in the tables that it keeps. */
export function loadRows(query: Query, sql: string): void {
  const names = keptBy(sql);
  const kept = names.length === 0 ? [] : query<{ schema: string; name: string }>(NAMED, [names]);
  const paths = kept.map(({ schema, name }) => `${identifier(schema)}.${identifier(name)}`);
  const relations = relationsIn(query).filter(({ path }) => !paths.includes(path));
  const emptying = relations.filter(({ isView }) => !isView).map(({ from }) => `delete from ${from};`);
  const refreshing = relations.filter((one) => one.isView && one.isPopulated).map(({ path }) => `refresh materialized view ${path};`);
  query([WITHOUT_TRIGGERS, ...emptying].join('\n'));
  query(sql);
  // A dump clears the search path.
  query(['reset search_path;', ...refreshing].join('\n'));
}
