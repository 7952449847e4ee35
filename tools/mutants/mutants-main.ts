/**
 * `npm run mutants`: Stryker changes the runtime in one place at a time, and a storm must find the change. Writes
 * `docs/reports/mutants.md`.
 */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Stryker } from '@stryker-mutator/core';
import { writeWhole } from '../../runner/files/write-whole.js';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { EXIT } from '../../src/core/run.js';
import { counted } from '../../reports/text.js';
import { catalogue } from '../../scenarios/kelpie-catalogue.js';
import { exploreFirst } from '../../runner/spec-checking/conformance/explore-first.js';
import { interruptible } from '../../runner/signals/interrupt.js';
import { UsageError } from '../../src/core/usage-error.js';
import { criticalFiles, SUBJECTS, testsOf } from './critical.js';
import { parseSample } from './mutant.js';
import { drawnOf, mutantsPage, plainScore, scoreOfInvariants, scoreWithTests, staleVerdicts, tallyOf, withoutVerdict } from './page.js';
import type { StormOptions } from './plugins.js';
import { digestOf, type MutantResult, ResultStore } from './results.js';
import { TestResults } from './test-results.js';
import { TestsBeside } from './tests-beside.js';
import { verdicts } from './verdicts.js';

const RUNS_DEFAULT = 100;
/**
 * A worker that takes longer than this plus `TIMEOUT_FACTOR` times the duration without the mutant is ended, and the mutant counts as a
 * hang.
 */
const TIMEOUT_MS = 60_000;
const TIMEOUT_FACTOR = 5;
const DRY_RUN_MINUTES_MAX = 60;

const root = fileURLToPath(new URL('../../../', import.meta.url));
const folder = join(root, '.kelpie-dst', 'mutants');

const flags = yargs(hideBin(process.argv))
  .scriptName('npm run mutants --')
  .strict()
  .options({
    files: { type: 'string', array: true, describe: `parts to mutate: ${SUBJECTS.join(', ')}; all by default` },
    sample: { type: 'string', default: '1', describe: 'ONE_IN[/SEED]: run a random sample of one mutant in ONE_IN' },
    only: { type: 'string', array: true, describe: 'run only the mutants with these keys' },
    new: { type: 'boolean', default: false, describe: 'leave out mutants whose result is known, to extend a sample' },
    runs: { type: 'number', default: RUNS_DEFAULT, describe: 'runs of the storm against each mutant' },
    workers: { type: 'number', default: 1, describe: 'mutants that are tested at once' },
    tests: {
      type: 'boolean',
      default: false,
      describe: 'run the unit tests instead of a storm, against the survivors that they were not run against, or those of --only',
    },
    page: { type: 'boolean', default: false, describe: 'run nothing, and write the page again, after verdicts have changed' },
  })
  .parseSync();

const isCount = (number: number): boolean => Number.isSafeInteger(number) && number >= 1;

/** Reads the flags. Throws UsageError. */
function asked(): { readonly files: readonly string[]; readonly storm: StormOptions } {
  const sample = parseSample(flags.sample);
  if (sample === undefined) throw new UsageError(`--sample '${flags.sample}' is not valid; write ONE_IN or ONE_IN/SEED, such as 40/7`);
  if (!isCount(flags.runs)) throw new UsageError(`--runs ${flags.runs} is not valid; give an integer from 1`);
  if (!isCount(flags.workers)) throw new UsageError(`--workers ${flags.workers} is not valid; give an integer from 1`);
  const only = (flags.only ?? []).flatMap((keys) => keys.split(','));
  const files = criticalFiles(flags.files?.flatMap((names) => names.split(',')));
  const known = flags.new
    ? ResultStore.read(folder)
        .current(textOf)
        .results.map(({ key }) => key)
    : [];
  return { files, storm: { root, folder, runs: flags.runs, workers: flags.workers, sample, only, known } };
}

async function mutate(files: readonly string[], storm: StormOptions): Promise<void> {
  process.chdir(root);
  await new Stryker({
    mutate: [...files],
    plugins: [resolve(import.meta.dirname, 'plugins.js')],
    testRunner: 'storm',
    checkers: ['sample'],
    reporters: ['stored'],
    storm,
    buildCommand: 'node tools/build.js',
    coverageAnalysis: 'perTest',
    concurrency: storm.workers,
    disableTypeChecks: 'src/kelpie/**/*.ts',
    // Stryker would rewrite the configuration with the API of the compiler, which TypeScript 7 does not have. Ours works in the sandbox as
    // it is.
    tsconfigFile: 'no-tsconfig.json',
    ignorePatterns: ['dist', 'dist.*', 'docs', 'bench', '.ci', '.github', '.kelpie-dst', 'kelpie-dst-failures', '*.test.ts'],
    cleanTempDir: 'always',
    timeoutMS: TIMEOUT_MS,
    timeoutFactor: TIMEOUT_FACTOR,
    dryRunTimeoutMinutes: DRY_RUN_MINUTES_MAX,
    allowConsoleColors: false,
    // Stryker would warn about the few mutants that are slow to load.
    warnings: { slow: false, unknownOptions: true, preprocessorErrors: true, unserializableOptions: true },
  }).runMutationTest();
}

function textOf(file: string): string | undefined {
  try {
    return readFileSync(join(root, file), 'utf8');
  } catch {
    return undefined;
  }
}

/** Digests of the current files. */
const digestsOf = (): ReadonlyMap<string, string> => new Map(criticalFiles().map((file) => [file, digestOf(textOf(file) ?? '')]));

const testResultsOf = (results: readonly MutantResult[]): TestResults => TestResults.read(folder, new Set(results.map(({ key }) => key)));

/** Can run during a storm: it reads the results once, and stores its own in another file. */
async function runTests(only: readonly string[], signal: AbortSignal): Promise<void> {
  const { results } = ResultStore.read(folder).current(textOf);
  const known = testResultsOf(results);
  const wanted = results.filter(
    ({ key, status }) =>
      (status === 'survived' || status === 'unreached') && (only.length > 0 ? only.includes(key) : known.killer(key) === undefined),
  );
  console.log(counted(wanted.length, 'survivor'));
  if (wanted.length === 0) return;
  const tests = new TestsBeside(root, folder, testsOf);
  try {
    for (const [at, { key, file, mutator, span, replacement }] of wanted.entries()) {
      if (signal.aborted) return;
      const killer = await tests.killer({ file, mutator, span, replacement });
      known.put(key, killer);
      console.log(`${at + 1}/${wanted.length} ${key} ${file}:${span.start.line + 1} ${mutator}: ${killer ?? 'all tests pass'}`);
    }
  } finally {
    tests.remove();
  }
}

async function writePage(): Promise<void> {
  const { keys, results } = ResultStore.read(folder).current(textOf);
  const tests = testResultsOf(results);
  const judged = tests.over(verdicts);
  await writeWhole(join(root, 'docs', 'reports', 'mutants.md'), mutantsPage({ keys, results, digests: digestsOf(), verdicts: judged }));
  const tally = tallyOf(drawnOf({ keys, results }), judged);
  console.log(
    `the storm kills ${tally.killed} of ${counted(tally.run, 'mutant')} (${plainScore(tally) ?? '-'} %; ${scoreOfInvariants(tally) ?? '-'} % without equivalent ones, ${scoreWithTests(tally) ?? '-'} % with unit tests); written to docs/reports/mutants.md`,
  );
  const survivors = withoutVerdict(results, judged);
  if (survivors.length > 0)
    console.error(`no verdicts on ${survivors.map(({ key }) => key).join(', ')}; add them to tools/mutants/verdicts.ts`);
  for (const { key, why } of tests.refuted(verdicts))
    console.error(`the tests do not find mutant ${key}, although its verdict says so (${why}); correct the verdict`);
  // Verdicts can only be stale when all files were mutated.
  if (criticalFiles().every((file) => keys.has(file))) {
    for (const { key, why } of staleVerdicts(verdicts, keys))
      console.error(`no file has mutant ${key} any more (${why}); remove its verdict, and judge the mutant that replaced it`);
  }
}

try {
  process.exitCode = await interruptible(async (signal) => {
    const { files, storm } = asked();
    if (flags.tests) await runTests(storm.only, signal);
    else if (!flags.page) {
      await exploreFirst(signal, catalogue);
      await mutate(files, storm);
    }
    await writePage();
    return EXIT.clean;
  });
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = EXIT.usage;
}
