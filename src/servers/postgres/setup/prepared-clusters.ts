/** The clusters of this thread. Each serves one run after another, and begins each from a snapshot that was taken after the schema. */
import { join } from 'node:path';
import { UsageError } from '../../../core/usage-error.js';
import { MAIN_DATABASE, SCHEMA_TEMPLATE } from '../accounts.js';
import type { Build } from '../binary/builds.js';
import { DirectSession } from '../direct-session.js';
import { Cluster } from '../engine/cluster.js';
import type { FileTree } from '../engine/files.js';
import { InstantWorld } from '../engine/instant-world.js';
import { cachedData } from './data-cache.js';
import { initdb } from './initdb.js';
import { type Script, scriptError } from './schema.js';

/** Each takes about 25 MB. */
const SNAPSHOTS_MAX = 3;

/** Beside the other caches of the project: `dist` lies three levels below `node_modules`. */
const cacheOf = ({ directory }: Build): string => join(directory, '..', '..', '..', '.cache', 'kelpie-dst-postgres');

export class PreparedCluster {
  readonly cluster: Cluster;
  readonly #build: Build;
  /** By the SQL of the schema. The one that was used last comes last. */
  readonly #snapshots = new Map<string, () => void>();

  private constructor(build: Build, cluster: Cluster) {
    this.#build = build;
    this.cluster = cluster;
  }

  static async start(build: Build): Promise<PreparedCluster> {
    return new PreparedCluster(build, await Cluster.start(build));
  }

  /** Brings the cluster to the state after the scripts. Throws UsageError if one fails. */
  async reset(scripts: readonly Script[]): Promise<void> {
    const key = JSON.stringify(scripts.map(({ sql }) => sql));
    const putBack = this.#snapshots.get(key) ?? (await this.#prepare(key, scripts));
    this.#snapshots.delete(key);
    this.#snapshots.set(key, putBack);
    for (const old of [...this.#snapshots.keys()].slice(0, -SNAPSHOTS_MAX)) this.#snapshots.delete(old);
    putBack();
  }

  async #prepare(key: string, scripts: readonly Script[]): Promise<() => void> {
    const build = this.#build;
    const empty = (): Promise<FileTree> => cachedData(cacheOf(build), [build.version], () => initdb(build));
    // A thread that has just made the data starts from it like any other, so that all have the same state.
    this.#open(await cachedData(cacheOf(build), [build.version, key], async () => this.#apply(await empty(), scripts)));
    return this.cluster.snapshot();
  }

  #open(data: FileTree): InstantWorld {
    const world = new InstantWorld();
    this.cluster.world = world;
    this.cluster.open(data);
    return world;
  }

  #apply(data: FileTree, scripts: readonly Script[]): FileTree {
    const world = this.#open(data);
    const run = (script: Script, database: string): DirectSession => {
      const session = new DirectSession(this.cluster, database);
      session.send(script.sql);
      if (!world.advanceUntil(() => !session.isBusy)) throw new UsageError(`${script.name} of postgres() waits for more than a day`);
      const { error, isInTransaction } = session.result();
      if (error !== undefined) throw scriptError(script, error);
      if (isInTransaction) throw new UsageError(`${script.name} of postgres() leaves a transaction open; end it with COMMIT`);
      return session;
    };
    for (const script of scripts) run(script, MAIN_DATABASE).session.close();
    const sql = `create database ${SCHEMA_TEMPLATE} template ${MAIN_DATABASE} strategy file_copy is_template true allow_connections false`;
    return this.cluster.shutDown(run({ name: 'the copy of the schema', sql }, 'template1').session);
  }
}
