/** `npm run mutants`: measures what the default storm says about the runtime. Survivors are advice, so only `--reach` can fail. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import yargs from 'yargs';
import { mixOf, scenarioOfSeed } from '../../runner/cases/seed-scenario.js';
import { catalogue } from '../../scenarios/deployed/built-in-catalogue.js';
import { tuneEngine } from '../../runner/runs/engine-flags.js';
import { cpuMs } from '../../runner/runs/stall.js';
import { packageRoot } from '../../runner/tla/model-checkers/package-root.js';
import { isDrill } from '../../scenarios/drills/rig/drill.js';
import { changedLines } from './changed-lines.js';
import { compiling } from './compile-check.js';
import { hunt } from './hunt.js';
import { instrument, type Instrumented } from './instrument.js';
import { inDrawnOrder, type Mutant } from './mutant.js';
import { reachOf, reachReport, RECORDED, verdictOn } from './reach.js';
import { killTables, report } from './report.js';
import { type SeedResult, withBuild } from './seed-runner.js';
import { scoreStories } from './stories.js';
import { tryUnitTests } from './unit-tests.js';

const RUNTIME = 'src/kelpie';
const CORE = /^src\/kelpie\/(calls|ownership|actor|storage|repeats|wal|migration|reminders|membership)\//;
const PROGRESS_EVERY_MS = 15_000;
const DIFF_BYTES_MAX = 64 * 1024 * 1024;

function refuse(message: string): never {
  console.error(`mutants: ${message}`);
  process.exit(2);
}

const flags = yargs(process.argv.slice(2))
  .usage('npm run mutants -- [FLAGS]\n\nTests a random draw of mutants of the core of Kelpie, or those of changed lines.')
  .options({
    since: { type: 'string', requiresArg: true, describe: `Test the lines of ${RUNTIME} that have changed since this revision` },
    only: { type: 'string', array: true, requiresArg: true, describe: 'Test the mutants with these keys' },
    scenario: { type: 'string', array: true, requiresArg: true, describe: 'Use only the seeds of these scenarios' },
    draw: { type: 'number', default: 0, describe: 'The seed of the draw' },
    count: { type: 'number', default: 300, describe: 'Draw this many mutants that compile; --only makes no draw' },
    seeds: { type: 'number', default: RECORDED.seeds, describe: 'The size of the storm' },
    depth: { type: 'number', default: 5, describe: 'Further runs for each mutant that survives its first five' },
    stories: {
      type: 'number',
      default: 0,
      describe: 'For this many killed mutants, test whether the story shows the step that decides the run',
    },
    reach: {
      type: 'boolean',
      conflicts: ['only'],
      describe: 'Run no mutant, and list the branches that seeds reach only in drills or never. Fails if the core has more than recorded',
    },
    'unit-tests': { type: 'boolean', default: true, describe: 'Try survivors on the unit tests of their directories' },
    tables: { type: 'boolean', describe: 'Also print the cost, reach and kills of each scenario, and the kills of each check' },
  })
  .version(false)
  .strict()
  .fail((message) => refuse(`${message}; see --help`))
  .parseSync();
for (const name of ['draw', 'count', 'seeds', 'depth', 'stories'] as const) {
  const least = name === 'seeds' ? 1 : 0;
  if (!Number.isSafeInteger(flags[name]) || flags[name] < least) refuse(`--${name} must be an integer of at least ${least}`);
}

const mix = mixOf(catalogue);
const unknownScenario = flags.scenario?.find((id) => !mix.scenarios.includes(id));
if (unknownScenario !== undefined) refuse(`there is no scenario '${unknownScenario}'; choose from ${mix.scenarios.toSorted().join(', ')}`);
const seeds = Array.from({ length: flags.seeds }, (_, seed) => seed).filter(
  (seed) => flags.scenario?.includes(scenarioOfSeed(seed, mix)) ?? true,
);
if (seeds.length === 0) refuse(`none of the first ${flags.seeds} seeds runs these scenarios; raise --seeds`);

const root = packageRoot();

function git(...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: DIFF_BYTES_MAX });
  return status === 0 ? stdout : refuse(`--since needs a revision of this repository, and git says: ${stderr.trim()}`);
}

/** Whether these lines of a file are to be tested. */
function selection(): (file: string, first: number, last: number) => boolean {
  if (flags.since === undefined) return (file) => flags.only !== undefined || CORE.test(file);
  const changed = changedLines(
    git('diff', '--unified=0', '--no-prefix', '--dst-prefix=b/', '--end-of-options', flags.since, '--', RUNTIME),
  );
  const added = git('ls-files', '--others', '--exclude-standard', RUNTIME).split('\n');
  return (file, first, last) => added.includes(file) || [...(changed.get(file) ?? [])].some((line) => first <= line && line <= last);
}

/** About six of ten compile. */
function drawn(candidates: readonly Mutant[]): readonly Mutant[] {
  const left = [...inDrawnOrder(candidates, flags.draw)];
  const mutants: Mutant[] = [];
  while (mutants.length < flags.count && left.length > 0)
    mutants.push(...compiling(root, left.splice(0, 2 * (flags.count - mutants.length))));
  return mutants.slice(0, flags.count);
}

let shownMs = performance.now();
function progress(step: string, done: number, all: number): void {
  if (performance.now() - shownMs < PROGRESS_EVERY_MS) return;
  shownMs = performance.now();
  console.error(`${step}: ${done} of ${all}`);
}

const isSelected = selection();
const files: Instrumented[] = [];
for (const path of readdirSync(join(root, RUNTIME), { recursive: true, encoding: 'utf8' }).sort()) {
  const file = `${RUNTIME}/${path.replaceAll(sep, '/')}`;
  if (!file.endsWith('.ts') || /\.test(-d)?\.ts$|\/fixtures\//.test(file) || !isSelected(file, 0, Number.POSITIVE_INFINITY)) continue;
  files.push(await instrument(file, readFileSync(join(root, file), 'utf8'), files.at(-1)?.nextCounter ?? 0));
}
const branches = files
  .flatMap((file) => file.branches)
  .filter(({ file, line }) => flags.only === undefined && isSelected(file, line, line));
const candidates = files
  .flatMap((file) => file.mutants)
  .filter(({ key, file, line, lastLine }) => isSelected(file, line, lastLine) && (flags.only?.includes(key) ?? true));
const unknown = flags.only?.filter((key) => !candidates.some((mutant) => mutant.key === key)) ?? [];
if (unknown.length > 0) console.log(`No mutant has these keys, since their lines have changed: ${unknown.join(' ')}`);
if (candidates.length === 0 && branches.length === 0) {
  console.log(`There is no code of ${RUNTIME} to test.`);
  process.exit(0);
}

tuneEngine(1);
const probed = new Map(files.map((one) => [one.file, one.probed]));
const storm = await withBuild(root, probed, files.at(-1)?.nextCounter ?? 0, async (run) => {
  const results: SeedResult[] = [];
  for (const seed of seeds) {
    results.push(await run({ seed, mutants: [], eventsMax: Number.POSITIVE_INFINITY }));
    progress('seeds without mutants', results.length, seeds.length);
  }
  return results;
});
const drills = catalogue.scenarios.filter(isDrill).map(({ id }) => id);
const seconds = (ms: number): number => Math.round(ms / 1_000);

if (flags.reach === true) {
  const reach = reachOf(storm, branches, drills);
  if (flags.tables === true) console.log(killTables({ storm, branches, outcomes: [] }));
  console.log(reachReport(reach));
  console.log(`CPU time: ${seconds(cpuMs())} s.`);
  const isAsRecorded = flags.seeds === RECORDED.seeds && flags.since === undefined && flags.scenario === undefined;
  const verdict = isAsRecorded ? verdictOn(reach, RECORDED.unreached) : undefined;
  if (verdict !== undefined) console.log(verdict.message);
  // A pipe may not have taken the whole list yet.
  await new Promise((resolve) => process.stdout.write('', resolve));
  process.exit(verdict?.passes === false ? 1 : 0);
}

const stormMs = cpuMs();
// Keys come from a report, whose mutants have compiled.
const mutants = flags.only === undefined ? drawn(candidates) : candidates;

const numbersIn = (file: string): ReadonlyMap<string, number> =>
  new Map(mutants.flatMap((mutant, nth) => (mutant.file === file ? [[mutant.id, nth] as const] : [])));
const switched = new Map(files.map((one) => [one.file, one.switched(numbersIn(one.file))]));
const passing = storm.filter(({ failed }) => failed.length === 0);
const { outcomes, stories } = await withBuild(root, switched, 0, async (run) => {
  const hunted = await hunt({
    mutants,
    storm: passing,
    drills,
    branches: files.flatMap((file) => file.branches),
    depth: flags.depth,
    run,
    progress,
  });
  return { outcomes: hunted, stories: await scoreStories({ outcomes: hunted, storm: passing, count: flags.stories, run, progress }) };
});

const survivors = flags['unit-tests'] ? outcomes.flatMap(({ mutant, killedBy }) => (killedBy === undefined ? [mutant] : [])) : undefined;
const unitTests = survivors && (await tryUnitTests(root, survivors, (done) => progress('unit tests of survivors', done, survivors.length)));

if (flags.tables === true) console.log(killTables({ storm, branches, outcomes }));
console.log(report({ storm, branches, outcomes, unitTests, stories }));
console.log(
  `CPU time: ${seconds(stormMs)} s until the end of the storm, and ${seconds(cpuMs() - stormMs)} s for the mutants, without unit tests.`,
);
