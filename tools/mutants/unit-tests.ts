/** Tries mutants on the quick unit tests of their directories. It edits a copy of the sources, so the checkout never has a mutant. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import type { Mutant } from './mutant.js';

const COPIED = ['faults', 'invariants', 'reports', 'runner', 'scenarios', 'specs', 'src', 'tools'];
const CONFIGURATION = ['package.json', 'tsconfig.json', 'tsconfig.build.json', 'vitest.config.ts'];
const LINKED = ['node_modules', 'dist'];
const VITEST = ['node_modules/vitest/vitest.mjs', 'run', '--mode=quick', '--bail=1', '--maxWorkers=1', '--passWithNoTests'];
/** Tests that take so many times as long as without a mutant have hung. */
const SLOWDOWN_MAX = 3;
const SLACK_MS = 10_000;

async function passes(directory: string, tests: readonly string[], timeoutMs?: number): Promise<boolean> {
  // A worker in an endless loop outlives Vitest, so both get a process group that can be killed.
  const vitest = spawn(process.execPath, [...VITEST, ...tests], { cwd: directory, stdio: 'ignore', detached: true });
  const kill = (): void => void process.kill(-Number(vitest.pid), 'SIGKILL');
  const timer = timeoutMs === undefined ? undefined : setTimeout(kill, timeoutMs);
  const [code] = (await once(vitest, 'exit')) as [number | null];
  clearTimeout(timer);
  return code === 0;
}

export interface UnitTestResults {
  readonly killed: ReadonlySet<Mutant>;
  /** Directories whose tests fail without a mutant. They kill none. */
  readonly failing: readonly string[];
}

export async function tryUnitTests(root: string, mutants: readonly Mutant[], progress: (done: number) => void): Promise<UnitTestResults> {
  const killed = new Set<Mutant>();
  const failing: string[] = [];
  if (mutants.length === 0) return { killed, failing };
  const copy = mkdtempSync(join(tmpdir(), 'kelpie-dst-mutants-'));
  try {
    for (const name of [...COPIED, ...CONFIGURATION]) cpSync(join(root, name), join(copy, name), { recursive: true });
    for (const name of LINKED) symlinkSync(join(root, name), join(copy, name));
    let done = 0;
    for (const directory of new Set(mutants.map(({ file }) => posix.dirname(file)))) {
      const tests = readdirSync(join(copy, directory)).flatMap((name) => (name.endsWith('.test.ts') ? `${directory}/${name}` : []));
      if (tests.length === 0) continue;
      const startMs = performance.now();
      if (!(await passes(copy, tests))) {
        failing.push(directory);
        continue;
      }
      const timeoutMs = SLOWDOWN_MAX * (performance.now() - startMs) + SLACK_MS;
      for (const mutant of mutants.filter(({ file }) => posix.dirname(file) === directory)) {
        const path = join(copy, mutant.file);
        const source = readFileSync(path, 'utf8');
        writeFileSync(path, source.slice(0, mutant.start) + mutant.replacement + source.slice(mutant.end));
        if (!(await passes(copy, tests, timeoutMs))) killed.add(mutant);
        writeFileSync(path, source);
        progress(++done);
      }
    }
    return { killed, failing };
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}
