/** The queries of a script. It is one query string, as migration tools send it, and is split only around what cannot be part of one. */
import { UsageError } from '../../../core/usage-error.js';
import { MAIN_DATABASE } from '../accounts.js';
import { type Item, itemsOf } from './psql-items.js';
import { lineAt, type Script } from '../../schema/schema.js';
import type { Query } from './script-error.js';

const OUTSIDE_TRANSACTIONS =
  /^(?:(?:create|drop)\s+(?:unique\s+)?index\s+concurrently|reindex\b[^;]*\bconcurrently|vacuum|(?:create|drop)\s+database|alter\s+system)\b/i;
const DATABASE_STATEMENT = /^(?:create|drop)\s+database\s+(?:if\s+exists\s+)?(?:"([^"]+)"|(\w+))/i;
/** pg_dump writes the first form for a name that needs quotes. */
const CONNECT = /^\\c(?:onnect)?\s+(?:-reuse-previous=on "dbname='([^']+)'"|"([^"']+)"|([\w-]+));?\s*$/;
/** These change nothing in the database. */
const WITHOUT_EFFECT =
  /^\\(?:(?:un)?restrict|q?echo|timing|pset|encoding (?:SQL_ASCII|UTF-?8)|(?:un)?set (?:ON_ERROR_STOP|ECHO|QUIET|VERBOSITY))\b/i;

const databaseOf = ({ text }: Item): string | undefined => CONNECT.exec(text)?.slice(1).find(Boolean);

/** ALTER DATABASE refuses the database of its own session. */
const renaming = (name: string): Query => ({
  sql: `reset session authorization; update pg_catalog.pg_database set datname = '${name}' where datname = pg_catalog.current_database()`,
  start: 0,
});

/** What replaces the item; undefined if it stays a part of the query string. */
function apart(script: Script, item: Item, database: string | undefined): readonly Query[] | undefined {
  const { text, start, rows } = item;
  if (text.startsWith('\\')) {
    if (WITHOUT_EFFECT.test(text) || CONNECT.test(text)) return [];
    throw new UsageError(
      `${script.name} of postgres() has the psql command ${text.split(/\s/)[0]} in line ${lineAt(script, start)}, which is not supported; write it as SQL, and list included files in 'files'`,
    );
  }
  if (rows !== undefined) return [{ sql: text, start, rows }];
  const [, quoted, plain] = DATABASE_STATEMENT.exec(text) ?? [];
  if (database !== undefined && (quoted ?? plain?.toLowerCase()) === database) return [];
  return OUTSIDE_TRANSACTIONS.test(text) ? [{ sql: text, start }] : undefined;
}

function split(script: Script, items: readonly Item[]): readonly Query[] {
  const database = items.map(databaseOf).find(Boolean);
  const queries: Query[] = [];
  let start = 0;
  let hasStatements = false;
  for (const item of items) {
    const own = apart(script, item, database);
    if (own !== undefined) {
      if (hasStatements) queries.push({ sql: script.sql.slice(start, item.start), start });
      queries.push(...own);
      start = item.end;
    }
    hasStatements = own === undefined;
  }
  if (hasStatements || queries.length === 0) queries.push({ sql: script.sql.slice(start), start });
  // The main database plays the one that the script creates and connects to, as after `pg_dump --create`.
  return database === undefined ? queries : [renaming(database), ...queries, renaming(MAIN_DATABASE)];
}

export interface SplitScript extends Script {
  readonly queries: readonly Query[];
}

/** Throws UsageError for what only psql can do. */
export function withQueries(scripts: readonly Script[]): readonly SplitScript[] {
  const databases = new Set<string>();
  return scripts.map((script) => {
    const items = [...itemsOf(script.sql)];
    for (const name of items.flatMap((item) => databaseOf(item) ?? [])) databases.add(name);
    if (databases.size <= 1) return { ...script, queries: split(script, items) };
    throw new UsageError(
      `${script.name} of postgres() uses \\connect for several databases (${[...databases].join(', ')}); dump each with pg_dump, and give it a postgres() of its own`,
    );
  });
}
