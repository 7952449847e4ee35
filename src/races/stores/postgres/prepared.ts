/** The queries of every trial. One that names all tables takes longer to plan than to run, so its session keeps the plan. */

const UNKNOWN_STATEMENT = '26000';

export type Query = <Row>(sql: string, values?: readonly unknown[]) => Row[];

interface Prepared {
  /** Stands for the same SQL in its database during a whole run. */
  readonly name: string;
  readonly sql: string;
  /** For `$1`. */
  readonly value?: number | undefined;
}

export function runPrepared<Row>(query: Query, { name, sql, value }: Prepared): Row[] {
  const statement = `kelpie_dst_${name}`;
  const execute = value === undefined ? `execute ${statement}` : `execute ${statement}(${value})`;
  try {
    return query(execute);
  } catch (error) {
    // The session may be new at any time, as after a crash of the server.
    if ((error as { readonly code?: unknown }).code !== UNKNOWN_STATEMENT) throw error;
  }
  return query(`prepare ${statement}${value === undefined ? '' : '(bigint)'} as ${sql}; ${execute}`);
}
