/**
 * The data that a setup leaves in PostgreSQL and Redis, so that later runs can skip it. The memory of the app is not part of it: a run from a
 * snapshot is the same as one in which the app restarted after the setup.
 */
import type { PostgresMethods } from '../servers/postgres/server.js';
import type { RedisMethods } from '../servers/redis/handle.js';

/** What a database has after the setup. To query the catalog takes a third of a run, so one run does it for all. */
export interface Layout {
  readonly database: string;
  readonly indirect: readonly string[];
  readonly tables: readonly { readonly source: string; readonly path: string; readonly isLarge: boolean }[];
  /** As literals of SQL. */
  readonly sequences: readonly string[];
  /** Those of `smallserial`, which have no room for a range of their own. */
  readonly smallSequences: readonly string[];
}

export type RedisWords = readonly [name: string, ...args: (string | number)[]];

/** How to bring one server into the state: scripts of SQL with their databases, or commands. */
export type Restoring =
  | { readonly scripts: readonly (readonly [database: string, sql: string])[] }
  | { readonly commands: readonly RedisWords[] };

export interface Snapshot {
  /** What `setUp` has returned. */
  readonly setup: unknown;
  /** By the name of the host. */
  readonly servers: ReadonlyMap<string, Restoring>;
  /** When it was taken, from the start of the run. Runs begin no earlier, so that its timestamps are in their past. */
  readonly atMs: number;
}

const SEQUENCES = `select format('select setval(%L, %s);', format('%I.%I', schemaname, sequencename), last_value) as sql
  from pg_sequences where last_value is not null order by 1`;
const COLUMNS = `select string_agg(quote_ident(attname), ', ' order by attnum) as names
  from pg_attribute where attrelid = $1::regclass and attnum > 0 and not attisdropped and attgenerated = ''`;

/** Undefined if the setup has changed a large table: to restore that takes longer than the setup. @param since a transaction before the setup */
export function postgresSnapshot({ query }: PostgresMethods, layouts: readonly Layout[], since: number): Restoring | undefined {
  const scripts: (readonly [string, string])[] = [];
  for (const { database, tables } of layouts) {
    // Triggers and foreign keys have acted already.
    const statements = ['set local session_replication_role = replica;'];
    for (const { path, isLarge } of tables) {
      if (isLarge && query(`select from ${path} t where t.xmin::text::bigint > ${since} limit 1`, [], { database }).length > 0)
        return undefined;
      if (isLarge) continue;
      const [{ rows } = {}] = query<{ rows?: string | null }>(`select quote_literal(array_agg(t.*)::text) as rows from ${path} t`, [], {
        database,
      });
      const [{ names } = {}] = query<{ names?: string }>(COLUMNS, [path], { database });
      statements.push(`delete from ${path};`);
      if (typeof rows === 'string')
        statements.push(`insert into ${path} (${names}) overriding system value select ${names} from unnest(${rows}::${path}[]);`);
    }
    scripts.push([database, [...statements, ...query<{ sql: string }>(SEQUENCES, [], { database }).map(({ sql }) => sql)].join('\n')]);
  }
  return { scripts };
}

/** Undefined if it has a stream or bytes that are no text. */
export function redisSnapshot(
  { command }: RedisMethods,
  eachKey: <T>(read: (key: string, database: number) => T) => readonly T[],
): Restoring | undefined {
  const list = (...words: RedisWords): readonly string[] => command<readonly string[]>(...words);
  const writers: Readonly<Record<string, (key: string) => RedisWords>> = {
    string: (key) => ['SET', key, command<string>('GET', key)],
    hash: (key) => ['HSET', key, ...list('HGETALL', key)],
    list: (key) => ['RPUSH', key, ...list('LRANGE', key, 0, -1)],
    set: (key) => ['SADD', key, ...list('SMEMBERS', key)],
    zset: (key) => ['ZADD', key, ...list('ZRANGE', key, 0, -1, 'WITHSCORES').toReversed()],
  };
  const all = eachKey((key, database): readonly RedisWords[] | undefined => {
    const [words, ms] = [writers[command<string>('TYPE', key)]?.(key), command<number>('PTTL', key)];
    if (words === undefined || words.join().includes('\uFFFD')) return undefined;
    return [['SELECT', database], words, ...(ms < 0 ? [] : [['PEXPIRE', key, ms] as const])];
  });
  return all.includes(undefined) ? undefined : { commands: [['FLUSHALL'], ...all.flatMap((some) => some ?? []), ['SELECT', 0]] };
}

export function restore(server: object, restoring: Restoring): void {
  if ('commands' in restoring) for (const words of restoring.commands) (server as RedisMethods).command(...words);
  else for (const [database, sql] of restoring.scripts) (server as PostgresMethods).query(sql, [], { database });
}
