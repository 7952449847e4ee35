/** The thread of `migration.ts`: a simulation without faults, with the server and the migration program as its hosts. */
import net from 'node:net';
import { parentPort, workerData } from 'node:worker_threads';
import { withoutSecrets } from '../../../core/secrets/known-secrets.js';
import { noteProbedPaths, projectFilesRead } from '../../../node/loader/project-files.js';
import { isPackaged } from '../../../node/loader/resolution.js';
import { currentProcess } from '../../../node/process/current-process.js';
import { simulation } from '../../../node/simulation.js';
import { WALL_EPOCH_MICROS } from '../../../sim/clock.js';
import { simulate } from '../../../sim/simulate.js';
import { plainCase } from '../../../simulation/discovery.js';
import { Database } from '../database.js';
import { Cluster } from '../engine/cluster.js';
import { InstantWorld, SETUP_MICROS } from '../engine/instant-world.js';
import { withInputs } from './inputs.js';
import type { Migration, MigrationResult } from './migration.js';
import { finishSetup } from './scripts.js';

const HOUR_MS = 3_600_000;
/** Of what a failed program has printed. */
const LINES_MAX = 20;

async function migrate({ build, empty, path, options, host, port }: Migration): Promise<MigrationResult> {
  const probed = noteProbedPaths();
  const cluster = await Cluster.start(build);
  cluster.open(empty);
  const database = new Database(cluster, SETUP_MICROS - WALL_EPOCH_MICROS);
  let printed: readonly string[] = [];
  let code: number | undefined;
  const scenario = simulation('schema', { timeoutMs: HOUR_MS }, async (sim) => {
    const server = sim.host(host, () => {
      const listener = net.createServer();
      database.serve(currentProcess('postgres()'), listener);
      listener.listen(port);
    });
    await sim.sleep(1);
    const program = sim.host(`${host}-migration`, path, options);
    printed = program.logs;
    code = await program.finished;
    await server.stop();
  });
  const { run } = await simulate(plainCase(scenario), { scenario, faults: [] });
  if (run.verdict === 'pass' && code === 0) {
    // The lock file stands for the packages.
    const inputs = [...projectFilesRead(), ...probed].filter((one) => !isPackaged(one));
    return { data: withInputs(finishSetup(cluster, new InstantWorld()), inputs) };
  }
  const reason = run.violations[0]?.seen ?? run.reason ?? `exit code ${code}`;
  return { problem: withoutSecrets([`has not exited with 0: ${reason}`, ...printed.slice(-LINES_MAX)].join('\n')) };
}

parentPort?.postMessage(await migrate(workerData as Migration).catch((error: Error) => ({ problem: `cannot run: ${error.message}` })));
