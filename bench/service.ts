/**
 * A user's service, `wallet/`: its runs beside those of the real stack, the time to its first finding, and how its cost grows.
 *
 * The real code bounds its speed. In a CPU profile, the app and Node take 27 %, PostgreSQL 24 %, evaluating the app's modules at each start
 * 19 %, the garbage collector 11 %, and the rest of the simulator 19 %. The cost grows faster than the clients because they compete for
 * locks: thirty clients on two rows cause 13 times the events of three, and switching between backends then takes a sixth of the time.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { faults } from '../faults/index.js';
import { draw } from '../runner/cases/draw.js';
import { packageRoot } from '../runner/spec-checking/model-checkers/package-root.js';
import { prepareHere, runHere } from '../runner/testing/run-here.js';
import { type BenchRow, isOnce, median, nodeCpuMs, processorMs, sideBySide } from './bench.js';
import { initdb } from './wallet/real-servers.js';
import { inUserProject } from './wallet/user-project.js';
import { walletOf } from './wallet/wallet.sim.js';
import { type Sizes, USUAL } from './wallet/workload.js';

const ROUNDS = isOnce ? 1 : 3;
/** As many as a test has by default. */
const SEEDS = 100;
const REAL_RUNS = 10;
const TIMES = 10;
const CLI = join('node_modules', 'kelpie-dst', 'dist', 'runner', 'cli.js');

/** Both sides are whole commands, with their start. Only `initdb` and the caches are made before. */
export async function service(): Promise<BenchRow> {
  const data = initdb();
  return inUserProject(async (project) => {
    const storm = (seeds: number, from: number): number =>
      nodeCpuMs(project, [CLI, ...`storm --scenario wallet.sim.ts --workers 1 --seeds ${seeds} --from ${from}`.split(' ')]);
    const real = (): number =>
      nodeCpuMs(project, [join(import.meta.dirname, 'wallet', 'real-stack.js'), 'app.js', data, String(REAL_RUNS)]);
    storm(1, 0);
    const rounds = Array.from({ length: ROUNDS }, (_, nth) => ({ ours: storm(SEEDS, nth * SEEDS) / SEEDS, theirs: real() / REAL_RUNS }));
    const perMinute = (side: 'ours' | 'theirs'): number => 60_000 / median(rounds.map((round) => round[side]));
    const rates = { ours: perMinute('ours'), theirs: perMinute('theirs') };
    return { bench: 'service', unit: 'runs/CPU minute', against: 'real processes and servers', goal: 10, ...rates };
  }).finally(() => rmSync(data, { recursive: true }));
}

interface Waits {
  /** Until the output names the failing seed. */
  readonly finding: number;
  /** Until the command has ended, with the smallest case and its explanation. */
  readonly report: number;
}

async function vitestWithBug(project: string): Promise<Waits> {
  const begun = performance.now();
  const child = spawn('npx', ['vitest', 'run'], { cwd: project, env: { ...process.env, BUG: '1' }, stdio: ['ignore', 'pipe', 'pipe'] });
  let [output, finding] = ['', Number.NaN];
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (part) => {
      output += part;
      if (Number.isNaN(finding) && output.includes('was deposited, and')) finding = performance.now() - begun;
    });
  }
  await once(child, 'close');
  if (Number.isNaN(finding)) throw new Error(`the test did not find the bug:\n${output}`);
  return { finding, report: performance.now() - begun };
}

export function firstFinding(): Promise<readonly BenchRow[]> {
  return inUserProject(async (project) => {
    const cold = await vitestWithBug(project);
    const warm: Waits[] = [];
    for (let round = 0; round < ROUNDS; round++) warm.push(await vitestWithBug(project));
    const row = (bench: string, ours: number, theirs: number): BenchRow => ({
      bench,
      ours,
      unit: 'ms',
      against: 'the goal for a finding',
      theirs,
      goal: 1,
      lessIsBetter: true,
    });
    return [
      row('finding, warm', median(warm.map(({ finding }) => finding)), 5_000),
      row('report, warm', median(warm.map(({ report }) => report)), 5_000),
      row('finding, cold', cold.finding, 15_000),
      row('report, cold', cold.report, 15_000),
    ];
  });
}

/** CPU time of one run without faults. */
async function costOf(sizes: Sizes): Promise<() => Promise<number>> {
  const scenario = walletOf(sizes, join(packageRoot(), 'bench', 'wallet', 'app.js'));
  await prepareHere(scenario);
  const drawn = draw(1, scenario, { faults, profile: 'none' });
  return () =>
    processorMs(async () => {
      const { run } = await runHere(drawn, { scenario, faults });
      if (run.verdict !== 'pass') throw new Error(`the wallet failed: ${run.reason ?? run.violations[0]?.seen}`);
    });
}

const hostsOf = (times: number): Partial<Sizes> => ({ instances: USUAL.instances * times, clients: USUAL.clients * times });

/** Requests and rows start from sizes at which they cost more than the start of the processes. */
const GROWING: Readonly<Record<string, (times: number) => Partial<Sizes>>> = {
  requests: (times) => ({ requestsEach: 100 * times }),
  rows: (times) => ({ rows: 20_000 * times }),
  hosts: (times) => ({ ...hostsOf(times), requestsEach: USUAL.requestsEach / times }),
  // All of them wait for the locks of the same two rows.
  'hosts and requests': hostsOf,
};

export async function serviceGrowth(): Promise<readonly BenchRow[]> {
  const rows: BenchRow[] = [];
  for (const [name, sizesOf] of Object.entries(GROWING)) {
    const costs = await sideBySide(ROUNDS, await costOf({ ...USUAL, ...sizesOf(TIMES) }), await costOf({ ...USUAL, ...sizesOf(1) }));
    rows.push({ bench: `${TIMES}x ${name}`, unit: 'ms', against: `a tenth of the ${name}`, goal: 12, lessIsBetter: true, ...costs });
  }
  return rows;
}
