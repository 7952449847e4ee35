/**
 * Runs the unit tests of the runtime against a survivor of the storm, on a copy of the project. So verdicts about unit tests are measured.
 */
import { spawn } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join, relative, sep } from 'node:path';
import { z } from 'zod';
import { mutated, type Mutation } from './mutant.js';

/** The tests do not need these. They find the packages in a parent folder. */
const NOT_COPIED = new Set(['node_modules', 'dist', 'docs', '.git', '.kelpie-dst', '.stryker-tmp', 'kelpie-dst-failures']);
/** Bound on one run of the tests, which take a tenth of it without a mutant. */
const RUN_MS_MAX = 300_000;
/** Bound on one test. It is high, because a storm may run at the same time. */
const TEST_MS_MAX = 60_000;
const vitest = join(dirname(createRequire(import.meta.url).resolve('vitest/package.json')), 'vitest.mjs');

const REPORT = z.object({ testResults: z.array(z.object({ name: z.string(), status: z.string() })) });

export class TestsBeside {
  readonly #folder: string;
  readonly #testsOf: (file: string) => readonly string[];
  /** Tests that passed without a mutant. */
  readonly #passing = new Set<string>();

  /** Copies the project. `folder` must be inside the root. `testsOf` gives the beginnings of the paths of a file's tests. */
  constructor(root: string, folder: string, testsOf: (file: string) => readonly string[]) {
    this.#testsOf = testsOf;
    mkdirSync(folder, { recursive: true });
    this.#folder = mkdtempSync(join(folder, 'tests-'));
    const isCopied = (path: string): boolean => !NOT_COPIED.has(basename(path)) && !basename(path).startsWith('dist.');
    // Copies each entry separately, because the target is inside the root, and a folder cannot be copied into itself.
    for (const name of readdirSync(root)) {
      if (isCopied(name)) cpSync(join(root, name), join(this.#folder, name), { recursive: true, filter: isCopied });
    }
  }

  /** The first test file that fails with the mutant, or `hang`; undefined when all pass. Rejects when the tests fail without the mutant. */
  async killer(mutation: Mutation): Promise<string | undefined> {
    const tests = this.#testsOf(mutation.file);
    if (!this.#passing.has(tests.join())) {
      const failed = await this.#failing(tests);
      if (failed !== undefined) throw new Error(`the tests ${tests.join(' ')} fail without a mutant: ${failed}; fix them first`);
      this.#passing.add(tests.join());
    }
    const path = join(this.#folder, mutation.file);
    const text = readFileSync(path, 'utf8');
    writeFileSync(path, mutated(text, mutation));
    try {
      return await this.#failing(tests);
    } finally {
      writeFileSync(path, text);
    }
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #failing(tests: readonly string[]): Promise<string | undefined> {
    const report = join(this.#folder, 'report.json');
    rmSync(report, { force: true });
    const flags = ['--bail', '1', '--maxWorkers', '1', '--testTimeout', String(TEST_MS_MAX)];
    const reporter = ['--reporter', 'json', '--outputFile', report];
    const ended = await inGroup([vitest, 'run', ...flags, ...reporter, ...tests], this.#folder);
    if (ended === 'too late') return 'hang';
    if (ended === 0) return undefined;
    const { testResults } = REPORT.parse(JSON.parse(readFileSync(report, 'utf8')));
    const failed = testResults.find(({ status }) => status === 'failed');
    // After an error outside of tests, no file has failed.
    return failed === undefined ? 'an error outside of tests' : relative(this.#folder, failed.name).split(sep).join('/');
  }
}

/** Runs Node in its own process group, and resolves to the exit code. After the time limit, the whole group is ended. */
function inGroup(args: readonly string[], folder: string): Promise<number | 'too late'> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, args, { cwd: folder, stdio: 'ignore', detached: true });
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    }, RUN_MS_MAX);
    child.once('error', reject);
    child.once('close', (code) => {
      clearTimeout(timer);
      resolve(isLate ? 'too late' : (code ?? 1));
    });
  });
}
