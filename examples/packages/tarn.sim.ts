/** tarn 3.0.1 loses a connection when its caller gives up while the pool validates it. tarn 3.0.2 puts it back. */
import { type Simulation, simulation } from 'kelpie-dst';
import type { Pool as BrokenPool } from 'tarn-broken';
import type { Pool as RepairedPool } from 'tarn-repaired';

export const everyConnectionComesBack = (Pool: typeof BrokenPool | typeof RepairedPool): Simulation =>
  simulation('tarn gets every connection back', async (sim) => {
    const pool = new Pool({ create: () => Promise.resolve({}), destroy: () => undefined, min: 0, max: 2 });
    const job = async () => {
      await sim.sleep(sim.random.int(20));
      const asked = pool.acquire();
      if (sim.random.chance(1, 4)) asked.abort();
      const connection = await asked.promise.catch(() => undefined);
      if (connection === undefined) return;
      await sim.sleep(sim.random.int(5));
      pool.release(connection);
    };
    await Promise.all([job(), job(), job(), job(), job()]);
    sim.assert(pool.numUsed() === 0, `all jobs are done, and the pool counts ${pool.numUsed()} connections as used`);
  });
