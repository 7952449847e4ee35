/** What a small passing seed of generated calls costs. */
import PQueue from 'p-queue-repaired';
import { nat } from 'fast-check';
import { checkSeeds } from '../runner/testing/check-seeds.js';
import { simulation } from '../src/node/simulation.js';
import type { SimulationProgram } from '../src/simulation-api/sim.js';
import { type BenchRow, processorMs, sideBySide } from './bench.js';

const ROUNDS = 5;
const SEEDS = 500;
const GOAL_MICROS = 5_000;

const onQueue: SimulationProgram = (sim) => {
  const calls = sim.calls();
  const options = calls.options({ concurrency: [1, 2, 3] });
  const queue = new PQueue(options);
  const task = calls.callback('task', { atMost: options.concurrency, result: (id: number) => id });
  return calls.run(
    {
      add: [calls.id, nat(2), async (id, priority) => sim.assert((await queue.add(() => task(id), { priority })) === id, 'another result')],
      pause: () => queue.pause(),
      start: () => queue.start(),
    },
    { close: () => queue.start().onIdle() },
  );
};

export async function generatedCalls(): Promise<BenchRow> {
  const scenario = simulation('calls', onQueue);
  const allSeeds = async (): Promise<void> => {
    const failure = await checkSeeds(scenario, { seeds: SEEDS }, {});
    if (failure !== undefined) throw new Error(`seed ${failure.seed} failed: ${failure.run.reason ?? failure.run.violations[0]?.seen}`);
  };
  const microsOfSeed = async (): Promise<number> => (1_000 * (await processorMs(allSeeds))) / SEEDS;
  const costs = await sideBySide(ROUNDS, microsOfSeed, () => GOAL_MICROS);
  return { bench: 'calls', unit: 'µs of CPU/seed', against: 'the goal for a small seed', goal: 1, lessIsBetter: true, ...costs };
}
