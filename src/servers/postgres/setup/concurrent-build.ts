/** Decides whether the installed PGlite can have concurrent sessions. A build that is not known gets the same edits, and has to prove that they work. */
import { MAIN_DATABASE } from '../accounts.js';
import { type Build, buildIn, INSTALL, installedDirectory } from '../binary/builds.js';
import { DirectSession } from '../direct-session.js';
import type { Cluster } from '../engine/cluster.js';
import { InstantWorld } from '../engine/instant-world.js';
import { PreparedCluster } from './prepared-clusters.js';
import { scriptSetup } from './scripts.js';
import { UsageError } from '../../../core/usage-error.js';
import { messageOf } from '../../../core/values.js';

const DEADLOCK = '40P01';
const SETUP = scriptSetup([{ name: 'the check of PGlite', sql: 'create table t (k int, v int); insert into t values (1, 0), (2, 0)' }]);

function need(holds: boolean, what: string): void {
  if (!holds) throw new Error(`${what} did not work`);
}

/** Tries what each of the edits is for, and throws at the first that fails. */
function checkSessions(cluster: Cluster): void {
  const world = new InstantWorld();
  cluster.world = world;
  const first = new DirectSession(cluster, MAIN_DATABASE);
  const second = new DirectSession(cluster, MAIN_DATABASE);
  const sumIn = (session: DirectSession): unknown => session.run('select sum(v) from t')?.rows[0]?.['sum'];

  first.run('begin; update t set v = v + 1 where k = 1');
  second.run('begin; update t set v = v + 10 where k = 2');
  need(sumIn(first) === 1 && sumIn(second) === 10, 'isolation');

  first.send('update t set v = v + 1 where k = 2');
  second.send('update t set v = v + 10 where k = 1; commit');
  need(first.isBusy && second.isBusy, 'waiting for a lock');

  world.advanceUntil(() => !first.isBusy && !second.isBusy);
  need(first.result().error?.code === DEADLOCK && sumIn(second) === 20, 'deadlock detection');
  need(cluster.machine.unnoticed().length === 0, 'tracking of memory');

  cluster.recover();
  need(sumIn(new DirectSession(cluster, MAIN_DATABASE)) === 20, 'crash recovery');
}

/** Throws UsageError if PGlite is not installed, or if its edits do not work. One session for all connections would hide their races. */
export async function concurrentBuild(directory = installedDirectory()): Promise<Build> {
  try {
    const build = buildIn(directory);
    if (build.isKnown) return build;
    const prepared = await PreparedCluster.start(build);
    await prepared.reset(SETUP);
    checkSessions(prepared.cluster);
    return build;
  } catch (error) {
    throw new UsageError(
      `postgres() cannot give the installed PGlite concurrent sessions (${messageOf(error)}). Versions 0.6.0 to 0.6.4 work: ${INSTALL}`,
      { cause: error },
    );
  }
}
