import { Semaphore, withTimeout } from 'async-mutex';
import { simulation } from 'kelpie-dst';

export default simulation('async-mutex gives what is free', async (sim) => {
  const semaphore = new Semaphore(2);
  let waiting = 0;
  const job = async () => {
    await sim.sleep(sim.random.int(100));
    const weight = sim.random.between(1, 2);
    const free = waiting === 0 && weight <= semaphore.getValue();
    waiting++;
    const [, release] = await withTimeout(semaphore, 10)
      .acquire(weight)
      .catch(() => []);
    waiting--;
    sim.assert(release !== undefined || !free, `${weight} of 2 was free, nobody waited, and the caller timed out`);
    await sim.sleep(sim.random.int(50));
    release?.();
  };
  await Promise.all([job(), job(), job(), job(), job()]);
});
