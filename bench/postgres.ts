/** What `postgres()` costs a worker, beside the goals for it. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { BenchRow } from './bench.js';

export interface PostgresCosts {
  readonly startMs: number;
  readonly resetMicros: number;
  readonly statementMicros: number;
  readonly megabytes: number;
}

export async function postgresCosts(): Promise<readonly BenchRow[]> {
  const measure = (...args: readonly string[]): string =>
    execFileSync(process.execPath, [join(import.meta.dirname, 'postgres-process.js'), ...args], { encoding: 'utf8' });
  measure('fill the cache');
  const { startMs, resetMicros, statementMicros, megabytes } = JSON.parse(measure()) as PostgresCosts;
  const row = (bench: string, ours: number, unit: string, theirs: number): BenchRow => ({
    bench,
    ours,
    unit,
    against: 'the goal',
    theirs,
    goal: 1,
    lessIsBetter: true,
  });
  return [
    row('pg-start', startMs, 'ms of CPU', 1_000),
    row('pg-reset', resetMicros, 'µs of CPU', 20_000),
    row('pg-statement', statementMicros, 'µs of CPU', 1_000),
    row('pg-memory', megabytes, 'MB', 400),
  ];
}
