/** Guided storms against plain ones: the same first seeds and the same time on one worker, in turn. */
import { GuidedBatches } from '../runner/campaigns/guided/guided-batches.js';
import { batchSize } from '../runner/campaigns/storm/batches.js';
import { Gathered } from '../runner/campaigns/storm/gathered.js';
import type { Plan } from '../runner/campaigns/storm/plan.js';
import { runStorm } from '../runner/campaigns/storm/storm.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { WatchedPool } from '../runner/runs/watched-pool.js';
import type { BenchRow } from './bench.js';
import { BUILT_IN_URL } from '../runner/cases/built-in.js';

const SHARE = 50;
const FIRST_SEEDS = [1_000_000, 2_000_000, 3_000_000];
const STATES_MS = 40_000;
const BUG_MS = 8_000;
/** The known bugs that take the most seeds, each with a scenario that shows it. The others are found before a storm has learnt anything. */
const HARD_BUGS = {
  'checkpoint-split': 'checkpoint-restore',
  'claim-leak': 'actor-lifecycle',
  'default-state-on-read-error': 'lease-handover',
  'lost-update': 'lease-handover',
  'no-fencing': 'idle-deactivation',
  'snapshot-weak-checksum': 'snapshot-disks',
};

type Asked = Pick<Plan, 'scenarios' | 'bug' | 'from' | 'guided'>;

/** Ends after this much processor time, or at the first failure. */
async function stormFor(ms: number, asked: Asked, pool: WatchedPool): Promise<{ readonly states: number; readonly found: number }> {
  const plan: Plan = { ...asked, profile: 'swarm', seeds: 1_000_000, shard: { index: 1, of: 1 } };
  const gathered = new Gathered(plan.scenarios);
  const batches = new GuidedBatches(plan, catalogue, gathered, batchSize(false));
  const begun = process.cpuUsage();
  const mayBegin = (): boolean => process.cpuUsage(begun).user < 1_000 * ms && gathered.tally.failed === 0;
  const source = { take: () => batches.take(mayBegin) };
  await runStorm(plan, {
    catalogue,
    catalogueUrl: BUILT_IN_URL,
    workers: 1,
    pool,
    source,
    onResults: (results, visits) => gathered.add(results, visits),
  });
  const { spec, failed } = gathered.tally.report(plan, catalogue, { stopped: 'budget', wallMs: ms, runs: 0, commandOf: () => '' });
  return { states: Object.values(spec).reduce((sum, { statesVisited }) => sum + statesVisited, 0), found: Math.sign(failed) };
}

export async function guided(): Promise<readonly BenchRow[]> {
  const pool = new WatchedPool({ workers: 1 });
  const pair = async (ms: number, asked: Asked) =>
    [await stormFor(ms, { ...asked, guided: SHARE }, pool), await stormFor(ms, asked, pool)] as const;
  const common = { bench: 'guided', against: 'plain draws', goal: 1 };
  const cluster = { scenarios: ['kelpie-cluster'], bug: null };
  const rows: BenchRow[] = [];
  const bugs = { ...common, unit: 'bugs found', ours: 0, theirs: 0 };
  try {
    // Compiles the code.
    await stormFor(STATES_MS / 2, { ...cluster, from: 0 }, pool);
    for (const from of FIRST_SEEDS) {
      const [ours, theirs] = await pair(STATES_MS, { ...cluster, from });
      rows.push({ ...common, unit: 'spec states', ours: ours.states, theirs: theirs.states });
      for (const [bug, scenario] of Object.entries(HARD_BUGS)) {
        const [own, other] = await pair(BUG_MS, { scenarios: [scenario], bug, from });
        bugs.ours += own.found;
        bugs.theirs += other.found;
      }
    }
  } finally {
    await pool.end();
  }
  return [...rows, bugs];
}
