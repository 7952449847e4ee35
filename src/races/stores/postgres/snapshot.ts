/** Saves the rows and sequences of a database, and puts back the tables whose content has changed. */
import type { PostgresMethods } from '../../../servers/postgres/server.js';
import { literal } from '../../../servers/postgres/direct-session.js';
import { hashOf, type Layout, populatedIn, queryIn, type Table } from './layout.js';
import { type Query, runPrepared } from './prepared.js';

const SEQUENCES = `select format('select count(setval(s, n, c)) from unnest(%L::regclass[], %L::bigint[], %L::boolean[]) as saved (s, n, c);',
  array_agg(format('%I.%I', schemaname, sequencename)), array_agg(coalesce(last_value, start_value)), array_agg(last_value is not null)) as sql
  from pg_sequences`;
const COLUMNS = `select string_agg(quote_ident(attname), ', ' order by attnum) as names
  from pg_attribute where attrelid = $1::regclass and attnum > 0 and not attisdropped and attgenerated = ''`;
/** Triggers and foreign keys have acted already. The setting stays, because each change of it drops the session's plans. */
const WITHOUT_TRIGGERS = 'set session_replication_role = replica;';
const LARGE_OBJECTS = ['pg_largeobject_metadata', 'pg_largeobject'].map((path) => ({ path, from: path }));
const UNPOPULATED = 'unpopulated';

type Stored = Pick<Table, 'path' | 'from'>;

export interface SavedDatabase {
  readonly layout: Layout;
  /** For each table and then for each view, a hash of its rows and the SQL that puts them back. */
  readonly tables: readonly { readonly hash: string | null; readonly sql: string }[];
  readonly sequences: string;
}

const tablesOf = ({ tables }: Layout): readonly Stored[] => [...tables, ...LARGE_OBJECTS];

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

function inserting(query: Query, { path, from }: Stored): string {
  const [{ rows } = {}] = query<{ rows?: string }>(`select quote_literal(array_agg(t.*)::text) as rows from ${from} t`);
  const [{ names } = {}] = query<{ names?: string | null }>(COLUMNS, [path]);
  const source = `from unnest(${rows}::${path}[]);`;
  return names === null
    ? `insert into ${path} select ${source}`
    : `insert into ${path} (${names}) overriding system value select ${names} ${source}`;
}

/** A refresh would not do, because the view may have been behind its tables. Only a table takes rows, so the view is one meanwhile. */
function refilling(query: Query, view: Stored, hash: string | null): string {
  const declare = (kind: string, isPopulated: boolean): string =>
    `update pg_class set relkind = '${kind}', relispopulated = ${isPopulated} where oid = ${literal(view.path)}::regclass;`;
  const rows = hash === null || hash === UNPOPULATED ? '' : inserting(query, view);
  return `${declare('r', true)} truncate ${view.path}; ${rows} ${declare('m', hash !== UNPOPULATED)}`;
}

export function saveDatabase(server: PostgresMethods, layout: Layout): SavedDatabase {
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
  return { layout, tables: [...tables, ...views], sequences: query<{ sql: string | null }>(SEQUENCES)[0]?.sql ?? '' };
}

export function restoreDatabase(server: PostgresMethods, { layout, tables, sequences }: SavedDatabase): void {
  const query = queryIn(server, layout.database);
  const hashes = hashesOf(query, layout);
  const changed = tables.filter(({ hash }, at) => hash !== hashes[at]);
  query([WITHOUT_TRIGGERS, ...changed.map(({ sql }) => sql), sequences].join('\n'));
}
