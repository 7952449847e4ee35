/** The thread of `migration.ts`. */
import net from 'node:net';
import { workerData } from 'node:worker_threads';
import { currentProcess } from '../../../node/process/current-process.js';
import type { ProgramOrder } from '../../schema/program.js';
import { runProgram, SETUP_OFFSET_MICROS } from '../../schema/run-program.js';
import type { Build } from '../binary/builds.js';
import { Database } from '../database.js';
import { Cluster } from '../engine/cluster.js';
import type { FileTree } from '../engine/files.js';
import { InstantWorld } from '../engine/instant-world.js';
import { finishSetup } from './scripts.js';

const order = workerData as ProgramOrder & { readonly build: Build; readonly empty: FileTree };

await runProgram(order, async () => {
  const cluster = await Cluster.start(order.build);
  cluster.open(order.empty);
  const database = new Database(cluster, { shiftMicros: SETUP_OFFSET_MICROS });
  return {
    serve() {
      const listener = net.createServer();
      database.serve(currentProcess('postgres()'), listener);
      listener.listen(order.port);
    },
    data: () => finishSetup(cluster, new InstantWorld()),
  };
});
