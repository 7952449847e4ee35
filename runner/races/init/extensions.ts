/** A dump names every extension of the real server, including those that an administrator has installed to watch it. */

/** Those of PGlite and pgvector, which the project may not have installed yet. */
export const SIMULATED_EXTENSIONS =
  `amcheck autoinc bloom btree_gin btree_gist citext cube dict_int dict_xsyn earthdistance file_fdw fuzzystrmatch
  hstore insert_username intarray isn lo ltree moddatetime pageinspect pg_buffercache pg_freespacemap pg_logicalinspect pg_stash_advice
  pg_stat_statements pg_surgery pg_trgm pg_visibility pg_walinspect pgcrypto refint seg tablefunc tcn tsm_system_rows tsm_system_time unaccent
  uuid-ossp vector`.split(/\s+/);

const STATEMENT = /^(?:CREATE EXTENSION IF NOT EXISTS|COMMENT ON EXTENSION) "?([\w-]+)"? .*;$/gm;

/** Turns the statements about all other extensions into comments. */
export function withSimulatedExtensions(dump: string): { readonly sql: string; readonly leftOut: readonly string[] } {
  const leftOut = new Set<string>();
  const sql = dump.replace(STATEMENT, (statement, name: string) => {
    if (name === 'plpgsql' || SIMULATED_EXTENSIONS.includes(name)) return statement;
    leftOut.add(name);
    return `-- ${statement}`;
  });
  return { sql, leftOut: [...leftOut] };
}
