/**
 * A user's service, `wallet/`: its runs beside those of the real stack.
 *
 * The real code bounds its speed. In a CPU profile, the app and Node take 27 %, PostgreSQL 24 %, evaluating the app's modules at each start
 * 19 %, the garbage collector 11 %, and the rest of the simulator 19 %.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { type BenchRow, isOnce, median, nodeCpuMs } from './bench.js';
import { initdb } from './wallet/real-servers.js';
import { inUserProject } from './wallet/user-project.js';

const ROUNDS = isOnce ? 1 : 3;
/** As many as a test has by default. */
const SEEDS = 100;
const REAL_RUNS = 10;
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
