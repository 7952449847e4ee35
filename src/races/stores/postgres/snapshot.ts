/** Saves the rows and sequences of a server as the SQL that puts them back. */
import type { PostgresMethods } from '../../../servers/postgres/server.js';
import { type Layout, type Query, queryIn, writtenAfter } from './layout.js';

const SEQUENCES = `select format('select setval(%L, %s);', format('%I.%I', schemaname, sequencename), last_value) as sql
  from pg_sequences where last_value is not null order by 1`;
const COLUMNS = `select string_agg(quote_ident(attname), ', ' order by attnum) as names
  from pg_attribute where attrelid = $1::regclass and attnum > 0 and not attisdropped and attgenerated = ''`;
/** Triggers and foreign keys have acted already. */
const WITHOUT_TRIGGERS = 'set local session_replication_role = replica;';

export interface Script {
  readonly database: string;
  readonly sql: string;
}

function refilling(query: Query, path: string): readonly string[] {
  const [{ rows } = {}] = query<{ rows?: string | null }>(`select quote_literal(array_agg(t.*)::text) as rows from ${path} t`);
  const [{ names } = {}] = query<{ names?: string }>(COLUMNS, [path]);
  const insert = `insert into ${path} (${names}) overriding system value select ${names} from unnest(${rows}::${path}[]);`;
  return [`delete from ${path};`, ...(typeof rows === 'string' ? [insert] : [])];
}

/** Undefined if the setup has changed a large table: to restore that takes longer than the setup. @param since a transaction before the setup */
export function restoringScripts(server: PostgresMethods, layouts: readonly Layout[], since: number): readonly Script[] | undefined {
  const scripts: Script[] = [];
  for (const { database, tables } of layouts) {
    const query = queryIn(server, database);
    const hasChanged = (path: string): boolean => query(`select from ${path} t where ${writtenAfter(since)} limit 1`).length > 0;
    if (tables.some(({ path, isLarge }) => isLarge && hasChanged(path))) return undefined;

    const rows = tables.flatMap(({ path, isLarge }) => (isLarge ? [] : refilling(query, path)));
    const sequences = query<{ sql: string }>(SEQUENCES).map(({ sql }) => sql);
    scripts.push({ database, sql: [WITHOUT_TRIGGERS, ...rows, ...sequences].join('\n') });
  }
  return scripts;
}
