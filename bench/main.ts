/**
 * `npm run bench [-- NAME... --once]` prints each result and its reference. A result that misses its goal is marked and does not fail the command.
 * Long benchmarks run only by name.
 */
import { UsageError } from '../src/core/usage-error.js';
import { type BenchRow, ONCE } from './bench.js';
import { start, storms } from './commands.js';
import { generatedCalls } from './generated-calls.js';
import { growth } from './growth/growth.js';
import { manyActors } from './many-actors.js';
import { httpRequests } from './node-programs.js';
import { postgresCosts } from './postgres.js';
import { realFailover } from './real-failover.js';

const benches: Readonly<Record<string, () => Promise<BenchRow | readonly BenchRow[]>>> = {
  'real-failover': realFailover,
  'many-actors': manyActors,
  http: httpRequests,
  calls: generatedCalls,
  postgres: postgresCosts,
  growth,
  start,
  storms,
};

const ONLY_BY_NAME: ReadonlySet<string> = new Set(['real-failover', 'many-actors', 'growth', 'storms']);

const wanted = process.argv.slice(2).filter((name) => name !== ONCE);
const unknown = wanted.filter((name) => !(name in benches));
if (unknown.length > 0) {
  console.error(`no benchmark is called ${unknown.join(', ')}; choose from ${Object.keys(benches).join(', ')}`);
  process.exit(2);
}

function refuse(error: unknown): never {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exit(2);
}

const thousands = (n: number): string =>
  Math.round(n)
    .toString()
    .replace(/\B(?=(\d{3})+$)/g, ' ');
const row = (...cells: readonly string[]): string =>
  cells.map((cell, i) => (i === 0 || i === 3 ? cell.padEnd(i === 0 ? 14 : 37) : cell.padStart(i === 2 ? 15 : i === 4 ? 12 : 13))).join(' ');

console.log(row('benchmark', 'result', 'unit', 'compared with', 'reference', 'ratio', 'goal'));
for (const [name, bench] of Object.entries(benches)) {
  if (wanted.length > 0 ? !wanted.includes(name) : ONLY_BY_NAME.has(name)) continue;
  for (const result of [await bench().catch(refuse)].flat()) {
    const ratio = result.ours / result.theirs;
    const less = result.lessIsBetter === true;
    const reached = less ? ratio <= result.goal : ratio >= result.goal;
    const mark = reached ? '' : '  misses its goal';
    console.log(
      row(
        result.bench,
        thousands(result.ours),
        result.unit,
        result.against,
        thousands(result.theirs),
        `${ratio.toFixed(2)}x`,
        `${less ? '<=' : '>='} ${result.goal}x`,
      ) + mark,
    );
  }
}
