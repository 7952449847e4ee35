/** The CPU time of one search of `races` on each store, with that of its server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../runner/spec-checking/model-checkers/package-root.js';
import { UsageError } from '../../src/core/usage-error.js';
import { type BenchRow, isOnce, median } from '../bench.js';
import { CLI } from '../commands.js';
import { measure } from '../measure.js';

const CPU_SECONDS_MAX = 600;
const SEARCHES = isOnce ? 1 : 3;

type Variables = Readonly<Record<string, string>>;

interface Search {
  readonly words: readonly string[];
  /** A search that does not print this has measured something else. */
  readonly expected: string;
}

const WALLET: Search = { words: ['./bench/stores/service.races.js'], expected: 'lost-update/bonus' };
const LARGE: Search = { words: ['./bench/stores/large.races.js', '--triples', '0'], expected: '0 errors' };

async function searchMs({ words, expected }: Search, variables: Variables): Promise<number> {
  const out = mkdtempSync(join(tmpdir(), 'kelpie-dst-bench-'));
  const command = [CLI, 'races', ...words, '--workers', '1', '--out', out];
  const isWanted = (line: string): boolean => line.includes(expected);
  const options = { cwd: packageRoot(), cpuSecondsMax: CPU_SECONDS_MAX, isWanted, env: { ...process.env, ...variables } };
  const { cpuSeconds, lineSeconds, stderr } = await measure(command, options).finally(() => rmSync(out, { recursive: true }));
  if (lineSeconds === undefined)
    throw new UsageError(`the search with ${JSON.stringify(variables)} has not printed '${expected}':\n${stderr}`);
  return 1_000 * cpuSeconds;
}

async function medianMs(search: Search, variables: Variables): Promise<number> {
  const times: number[] = [];
  for (let nth = 0; nth < SEARCHES; nth++) times.push(await searchMs(search, variables));
  return median(times);
}

/** Each real server against the same service on `postgres()`. */
export async function stores(): Promise<readonly BenchRow[]> {
  const theirs = await medianMs(WALLET, { STORE: 'postgres' });
  const rows: BenchRow[] = [];
  for (const store of ['mysql', 'mongodb'])
    rows.push({
      bench: `races on ${store}`,
      ours: await medianMs(WALLET, { STORE: store }),
      unit: 'ms',
      against: 'postgres()',
      theirs,
      goal: 2,
      lessIsBetter: true,
    });
  return rows;
}

/** Rows that no request touches should cost little, and a response no more than its size. */
export async function largeData(): Promise<readonly BenchRow[]> {
  const rows: BenchRow[] = [];
  for (const STORE of ['postgres', 'mysql', 'mongodb']) {
    const theirs = await medianMs(LARGE, { STORE, ROWS: '1000' });
    const ours = await medianMs(LARGE, { STORE, ROWS: '100000' });
    rows.push({ bench: `100,000 rows in ${STORE}`, ours, unit: 'ms', against: '1,000 rows', theirs, goal: 1.5, lessIsBetter: true });
  }
  for (const SHAPE of ['list', 'map']) {
    const theirs = await medianMs(LARGE, { SHAPE, BYTES: '1000000' });
    const ours = await medianMs(LARGE, { SHAPE, BYTES: '5000000' });
    rows.push({ bench: `a ${SHAPE} of 5 MB`, ours, unit: 'ms', against: '1 MB', theirs, goal: 5, lessIsBetter: true });
  }
  return rows;
}
