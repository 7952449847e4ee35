/** Turns the data directory of a new server into one with the schema. */
import { UsageError } from '../../../core/usage-error.js';
import { messageOf } from '../../../core/values.js';
import { MAIN_DATABASE, nameOfMainDatabase, SCHEMA_TEMPLATE } from '../accounts.js';
import { cachedData } from '../../schema/data-cache.js';
import { type Build, cacheOf } from '../binary/builds.js';
import { DirectSession, identifier } from '../direct-session.js';
import type { Cluster } from '../engine/cluster.js';
import type { FileTree } from '../engine/files.js';
import { InstantWorld } from '../engine/instant-world.js';
import { type SplitScript, withQueries } from './queries.js';
import type { Script } from '../../schema/schema.js';
import { scriptError } from './script-error.js';

export interface Setup {
  /** What the result is known to depend on before it is made. */
  readonly key: string;
  /** From the cache on disk, if that has it. @param cluster one that it may use. */
  dataAfter(empty: () => Promise<FileTree>, cluster: Cluster, build: Build): Promise<FileTree>;
}

/** Each costs another attempt. */
const CREATED_ROLES_MAX = 50;
const MISSING_ROLE = /: role "(.+)" does not exist \(SQLSTATE/;

const plainScript = (name: string, sql: string): SplitScript => ({ name, sql, queries: [{ sql, start: 0 }] });

function run(cluster: Cluster, world: InstantWorld, script: SplitScript, database: string): DirectSession {
  const session = new DirectSession(cluster, database);
  for (const query of script.queries) {
    session.send(query.sql, [], query.rows);
    if (!world.advanceUntil(() => !session.isBusy)) throw new UsageError(`${script.name} of postgres() waits for more than a day`);
    const { error } = session.result();
    if (error !== undefined) throw scriptError(script, query, error);
  }
  if (session.result().isInTransaction) throw new UsageError(`${script.name} of postgres() leaves a transaction open; end it with COMMIT`);
  return session;
}

/** Keeps a copy of the main database for further ones, and shuts the server down. It must have no sessions. */
export function finishSetup(cluster: Cluster, world: InstantWorld): FileTree {
  cluster.world = world;
  const main = identifier(nameOfMainDatabase(cluster));
  const sql = `create database ${SCHEMA_TEMPLATE} template ${main} strategy file_copy is_template true allow_connections false`;
  return cluster.shutDown(run(cluster, world, plainScript('the copy of the schema', sql), 'template1').session);
}

/** No superuser, so that grants and row security apply to it. It may create objects, as the owner of a database may. */
function roleScript(name: string): SplitScript {
  const role = identifier(name);
  const grants = [`database ${MAIN_DATABASE}`, 'schema public'].map((object) => `grant all on ${object} to ${role}`);
  return plainScript(`the creation of the role ${role}`, [`create role ${role} login`, ...grants].join(';'));
}

/** A dump names roles and does not create them. A failed script may have committed a part, so each missing role starts the setup from scratch. */
function applyScripts(scripts: readonly SplitScript[], roles: readonly string[], empty: FileTree, cluster: Cluster): FileTree {
  const world = new InstantWorld();
  cluster.world = world;
  cluster.open(empty);
  try {
    for (const script of [...roles.map(roleScript), ...scripts]) run(cluster, world, script, MAIN_DATABASE).session.close();
  } catch (error) {
    const role = MISSING_ROLE.exec(messageOf(error))?.[1];
    if (role === undefined || roles.includes(role) || roles.length === CREATED_ROLES_MAX) throw error;
    return applyScripts(scripts, [...roles, role], empty, cluster);
  }
  return finishSetup(cluster, world);
}

export function scriptSetup(scripts: readonly Script[]): Setup {
  const key = JSON.stringify(scripts.map(({ sql }) => sql));
  return {
    key,
    dataAfter(empty, cluster, build) {
      const apply = async (): Promise<FileTree> => applyScripts(withQueries(scripts), [], await empty(), cluster);
      return cachedData(cacheOf(build), [build.dataKey, key], apply);
    },
  };
}
