/** The CPU time of `run` and `shrink` for a failing seed, over the known bugs, here and in the other checkout. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StormReport } from '../reports/storm-report.js';
import { packageRoot } from '../runner/spec-checking/model-checkers/package-root.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { EXIT } from '../src/core/run.js';
import { type BenchRow, isOnce, median, nodeCpuMs } from './bench.js';
import { CLI, otherCheckout } from './commands.js';

const ONE_BUG_IN = isOnce ? 100 : 3;
const SEEDS_MAX = 30;

interface Times {
  readonly run: number;
  readonly shrink: number;
}

/** With the first seed that fails in that checkout. Undefined if it lacks the bug, or none of the first seeds fails. */
function timesOf(checkout: string, cwd: string, flags: readonly string[]): Times | undefined {
  const cli = join(checkout, CLI);
  const search = `--seeds ${SEEDS_MAX} --fail-fast --reruns 0 --workers 1 --json`.split(' ');
  const { status, stdout } = spawnSync(process.execPath, [cli, 'storm', ...flags, ...search], { cwd, encoding: 'utf8' });
  const seed = status === EXIT.bug ? (JSON.parse(stdout) as StormReport).failures[0]?.smallest.seed : undefined;
  if (seed === undefined) return undefined;
  return {
    run: nodeCpuMs(cwd, [cli, 'run', '--seed', String(seed), ...flags], EXIT.bug),
    shrink: nodeCpuMs(cwd, [cli, 'shrink', String(seed), '--workers', '1', ...flags], EXIT.bug),
  };
}

function slowestTenth(values: readonly number[]): number {
  const slowest = values.toSorted((a, b) => b - a).slice(0, Math.ceil(values.length / 10));
  return slowest.reduce((sum, value) => sum + value, 0) / slowest.length;
}

export async function explaining(): Promise<readonly BenchRow[]> {
  const before = otherCheckout();
  const cwd = mkdtempSync(join(tmpdir(), 'kelpie-dst-explaining-'));
  const pairs: { readonly ours: Times; readonly theirs: Times }[] = [];
  try {
    for (const { id, scenarios: [scenario] = [] } of catalogue.bugs.filter((_, nth) => nth % ONE_BUG_IN === 0)) {
      const flags = ['--bug', id, ...(scenario === undefined ? [] : ['--scenario', scenario])];
      const theirs = timesOf(before, cwd, flags);
      const ours = theirs && timesOf(packageRoot(), cwd, flags);
      if (theirs !== undefined && ours !== undefined) pairs.push({ ours, theirs });
    }
  } finally {
    rmSync(cwd, { recursive: true });
  }
  return (['run', 'shrink'] as const).flatMap((command) =>
    Object.entries({ median, 'slowest tenth': slowestTenth }).map(([name, of]) => ({
      bench: `${command}: ${name} of ${pairs.length} bugs`,
      ours: of(pairs.map(({ ours }) => ours[command])),
      theirs: of(pairs.map(({ theirs }) => theirs[command])),
      unit: 'ms',
      against: 'the other checkout',
      goal: 0.5,
      lessIsBetter: true,
    })),
  );
}
