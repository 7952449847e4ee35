/** Queries that turn the rows of a database into INSERT statements. They only read, and work on a real server as on a simulated one. */

export interface Columns {
  /** As SQL names it, with its schema. */
  readonly table: string;
  /** As SQL names them, without the generated ones. */
  readonly columns: readonly string[];
}

/** Its one cell, `value`, is a list of `Columns` in JSON. Tables of extensions are left out. */
export const COLUMNS_QUERY = `select coalesce(json_agg(t order by "table"), '[]')::text as value from (
  select format('%I.%I', nspname, relname) as "table", json_agg(quote_ident(attname) order by attnum) as columns
  from pg_class c join pg_namespace n on n.oid = relnamespace join pg_attribute on attrelid = c.oid
  where relkind = 'r' and nspname !~ '^(pg_|information_schema$)' and attnum > 0 and not attisdropped and attgenerated = ''
    and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')
  group by 1) t`;

/** Its one cell, `value`, has the statements that set the sequences. */
export const SEQUENCES_QUERY = `select coalesce(string_agg(format(E'select setval(%L, %s, %L);\\n', format('%I.%I', schemaname, sequencename),
  coalesce(last_value, start_value), last_value is not null), '' order by schemaname, sequencename), '') as value from pg_sequences`;

const literal = (text: string): string => `E'${text.replace(/['\\]/g, '$&$&')}'`;

function insertOf({ table, columns }: Columns): string {
  const head = literal(`insert into ${table} (${columns.join(', ')}) overriding system value values\n`);
  const cells = `array[${columns.map((column) => `quote_nullable(t.${column}::text)`).join(', ')}]`;
  return `(select ${head} || string_agg('  (' || array_to_string(${cells}, ', ') || ')', E',\\n') || E';\\n' from only ${table} t)`;
}

/** Its one cell, `value`, has the statements. It is one query, so it sees all tables at the same moment. */
export const insertsQuery = (tables: readonly Columns[]): string =>
  `select array_to_string(array[${tables.map(insertOf).join(', ')}]::text[], '') as value`;

/** Only a table takes rows, so a materialized view is declared as one while it is filled. */
export const declaringView = (view: string, kind: 'r' | 'm', isPopulated = true): string =>
  `update pg_class set relkind = '${kind}', relispopulated = ${isPopulated} where oid = ${literal(view)}::regclass;`;

const KEEP = '-- kelpie-dst: keep ';

/** At the top of a file of the option `data`, these lines name the tables that are not emptied, and the views that are not refreshed. */
export const keeping = (relations: readonly string[]): string => relations.map((name) => `${KEEP}${name}\n`).join('');

export function keptBy(sql: string): readonly string[] {
  return [...sql.matchAll(new RegExp(String.raw`${KEEP}(.+)\r?\n`, 'gy'))].map(([, name = '']) => name);
}
