/** Saves the rows and sequences of a database, and puts back the tables whose content has changed. */
import type { PostgresMethods } from '../../../servers/postgres/server.js';
import { type Layout, queryIn } from './layout.js';
import { type Query, runPrepared } from './prepared.js';

const SEQUENCES = `select format('select count(setval(s, n, c)) from unnest(%L::regclass[], %L::bigint[], %L::boolean[]) as saved (s, n, c);',
  array_agg(format('%I.%I', schemaname, sequencename)), array_agg(coalesce(last_value, start_value)), array_agg(last_value is not null)) as sql
  from pg_sequences`;
const COLUMNS = `select string_agg(quote_ident(attname), ', ' order by attnum) as names
  from pg_attribute where attrelid = $1::regclass and attnum > 0 and not attisdropped and attgenerated = ''`;
/** Triggers and foreign keys have acted already. The setting stays, because each change of it drops the session's plans. */
const WITHOUT_TRIGGERS = 'set session_replication_role = replica;';

export interface SavedDatabase {
  readonly layout: Layout;
  /** For each table, a hash of its rows and the SQL that puts them back. */
  readonly tables: readonly { readonly hash: string | null; readonly sql: string }[];
  readonly sequences: string;
}

/** Null for an empty table. */
function hashesOf(query: Query, { tables }: Layout): readonly (string | null)[] {
  const hashes = tables.map(({ path }) => `(select sum(hashtextextended((t.*)::text, 0))::text from ${path} t)`);
  const sql = `select to_json(array[${hashes.join()}]) as hashes`;
  return runPrepared<{ hashes: (string | null)[] }>(query, { name: 'hashes', sql })[0]?.hashes ?? [];
}

function inserting(query: Query, path: string): string {
  const [{ rows } = {}] = query<{ rows?: string }>(`select quote_literal(array_agg(t.*)::text) as rows from ${path} t`);
  const [{ names } = {}] = query<{ names?: string | null }>(COLUMNS, [path]);
  const source = `from unnest(${rows}::${path}[]);`;
  return names === null
    ? `insert into ${path} select ${source}`
    : `insert into ${path} (${names}) overriding system value select ${names} ${source}`;
}

export function saveDatabase(server: PostgresMethods, layout: Layout): SavedDatabase {
  const query = queryIn(server, layout.database);
  const hashes = hashesOf(query, layout);
  const tables = layout.tables.map(({ path }, at) => {
    const hash = hashes[at] ?? null;
    return { hash, sql: `delete from ${path};${hash === null ? '' : inserting(query, path)}` };
  });
  return { layout, tables, sequences: query<{ sql: string | null }>(SEQUENCES)[0]?.sql ?? '' };
}

export function restoreDatabase(server: PostgresMethods, { layout, tables, sequences }: SavedDatabase): void {
  const query = queryIn(server, layout.database);
  const hashes = hashesOf(query, layout);
  const changed = tables.filter(({ hash }, at) => hash !== hashes[at]);
  query([WITHOUT_TRIGGERS, ...changed.map(({ sql }) => sql), sequences].join('\n'));
}
