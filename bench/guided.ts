/**
 * Guided storms against plain ones: the runs up to the first failure of Raft with a bug, from the same first seeds. The runs are those of
 * `storm --fail-fast`, done in this thread.
 */
import { faults } from '../faults/index.js';
import { GuidedBatches } from '../runner/campaigns/guided/guided-batches.js';
import { type Signal, SignalWatch } from '../runner/campaigns/guided/signal.js';
import { caseAt, type Plan } from '../runner/campaigns/storm/plan.js';
import { type Simulation, simulation } from '../runner/entries/index.js';
import { keepStandIns } from '../src/sim/guard/guard.js';
import { simulate } from '../src/sim/simulate.js';
import { type BenchRow, processorMs } from './bench.js';
import { raftCluster } from './search/consensus.js';

const SHARE = 75;
const FIRST_SEEDS = [0, 100_000, 200_000];
const RUNS_MAX = 2_000;

/** Infinity if no run fails. */
async function runsToFail(scenario: Simulation, asked: Pick<Plan, 'from' | 'guided'>): Promise<number> {
  const plan: Plan = { ...asked, scenarios: [scenario.id], profile: 'swarm', bug: null, seeds: RUNS_MAX, shard: { index: 1, of: 1 } };
  const catalogue = { scenarios: [scenario], faults, invariants: [], bugs: [] };
  const batches = new GuidedBatches(plan, catalogue, new Set(), 1);
  for (let position = 0; position < RUNS_MAX; position++) {
    const batch = await batches.take(() => true);
    const drawn = batch?.cases?.get(position) ?? caseAt(plan, position, catalogue);
    const watch = plan.guided === undefined ? undefined : new SignalWatch(scenario, drawn);
    const { run } = await simulate(drawn, { scenario, faults, ...watch?.beside() });
    if (run.verdict !== 'pass') return position + 1;
    const signal = watch?.signalOf(run);
    await batch?.end(new Map<number, Signal>(signal === undefined ? [] : [[position, signal]]));
  }
  return Number.POSITIVE_INFINITY;
}

export async function guided(): Promise<readonly BenchRow[]> {
  keepStandIns();
  const rows: BenchRow[] = [];
  const common = { bench: 'guided', goal: 1, lessIsBetter: true };
  for (const bug of ['vote', 'figure8'] as const) {
    const scenario = simulation(`raft-${bug}`, { faults: 'swarm' }, raftCluster(bug, true));
    await scenario.prepare?.();
    const measure = async (asked: Pick<Plan, 'guided'>) => {
      const found: number[] = [];
      const ms = await processorMs(async () => {
        for (const from of FIRST_SEEDS) {
          found.push(await runsToFail(scenario, { ...asked, from }));
          console.error(`${scenario.id} from ${from}, ${asked.guided ?? 0} % guided: ${found.at(-1)} runs`);
        }
      });
      return { found, msPerRun: ms / found.reduce((sum, runs) => sum + Math.min(runs, RUNS_MAX), 0) };
    };
    const [ours, theirs] = [await measure({ guided: SHARE }), await measure({})];
    for (const [nth, from] of FIRST_SEEDS.entries()) {
      const against = `plain, ${scenario.id} from ${from}`;
      rows.push({ ...common, unit: 'runs to fail', against, ours: ours.found[nth] ?? Number.NaN, theirs: theirs.found[nth] ?? Number.NaN });
    }
    rows.push({
      ...common,
      unit: 'CPU ms a run',
      against: `plain, ${scenario.id}`,
      ours: ours.msPerRun,
      theirs: theirs.msPerRun,
      goal: 1.5,
    });
  }
  return rows;
}
