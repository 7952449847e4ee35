/** What the databases of a server have after the setup. To query the catalog takes a third of a run, so one run does it for all. */
import { MAIN_DATABASE } from '../../../servers/postgres/accounts.js';
import { identifier } from '../../../servers/postgres/direct-session.js';
import { type OwnQueryOptions, type PostgresMethods, SESSION } from '../../../servers/postgres/server.js';
import { END_OF_RANGES, FIRST_RANGE } from '../../id-ranges.js';
import { ROWS_READ_MAX } from '../large-tables.js';
import { type Query, runPrepared } from './prepared.js';

/** Of all large tables together. Up to here, to scan them and to write them again costs little, and keeps the order of their rows. */
export const ROWS_SCANNED_MAX = 2_000;
const DATABASES = 'select datname as name from pg_database where not datistemplate and datallowconn order by oid';
const TABLES = `select n.nspname as schema, c.relname as name, c.relkind as kind, c.relispopulated as "isPopulated"
  from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where c.relkind in ('r', 'p', 'm') and not c.relispartition and c.relpersistence <> 't' and n.nspname !~ '^(pg_|information_schema$)' order by 1, 2`;
/** A function that names no relation and calls nothing, such as one that sets `updated_at`, is left out. */
const INDIRECT = String.raw`with own as (select p.oid, proname, prosrc from pg_proc p join pg_language l on l.oid = prolang
    where pronamespace::regnamespace::text !~ '^(pg_|information_schema$)' and lanname in ('sql', 'plpgsql')),
  querying as (select * from own f where prosrc ~* '^$|\m(from|insert|update|execute)\s'
    or exists (select from own g where strpos(lower(f.prosrc), lower(g.proname) || '(') > 0))
  select viewname as name, false as "isTable" from pg_views where schemaname !~ '^(pg_|information_schema$)'
  union select proname, false from querying
  union select matviewname, true from pg_matviews
  union select relname, true from pg_class where oid in (
    select coalesce(tgrelid, adrelid, conrelid) from querying f join pg_depend d on refclassid = 'pg_proc'::regclass and refobjid = f.oid
    left join pg_trigger t on t.oid = objid left join pg_attrdef a on a.oid = objid left join pg_constraint c on c.oid = objid)
  order by 1, 2`;
/** Each change of a table must reach the write-ahead log, and its rows must lie in files of this server. */
const HAS_PAGE_VERSIONS = `select from pg_class where (oid = $1::regclass or oid in (select relid from pg_partition_tree($1::regclass)))
  having bool_and(relkind = 'p' or (relkind = 'r' and relpersistence = 'p'))`;
const GUARDED =
  'select distinct lower(relname) as name from pg_index join pg_class c on c.oid = indrelid where indisunique and not indisprimary';
const SEQUENCES = `select quote_literal(seqrelid::regclass::text) as literal from pg_sequence
  where seqincrement > 0 and seqmax >= ${END_OF_RANGES} and seqmin < ${FIRST_RANGE} order by 1`;
const SMALL_SEQUENCES =
  'select quote_literal(seqrelid::regclass::text) as literal from pg_sequence where seqincrement > 0 and seqmax = 32767 order by 1';

interface Relation {
  readonly name: string;
  /** As SQL names it. */
  readonly path: string;
  /** What follows FROM for its own rows: with its partitions, and without the tables that inherit from it. */
  readonly from: string;
  /** A materialized one. */
  readonly isView: boolean;
  /** A view that is not cannot be read. */
  readonly isPopulated: boolean;
}

export interface Table extends Pick<Relation, 'path' | 'from'> {
  readonly source: string;
  /** Only its rows that were written after the setup are read. */
  readonly isLarge: boolean;
  /** Only its pages that have changed are read and restored. */
  readonly isPaged: boolean;
}

export interface Layout {
  readonly database: string;
  /** Of its sources. */
  readonly prefix: string;
  readonly tables: readonly Table[];
  /** The materialized ones. */
  readonly views: readonly Omit<Table, 'isLarge' | 'isPaged'>[];
  /** Names, without schemas, through which a statement can reach any table: views and functions. */
  readonly indirect: readonly string[];
  /** The tables that call such functions when they are written, and the materialized views. */
  readonly triggering: readonly string[];
  /** Tables with a unique index besides their primary key, without schemas and in lower case. */
  readonly guarded: readonly string[];
  /** As literals of SQL. */
  readonly sequences: readonly string[];
  /** Those of `smallserial`, which have no room for a range of their own. */
  readonly smallSequences: readonly string[];
}

export function queryIn(server: PostgresMethods, database: string): Query {
  const options: OwnQueryOptions = { database, [SESSION]: 'races' };
  return (sql, values = []) => server.query(sql, values, options);
}

export function relationsIn(query: Query): readonly Relation[] {
  const rows = runPrepared<{ schema: string; name: string; kind: string; isPopulated: boolean }>(query, { name: 'tables', sql: TABLES });
  return rows.map(({ schema, name, kind, isPopulated }) => {
    const path = `${identifier(schema)}.${identifier(name)}`;
    const from = kind === 'p' ? path : `only ${path}`;
    return { name: schema === 'public' ? name : `${schema}/${name}`, path, from, isView: kind === 'm', isPopulated };
  });
}

/** Those of these views that can be read now. */
export function populatedIn(query: Query, views: Layout['views']): Layout['views'] {
  const relations = views.length === 0 ? [] : relationsIn(query);
  return views.filter((view) => relations.some(({ path, isPopulated }) => path === view.path && isPopulated));
}

/** An expression whose value changes with the rows. It is null without any. */
export const hashOf = (from: string): string => `(select sum(hashtextextended((t.*)::text, 0))::text from ${from} t)`;

/** Undefined for a database without tables. */
function layoutOf(server: PostgresMethods, database: string, prefix: string): Layout | undefined {
  const query = queryIn(server, database);
  let scannedRows = 0;
  const sizeOf = ({ path, from }: Pick<Table, 'path' | 'from'>): Pick<Table, 'isLarge' | 'isPaged'> => {
    const [{ rows } = { rows: 0 }] = query<{ rows: number }>(
      `select count(*) as rows from (select from ${from} limit ${ROWS_SCANNED_MAX + 1}) t`,
    );
    const isLarge = rows > ROWS_READ_MAX;
    const isPaged = isLarge && scannedRows + rows > ROWS_SCANNED_MAX && query(HAS_PAGE_VERSIONS, [path]).length > 0;
    if (isLarge && !isPaged) scannedRows += rows;
    return { isLarge, isPaged };
  };
  const relations = relationsIn(query).map(({ name, path, from, isView }) => ({ source: prefix + name, path, from, isView }));
  const tables = relations.filter(({ isView }) => !isView).map((table) => ({ ...table, ...sizeOf(table) }));
  if (tables.length === 0) return undefined;
  const reaching = query<{ name: string; isTable: boolean }>(INDIRECT);
  return {
    database,
    prefix,
    tables,
    views: relations.filter(({ isView }) => isView),
    indirect: reaching.filter(({ isTable }) => !isTable).map(({ name }) => name),
    triggering: reaching.filter(({ isTable }) => isTable).map(({ name }) => name),
    guarded: query<{ name: string }>(GUARDED).map(({ name }) => name),
    sequences: query<{ literal: string }>(SEQUENCES).map(({ literal }) => literal),
    smallSequences: query<{ literal: string }>(SMALL_SEQUENCES).map(({ literal }) => literal),
  };
}

export function layoutsOf(server: PostgresMethods, prefix: string): readonly Layout[] {
  const databases = queryIn(server, MAIN_DATABASE)<{ name: string }>(DATABASES);
  // The main database has its own name only after a client has connected.
  const others = databases.slice(1).map(({ name }) => layoutOf(server, name, `${prefix}${name}/`));
  return [layoutOf(server, MAIN_DATABASE, prefix), ...others].filter((layout) => layout !== undefined);
}
