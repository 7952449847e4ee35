/** Reads the rows of a PostgreSQL host as facts. */
import { MAIN_DATABASE } from '../servers/postgres/accounts.js';
import { identifier } from '../servers/postgres/direct-session.js';
import { overlapNextStatements, type PostgresMethods } from '../servers/postgres/server.js';
import type { JsonValue } from '../simulation/sim.js';
import type { Fact } from './plan.js';
import { withBossJob } from './queues.js';
import { FIRST_RANGE, RANGE, RANGES, type Store } from './stores.js';
import { patternOf } from './sources.js';
import { type Layout, postgresSnapshot } from './snapshot.js';

/** Of a larger table, only the rows that were written after the setup are read. The others are counted. */
const ROWS_READ_MAX = 200;
const NOW = 'select txid_current() % 4294967296 as since';
const DATABASES = 'select datname as name from pg_database where not datistemplate and datallowconn order by oid';
const TABLES = `select n.nspname as schema, c.relname as name from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where c.relkind in ('r', 'p') and not c.relispartition and c.relpersistence <> 't' and n.nspname !~ '^(pg_|information_schema$)' order by 1, 2`;
/** A function that names no relation and calls nothing, such as one that sets `updated_at`, is left out. */
const INDIRECT = String.raw`with own as (select p.oid, proname, prosrc from pg_proc p join pg_language l on l.oid = prolang
    where pronamespace::regnamespace::text !~ '^(pg_|information_schema$)' and lanname in ('sql', 'plpgsql')),
  querying as (select * from own f where prosrc ~* '^$|\m(from|insert|update|execute)\s'
    or exists (select from own g where strpos(lower(f.prosrc), lower(g.proname) || '(') > 0))
  select viewname as name from pg_views where schemaname !~ '^(pg_|information_schema$)'
  union select proname from querying
  union select relname from pg_class where oid in (
    select coalesce(tgrelid, adrelid, conrelid) from querying f join pg_depend d on refclassid = 'pg_proc'::regclass and refobjid = f.oid
    left join pg_trigger t on t.oid = objid left join pg_attrdef a on a.oid = objid left join pg_constraint c on c.oid = objid)
  order by 1`;
const SEQUENCES = `select quote_literal(seqrelid::regclass::text) as literal from pg_sequence
  where seqincrement > 0 and seqmax >= ${FIRST_RANGE + 300 * RANGE} and seqmin < ${FIRST_RANGE} order by 1`;
const SMALL_SEQUENCES =
  'select quote_literal(seqrelid::regclass::text) as literal from pg_sequence where seqincrement > 0 and seqmax = 32767 order by 1';

interface Table {
  readonly schema: string;
  readonly name: string;
}

const pathOf = ({ schema, name }: Table): string => `${identifier(schema)}.${identifier(name)}`;
const nameOf = ({ schema, name }: Table): string => (schema === 'public' ? name : `${schema}/${name}`);

const STRING_OR_LONG_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?[\d.]{16,}(?:e[+-]?\d+)?/gi;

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

/** The rows of the tables that requests have created, as for a new tenant. Their names may have ids. */
function newRows(server: PostgresMethods, prefix: string, layout: Layout | undefined): readonly Fact[] {
  const query = <Row>(sql: string): Row[] => server.query<Row>(sql, [], { database: layout?.database ?? MAIN_DATABASE });
  const known = new Set(layout?.tables.map(({ path }) => path));
  return query<Table>(TABLES)
    .filter((table) => !known.has(pathOf(table)))
    .flatMap((table) =>
      query<{ row: string }>(`select to_json(t.*)::text as row from ${pathOf(table)} t`).map(
        ({ row }): Fact => [prefix + patternOf(nameOf(table)), parseExactly(row)],
      ),
    );
}

function layoutsOf(server: PostgresMethods, prefix: string): readonly Layout[] {
  return server.query<{ name: string }>(DATABASES, [], { database: MAIN_DATABASE }).flatMap(({ name: database }, nth) => {
    const query = <Row>(sql: string): Row[] => server.query<Row>(sql, [], { database });
    const tables = query<Table>(TABLES).map(({ schema, name }) => {
      const path = pathOf({ schema, name });
      const source = `${prefix}${nth === 0 ? '' : `${database}/`}${nameOf({ schema, name })}`;
      return { source, path, isLarge: query(`select from ${path} offset ${ROWS_READ_MAX} limit 1`).length > 0 };
    });
    return tables.length === 0
      ? []
      : [
          {
            database,
            tables,
            indirect: query<Table>(INDIRECT).map(({ name }) => name),
            sequences: query<{ literal: string }>(SEQUENCES).map(({ literal }) => literal),
            smallSequences: query<{ literal: string }>(SMALL_SEQUENCES).map(({ literal }) => literal),
          },
        ];
  });
}

/** @param since a transaction that ends the setup */
function rowsOf({ path, isLarge }: Layout['tables'][number], since: number): string {
  if (!isLarge) return `(select json_agg(t.*) from ${path} t)`;
  const isNew = `t.xmin::text::bigint > ${since}`;
  const others = `select json_build_object('other rows', count(*)) from ${path} t where not ${isNew}`;
  return `(select json_agg(r) from (select to_json(t.*) as r from ${path} t where ${isNew} union all ${others}) u)`;
}

/**
 * @param prefix of its tables, where a service has several servers
 * @param known by the name of the host. The first run fills it in.
 */
export function postgresStore(
  server: PostgresMethods & { readonly name: string },
  prefix: string,
  known: Map<string, readonly Layout[]>,
): Store {
  const dumps: (readonly [layout: Layout, sql: string])[] = [];
  return {
    get tables() {
      return dumps.flatMap(([{ tables }]) => tables.map(({ source }) => source));
    },
    get indirect() {
      return dumps.flatMap(([{ indirect }]) => indirect);
    },
    beginSnapshot() {
      const [{ since = 0 } = {}] = server.query<{ since?: number }>(NOW, [], { database: MAIN_DATABASE });
      return () => postgresSnapshot(server, known.get(server.name) ?? [], since);
    },
    prepare(_habits, firstId) {
      const layouts = known.get(server.name) ?? layoutsOf(server, prefix);
      known.set(server.name, layouts);
      let ranges = 0;
      for (const layout of layouts) {
        const spread = layout.sequences.map((name) => `select setval(${name}, ${firstId + RANGE * (++ranges % RANGES)});`);
        // These only differ between seeds, so that their ids are masked.
        const shifted = layout.smallSequences.map((name) => `select setval(${name}, nextval(${name}) + ${firstId - FIRST_RANGE});`);
        const sql = [...spread, ...shifted, NOW].join('');
        const [{ since = 0 } = {}] = server.query<{ since?: number }>(sql, [], { database: layout.database });
        dumps.push([layout, `select to_json(array[${layout.tables.map((table) => rowsOf(table, since)).join()}])::text as rows`]);
      }
    },
    overlap: () => overlapNextStatements(server),
    facts: () => [
      ...dumps.flatMap(([{ database, tables }, sql]) => {
        const [dump] = server.query<{ rows: string }>(sql, [], { database });
        const rows = parseExactly(dump?.rows ?? '[]') as readonly (readonly JsonValue[] | null)[];
        return tables.flatMap(({ source }, at) => (rows[at] ?? []).flatMap((row) => withBossJob([source, row])));
      }),
      ...(dumps.length === 0 ? [undefined] : dumps.map(([layout]) => layout)).flatMap((layout) => newRows(server, prefix, layout)),
    ],
  };
}
