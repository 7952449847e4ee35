/** Turns the data directory of a new server into one with the schema. */
import { UsageError } from '../../../core/usage-error.js';
import { MAIN_DATABASE, nameOfMainDatabase, SCHEMA_TEMPLATE } from '../accounts.js';
import type { Build } from '../binary/builds.js';
import { DirectSession, identifier } from '../direct-session.js';
import type { Cluster } from '../engine/cluster.js';
import type { FileTree } from '../engine/files.js';
import { InstantWorld } from '../engine/instant-world.js';
import { type Script, scriptError } from './schema.js';

export interface Setup {
  /** What the result is known to depend on before it is made. */
  readonly key: string;
  /** Whether a cached result with that key still fits. */
  readonly isCurrent?: (data: FileTree) => boolean;
  /** @param cluster one that it may use. */
  apply(empty: FileTree, cluster: Cluster, build: Build): FileTree | Promise<FileTree>;
}

function run(cluster: Cluster, world: InstantWorld, script: Script, database: string): DirectSession {
  const session = new DirectSession(cluster, database);
  session.send(script.sql);
  if (!world.advanceUntil(() => !session.isBusy)) throw new UsageError(`${script.name} of postgres() waits for more than a day`);
  const { error, isInTransaction } = session.result();
  if (error !== undefined) throw scriptError(script, error);
  if (isInTransaction) throw new UsageError(`${script.name} of postgres() leaves a transaction open; end it with COMMIT`);
  return session;
}

/** Keeps a copy of the main database for further ones, and shuts the server down. It must have no sessions. */
export function finishSetup(cluster: Cluster, world: InstantWorld): FileTree {
  cluster.world = world;
  const main = identifier(nameOfMainDatabase(cluster));
  const sql = `create database ${SCHEMA_TEMPLATE} template ${main} strategy file_copy is_template true allow_connections false`;
  return cluster.shutDown(run(cluster, world, { name: 'the copy of the schema', sql }, 'template1').session);
}

export const scriptSetup = (scripts: readonly Script[]): Setup => ({
  key: JSON.stringify(scripts.map(({ sql }) => sql)),
  apply(empty, cluster) {
    const world = new InstantWorld();
    cluster.world = world;
    cluster.open(empty);
    for (const script of scripts) run(cluster, world, script, MAIN_DATABASE).session.close();
    return finishSetup(cluster, world);
  },
});
