/** How the memory of a default storm grows with its seeds. */
import { availableParallelism } from 'node:os';
import { Gathered } from '../runner/campaigns/storm/gathered.js';
import type { Plan } from '../runner/campaigns/storm/plan.js';
import { runStorm } from '../runner/campaigns/storm/storm.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { type BenchRow, median } from './bench.js';
import { BUILT_IN_URL, DEFAULT_SCENARIO } from '../runner/cases/built-in.js';

const FEW = 100;
const MORE = [1_000, 2_000];

export async function memory(): Promise<readonly BenchRow[]> {
  const seeds = Math.max(...MORE);
  const plan: Plan = { scenarios: [DEFAULT_SCENARIO], profile: 'swarm', bug: null, from: 0, seeds, shard: { index: 1, of: 1 } };
  const gathered = new Gathered(plan.scenarios);
  const samples: { readonly runs: number; readonly mb: number }[] = [];
  await runStorm(plan, {
    catalogue,
    catalogueUrl: BUILT_IN_URL,
    workers: availableParallelism(),
    onResults(results, visits) {
      gathered.add(results, visits);
      samples.push({ runs: gathered.done.size, mb: process.memoryUsage.rss() / 1e6 });
    },
  });
  // Heaps grow and shrink between two collections, so one moment says little.
  const around = (count: number): number => median(samples.filter(({ runs }) => runs > 0.8 * count && runs <= count).map(({ mb }) => mb));
  return MORE.map((count) => ({
    bench: `${count} seeds`,
    ours: around(count),
    unit: 'MB',
    against: `${FEW} seeds`,
    theirs: around(FEW),
    goal: 1.2,
    lessIsBetter: true,
  }));
}
