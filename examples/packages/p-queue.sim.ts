/** p-queue 8.1.1 forgets its rate limit when the queue was empty for a moment. p-queue 9.0.0 remembers it. */
import { type Simulation, simulation } from 'kelpie-dst';

type Queue = new (options: { interval: number; intervalCap: number }) => { add(task: () => void): Promise<unknown> };

export const oneTaskPerInterval = (PQueue: Queue): Simulation =>
  simulation('p-queue starts one task per interval', async (sim) => {
    const queue = new PQueue({ interval: 20, intervalCap: 1 });
    const starts: number[] = [];
    const job = async () => {
      // Never whole intervals apart: for a task that comes exactly when an interval ends, p-queue 9.0.0 still breaks its limit.
      await sim.sleep(sim.random.int(11) * 9);
      await queue.add(() => void starts.push(sim.now()));
    };
    await Promise.all([job(), job(), job(), job()]);
    // p-queue counts whole milliseconds.
    const tooSoon = starts.some((at, index) => index > 0 && at - (starts[index - 1] ?? 0) < 19);
    sim.assert(!tooSoon, `one task may start every 20 ms; they started at ${starts.join(', ')} ms`);
  });
