/** The CPU time of one search of `races` on each real server, with that of the server, against the same service on `postgres()`. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../runner/spec-checking/model-checkers/package-root.js';
import { UsageError } from '../../src/core/usage-error.js';
import { type BenchRow, isOnce, median } from '../bench.js';
import { CLI } from '../commands.js';
import { measure } from '../races/measure.js';

const CPU_SECONDS_MAX = 600;
const SEARCHES = isOnce ? 1 : 3;
const FINDING = 'lost-update/bonus';

async function searchMs(store: string): Promise<number> {
  const out = mkdtempSync(join(tmpdir(), 'kelpie-dst-bench-'));
  const command = [CLI, 'races', './bench/stores/service.races.js', '--workers', '1', '--out', out];
  const isWanted = (line: string): boolean => line.includes(FINDING);
  const options = { cwd: packageRoot(), cpuSecondsMax: CPU_SECONDS_MAX, isWanted, env: { ...process.env, STORE: store } };
  const { cpuSeconds, lineSeconds, stderr } = await measure(command, options).finally(() => rmSync(out, { recursive: true }));
  if (lineSeconds === undefined) throw new UsageError(`the search on ${store}() has not found ${FINDING}:\n${stderr}`);
  return 1_000 * cpuSeconds;
}

async function medianMs(store: string): Promise<number> {
  const times: number[] = [];
  for (let nth = 0; nth < SEARCHES; nth++) times.push(await searchMs(store));
  return median(times);
}

export async function stores(): Promise<readonly BenchRow[]> {
  const theirs = await medianMs('postgres');
  const rows: BenchRow[] = [];
  for (const store of ['mysql', 'mongodb'])
    rows.push({
      bench: `races on ${store}`,
      ours: await medianMs(store),
      unit: 'ms',
      against: 'postgres()',
      theirs,
      goal: 2,
      lessIsBetter: true,
    });
  return rows;
}
