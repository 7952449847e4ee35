/**
 * Lets an application keep its `DATABASE_URL`. An unknown user is created as a superuser. The first unknown name of a database becomes the name of
 * the main database, which has the schema and stays reachable as `postgres`. Each further one gets a copy of the schema.
 */
import { DirectSession, identifier } from './direct-session.js';
import type { Cluster } from './engine/cluster.js';

export const MAIN_DATABASE = 'postgres';
/** The main database as the setup left it. */
export const SCHEMA_TEMPLATE = 'kelpie_schema';
/** PostgreSQL fixes it. */
const MAIN_OID = 5;
export const [UNKNOWN_USER, UNKNOWN_DATABASE] = ['28000', '3D000'];

function asSuperuser<T>(cluster: Cluster, work: (session: DirectSession) => T): T {
  const session = new DirectSession(cluster, 'template1');
  const result = work(session);
  session.session.close();
  return result;
}

function mainName(session: DirectSession): string | undefined {
  return session.run(`select datname from pg_database where oid = ${MAIN_OID}`)?.rows[0]?.['datname'] as string | undefined;
}

export const nameOfMainDatabase = (cluster: Cluster): string => asSuperuser(cluster, mainName) ?? MAIN_DATABASE;

export function createUser(cluster: Cluster, name: string): void {
  asSuperuser(cluster, (session) => session.run(`create role ${identifier(name)} login superuser`));
}

/** Returns the name under which the client finds it. @param provided gets that name, and the name of the main database */
export function provideDatabase(cluster: Cluster, name: string, provided: Set<string>): string {
  return asSuperuser(cluster, (session) => {
    const main = mainName(session);
    // A migration program may have named it before the run.
    if (main !== undefined && main !== MAIN_DATABASE) provided.add(main);
    if (name === MAIN_DATABASE) return main ?? name;
    provided.add(name);
    // ALTER DATABASE would refuse while clients are connected.
    if (main === MAIN_DATABASE) session.run(`update pg_database set datname = $1 where oid = ${MAIN_OID}`, [name]);
    else session.run(`create database ${identifier(name)} template ${SCHEMA_TEMPLATE} strategy file_copy`);
    return name;
  });
}
