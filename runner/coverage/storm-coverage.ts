/** The code coverage of a storm: a file in the format of lcov (see geninfo(1)), and a summary. */
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, relative } from 'node:path';
import type { CodeCoverage } from '../../reports/code-coverage.js';
import { UsageError } from '../../src/core/usage-error.js';
import { writeWhole } from '../files/write-whole.js';
import { addCounts, type Counts } from './counts.js';
import { type FileCoverage, fileCoverage } from './file-coverage.js';

/** Simulations and tests are not the code under test. */
const NOT_COVERED = /\.(?:sim|test|spec|races|config)\.[cm]?[jt]sx?$|\.json$/;

const reached = (counts: Iterable<number>): number => [...counts].filter((count) => count > 0).length;

function record(path: string, { lines, functions, branches }: FileCoverage): string {
  // Names must be unique in a file.
  const named = functions.map((one, at) =>
    functions.findIndex(({ name }) => name === one.name) === at ? one : { ...one, name: `${one.name}_${at}` },
  );
  const outcomes = branches.flatMap(({ counts }) => counts);
  return [
    'TN:',
    `SF:${path}`,
    ...named.map(({ line, name }) => `FN:${line},${name}`),
    ...named.map(({ count, name }) => `FNDA:${count},${name}`),
    `FNF:${functions.length}`,
    `FNH:${reached(functions.map(({ count }) => count))}`,
    ...branches.flatMap(({ line, counts }, block) => counts.map((count, branch) => `BRDA:${line},${block},${branch},${count}`)),
    `BRF:${outcomes.length}`,
    `BRH:${reached(outcomes)}`,
    ...[...lines].sort(([a], [b]) => a - b).map(([line, count]) => `DA:${line},${count}`),
    `LF:${lines.size}`,
    `LH:${reached(lines.values())}`,
    'end_of_record\n',
  ].join('\n');
}

/** Covers the files that the runs have loaded. Throws UsageError if the file cannot be written. */
async function writeLcov(file: string, counts: Counts): Promise<CodeCoverage> {
  const covered: (readonly [path: string, coverage: FileCoverage])[] = [];
  for (const [real, own] of [...counts].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const source = NOT_COVERED.test(real) ? undefined : await readFile(real, 'utf8').catch(() => undefined);
    if (source !== undefined) covered.push([relative(process.cwd(), real), fileCoverage(real, source.replace(/^\uFEFF/, ''), own)]);
  }
  try {
    await mkdir(dirname(file), { recursive: true });
    await writeWhole(file, covered.map(([path, coverage]) => record(path, coverage)).join(''));
  } catch (error) {
    throw new UsageError(`--coverage cannot write ${file}: ${(error as Error).message}; name another directory with --out`);
  }
  const lines = covered.flatMap(([, coverage]) => [...coverage.lines.values()]);
  const catches = covered.flatMap(([path, coverage]) => coverage.catches.map(({ line, count }) => ({ place: `${path}:${line}`, count })));
  const catchesNeverReached = catches.filter(({ count }) => count === 0).map(({ place }) => place);
  return { file, lines: lines.length, linesReached: reached(lines), catches: catches.length, catchesNeverReached };
}

export class StormCoverage {
  readonly #counts: Counts = new Map();

  add(counts: Counts): void {
    addCounts(this.#counts, counts);
  }

  write(file: string): Promise<CodeCoverage> {
    return writeLcov(file, this.#counts);
  }
}
