/**
 * `npm run check -- previous`: the examples and public tests of the previous release, unchanged from git, against the packed package. Its examples and
 * the `ts` blocks of its manual must compile, its tests must pass, and its exports must keep their meanings, except as release.ts lists.
 * The commands of the manual must work for any seed.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import type { JsonTestResults } from 'vitest/reporters';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { EXIT } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { pack } from '../pack.js';
import { meaningsIn, problemsOfMeanings } from './meanings.js';
import { CHANGED_MEANINGS, COMMIT, DIFFERENCES, SAMPLE, SAMPLED_SCENARIOS } from './release.js';
import { problemsOf, type TestResult } from './verdict.js';
import { makeWorkspace, TSCONFIG, VITEST_CONFIG } from './workspace.js';
import { withDifference } from './differences.js';
import { firstSeeds, problemsOfCommands } from './seed-commands.js';

const MESSAGE_LINES_MAX = 12;

const flags = yargs(hideBin(process.argv))
  .options({
    all: { type: 'boolean', default: false, describe: 'Run all public tests, and the commands in every scenario' },
    only: { type: 'string', array: true, describe: 'Run the public tests whose paths contain one of these' },
    name: { type: 'string', describe: 'With --only: run the tests whose names match this pattern' },
    release: { type: 'string', default: COMMIT, describe: 'The commit with the tests. Only the default has listed differences' },
    archive: { type: 'string', describe: "A result of 'npm pack' to test instead of this checkout" },
    shard: {
      type: 'string',
      describe: 'With --all: run a part of the tests and commands, such as 2/5. The first part also compiles',
    },
    workers: { type: 'string', default: '100%', describe: 'Test files that run at once' },
  })
  .implies('name', 'only')
  .implies('shard', 'all')
  .strict()
  .parseSync();

const root = join(import.meta.dirname, '..', '..', '..');
const scratch = realpathSync(mkdtempSync(join(tmpdir(), 'kelpie-dst-previous-')));
const directory = join(scratch, 'release');
const isSample = !flags.all && flags.only === undefined;
const isFirstShard = flags.shard?.startsWith('1/') ?? true;
const hasLists = flags.release === COMMIT;
const differences = hasLists ? DIFFERENCES : [];

function typeProblems(): readonly string[] {
  if (!isFirstShard) return [];
  const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
  const { status, stdout } = spawnSync(process.execPath, [compiler, '-p', TSCONFIG], { cwd: directory, encoding: 'utf8' });
  return status === 0 ? [] : [`broken: the examples and the manual do not compile\n${stdout}`];
}

function commandProblems(): readonly string[] {
  if (flags.only !== undefined) return [];
  const empty = mkdtempSync(join(scratch, 'commands-'));
  const [shard = 1, shards = 1] = flags.shard?.split('/').map(Number) ?? [];
  const seeds = firstSeeds(isSample ? SAMPLED_SCENARIOS : undefined).filter((_, nth) => nth % shards === shard - 1);
  return problemsOfCommands(join(directory, 'dist/runner/cli.js'), empty, seeds);
}

/** Throws UsageError if none is left. */
function chosen(tests: readonly string[]): readonly string[] {
  const parts = flags.only ?? (isSample ? SAMPLE : ['']);
  const missing = parts.find((part) => !tests.some((path) => path.includes(part)));
  if (missing !== undefined) throw new UsageError(`no public test of ${flags.release} has '${missing}' in its path`);
  return tests.filter((path) => parts.some((part) => path.includes(part)));
}

const shortened = (message: string): string => message.split('\n').slice(0, MESSAGE_LINES_MAX).join('\n');

function resultsOf({ testResults }: JsonTestResults): readonly TestResult[] {
  return testResults.flatMap(({ name, status, message, assertionResults }) => {
    const file = relative(directory, name);
    const results = assertionResults.map((one) => ({
      file,
      test: one.fullName,
      hasPassed: one.status === 'passed' || one.status === 'failed' ? one.status === 'passed' : undefined,
      message: shortened(one.failureMessages?.join('\n') ?? ''),
    }));
    const hasFailedOutside = status === 'failed' && (message !== '' || results.every(({ hasPassed }) => hasPassed !== false));
    return hasFailedOutside ? [...results, { file, test: '', hasPassed: false, message: shortened(message) }] : results;
  });
}

function runTests(tests: readonly string[]): readonly TestResult[] {
  const output = join(scratch, 'results.json');
  const vitest = [join(root, 'node_modules', 'vitest', 'vitest.mjs'), 'run', '--config', VITEST_CONFIG, `--maxWorkers=${flags.workers}`];
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${output}`];
  const { NODE_EXTRA_CA_CERTS: certificates = '' } = process.env;
  // As in the release's own config.
  const effort = isSample ? { KELPIE_DST_TIER: 'packed' } : { KELPIE_DST_TIER: '', KELPIE_DST_FULL: '1' };
  const variables = { ...effort, NODE_EXTRA_CA_CERTS: '', CA_CERTS_FOR_NPM: certificates };
  const filters = [...(isSample ? ['--tagsFilter=!full'] : []), ...(flags.name === undefined ? [] : ['-t', flags.name])];
  const shard = flags.shard === undefined ? [] : [`--shard=${flags.shard}`];
  spawnSync(process.execPath, [...vitest, ...reporters, ...filters, ...shard, ...tests], {
    cwd: directory,
    env: { ...process.env, ...variables, KELPIE_DST_PROGRESS: '0' },
    stdio: 'inherit',
  });
  return resultsOf(JSON.parse(readFileSync(output, 'utf8')) as JsonTestResults);
}

try {
  mkdirSync(directory);
  const archive = flags.archive === undefined ? pack(root, scratch) : resolve(flags.archive);
  const released = makeWorkspace({ root, commit: flags.release, archive, directory });
  const tests = chosen(released.tests);
  const ofMeanings = problemsOfMeanings(released.meanings, meaningsIn(directory), hasLists ? Object.keys(CHANGED_MEANINGS) : []);
  const ofTypes = typeProblems();
  for (const difference of differences) {
    const path = join(directory, difference.file);
    writeFileSync(path, withDifference(readFileSync(path, 'utf8'), difference));
  }
  const results = runTests(tests);
  const problems = [...ofMeanings, ...ofTypes, ...problemsOf(results), ...commandProblems()];
  const count = (hasPassed: boolean | undefined): number => results.filter((one) => one.hasPassed === hasPassed).length;
  console.log(
    `${new Set(results.map(({ file }) => file)).size} test files of ${flags.release}: ${count(true)} tests pass, ${count(false)} differ, ${count(undefined)} were skipped`,
  );
  for (const problem of problems) console.log(`\n${problem}`);
  console.log(
    problems.length === 0
      ? 'Every difference is listed.'
      : '\nRepair the package. Only what breaks no promised result may be listed in tools/previous-release/release.ts, with its reason.',
  );
  process.exitCode = problems.length === 0 ? EXIT.clean : EXIT.bug;
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = EXIT.usage;
} finally {
  rmSync(scratch, { recursive: true });
}
