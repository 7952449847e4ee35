/** The clusters of this thread. Each serves one run after another, and begins each from a snapshot that was taken after the schema. */
import type { Caveat } from '../../../core/run.js';
import { MAIN_DATABASE, nameOfMainDatabase } from '../accounts.js';
import { type Build, cacheOf } from '../binary/builds.js';
import { cachedData } from '../../schema/data-cache.js';
import { OWN_COLLATION, OWN_COLLATIONS } from '../caveats.js';
import { DirectSession } from '../direct-session.js';
import { Cluster } from '../engine/cluster.js';
import type { FileTree } from '../engine/files.js';
import { InstantWorld } from '../engine/instant-world.js';
import { initdb } from './initdb.js';
import type { Setup } from './scripts.js';

/** Each takes about 25 MB. */
const SNAPSHOTS_MAX = 3;

interface Snapshot {
  readonly putBack: () => void;
  readonly caveats: readonly Caveat[];
}

export class PreparedCluster {
  readonly cluster: Cluster;
  readonly #build: Build;
  /** By the key of the setup, or by the data that replaces it. The one that was used last comes last. */
  readonly #snapshots = new Map<string | FileTree, Snapshot>();

  private constructor(build: Build, cluster: Cluster) {
    this.#build = build;
    this.cluster = cluster;
  }

  static async start(build: Build): Promise<PreparedCluster> {
    return new PreparedCluster(build, await Cluster.start(build));
  }

  /** Brings the cluster to the state after the setup, or to that of `data`, and resolves to the caveats of that. Throws UsageError if it fails. */
  async reset(setup: Setup, data?: FileTree): Promise<readonly Caveat[]> {
    const key = data ?? setup.key;
    const snapshot = this.#snapshots.get(key) ?? this.#open(data ?? (await this.#dataAfter(setup)));
    this.#snapshots.delete(key);
    this.#snapshots.set(key, snapshot);
    for (const old of [...this.#snapshots.keys()].slice(0, -SNAPSHOTS_MAX)) this.#snapshots.delete(old);
    snapshot.putBack();
    return snapshot.caveats;
  }

  #dataAfter(setup: Setup): Promise<FileTree> {
    const [build, cluster] = [this.#build, this.cluster];
    const empty = (): Promise<FileTree> => cachedData(cacheOf(build), [build.version], () => initdb(build));
    return setup.dataAfter(empty, cluster, build);
  }

  #open(data: FileTree): Snapshot {
    const { cluster } = this;
    // A thread that has just made the data starts from it like any other, so that all have the same state.
    cluster.world = new InstantWorld();
    cluster.open(data);
    // The first backend of a database reads the catalog into shared memory, and writes a summary of it for the others.
    for (const database of ['template1', MAIN_DATABASE]) new DirectSession(cluster, database).session.close();
    const putBack = cluster.snapshot();
    const collations = new DirectSession(cluster, nameOfMainDatabase(cluster)).run(OWN_COLLATIONS)?.rows ?? [];
    return { putBack, caveats: collations.length > 0 ? [OWN_COLLATION] : [] };
  }
}
