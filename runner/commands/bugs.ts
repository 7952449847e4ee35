/** `bugs`: measures how many seeds it takes to find each known bug, and checks whether the model checker finds it in the spec. */
import { readFileSync } from 'node:fs';
import { writeResult } from '../files/write-whole.js';
import type { InferredOptionTypes } from 'yargs';
import { EXIT, type Seed } from '../../src/core/run.js';
import { counted } from '../../reports/text.js';
import { type Detection, detectionHeading, detectionLine, detectionOf } from '../campaigns/known-bugs/detection.js';
import { detectionPage, mediansOf } from '../campaigns/known-bugs/detection-page.js';
import { basesOf, hunt } from '../campaigns/known-bugs/hunt.js';
import type { HuntOptions } from '../campaigns/known-bugs/known-bug.js';
import { spreadOf } from '../campaigns/storm/plan.js';
import { find } from '../cases/catalogue.js';
import { exploreFirst } from '../tla/conformance/explore-first.js';
import { RUNS_FLAG, runsAsked, WORKERS_FLAG, once, wholeNumber, workersOf } from './flags.js';
import { interruptible } from '../signals/interrupt.js';
import { parseSeed } from '../cases/seed.js';
import { DEFAULT_SCENARIO } from '../cases/built-in.js';
import { availableMix } from '../cases/seed-scenario.js';
import { WatchedPool } from '../runs/watched-pool.js';
import { type CheckRow, checkOne } from '../tla/model-checkers/check-all.js';
import { embeddedChecker } from '../tla/model-checkers/embedded.js';
import { readSpecs } from '../tla/model-checkers/spec-catalogue.js';
import { decodeText } from '../../src/text/text-file.js';
import { idsOf } from '../../src/core/invariant.js';
import { UsageError } from '../../src/core/usage-error.js';
import { jsonDocument } from '../../reports/json-document.js';
import { printJson, printText } from '../output/print.js';
import type { Command, Help } from './command.js';
import { flagWords, toolCommand } from '../../reports/shell-command.js';
import type { Bug } from '../../src/core/known-bug.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import { projectWith } from '../cases/project.js';

const SEEDS_DEFAULT = 100;
const SEEDS_MAX = 1_000_000;
const STORMS_DEFAULT = 5;
const STORMS_MAX = 1_000;
const FROM_DEFAULT = '1000000';
/** The gate checks only bugs that need at most this many runs, so that it stays fast enough for CI. */
const QUICK_RUNS_MAX = 100;

const BUGS_FLAGS = {
  seeds: {
    type: 'string',
    describe: `The most seeds of one storm, each run in every scenario; ${SEEDS_DEFAULT} by default`,
    coerce: once('seeds'),
  },
  runs: RUNS_FLAG,
  'default-storm': {
    type: 'string',
    describe: "Search the runs of 'storm --seeds N' instead, where each seed chooses one of Kelpie's scenarios",
    coerce: once('default-storm'),
  },
  storms: {
    type: 'string',
    describe: `Storms against each bug, with different first seeds; ${STORMS_DEFAULT} by default`,
    coerce: once('storms'),
  },
  from: {
    type: 'string',
    describe: `First seed of the first storm; ${FROM_DEFAULT} by default. Each further storm begins a million seeds later, unless this flag is repeated`,
    coerce: (given: string | readonly string[]): readonly string[] => [given].flat(),
  },
  scenario: {
    type: 'string',
    array: true,
    requiresArg: true,
    describe: "Scenario to run; can be repeated; by default those that a bug names, or all of 'list scenarios'",
  },
  workers: WORKERS_FLAG,
  out: { type: 'string', describe: 'Write the table to this Markdown file', coerce: once('out') },
  gate: {
    type: 'string',
    describe: `Try only the bugs whose median in this table (from --out) is within ${QUICK_RUNS_MAX} runs and --seeds`,
    coerce: once('gate'),
  },
  'specs-only': {
    type: 'boolean',
    default: false,
    describe: 'Judge the runs by the specs alone, without invariants. Tries the bugs that a spec has',
  },
  json: { type: 'boolean', default: false, describe: 'Print only one JSON array on stdout' },
} as const;

type BugsArguments = InferredOptionTypes<typeof BUGS_FLAGS> & { ids: string[] | undefined };

const BUGS_HELP: Help<keyof typeof BUGS_FLAGS> = {
  groups: {
    Storms: ['seeds', 'runs', 'default-storm', 'storms', 'from', 'scenario', 'workers'],
    Bugs: ['gate', 'specs-only'],
    Output: ['out', 'json'],
  },
  common: ['seeds', 'default-storm', 'storms', 'out', 'json'],
  examples: [
    ['bugs racy-claim', 'five storms against one bug'],
    ['bugs --default-storm 1000', 'what a storm of 1000 seeds finds'],
    ['bugs --out detection.md', 'the table of all bugs'],
  ],
};

export const bugsCommand: Command<BugsArguments> = {
  flags: BUGS_FLAGS,
  help: BUGS_HELP,
  builder: (yargs) =>
    yargs
      .positional('ids', { type: 'string', array: true, describe: "Known bugs to try; all of 'list bugs' by default" })
      .options(BUGS_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => bugs(args, signal));
  },
};

async function bugs(args: BugsArguments, signal: AbortSignal): Promise<number> {
  const {
    catalogue,
    workers: { catalogueUrl },
  } = await projectWith('bugs');
  const storms = stormsOf(args, catalogue);
  const { scenarios } = storms;
  const bases = firstSeedsOf(args);
  const asked = bugsOf(catalogue, args, storms.seeds);
  const mayNarrow = args.scenario === undefined && storms.mix === undefined;
  const narrowed = new Map(mayNarrow ? asked.flatMap((bug) => (bug.scenarios === undefined ? [] : [[bug.id, bug.scenarios]])) : []);
  const workers = workersOf(args.workers);
  await exploreFirst(signal, catalogue);
  const pool = new WatchedPool({ workers, signal });
  const options: HuntOptions = {
    ...storms,
    catalogue,
    catalogueUrl,
    bases,
    ...(args['specs-only'] && { check: 'spec-divergence' }),
    pool,
    signal,
  };
  const print = (text: string): void => {
    if (!args.json) printText(text);
  };
  const rows: Detection[] = [];
  print(detectionHeading());
  try {
    // Each thread takes one bug at a time. Rows are printed in order.
    const waiting = new Map<number, Detection>();
    let next = 0;
    const work = async (): Promise<void> => {
      for (let at = next++; at < asked.length; at = next++) {
        const bug = asked[at];
        if (bug === undefined) return;
        waiting.set(
          at,
          detectionOf(bug, await hunt(bug, { ...options, scenarios: narrowed.get(bug.id) ?? scenarios }), await specCheckOf(bug)),
        );
        for (let row = waiting.get(rows.length); row !== undefined; row = waiting.get(rows.length)) {
          rows.push(row);
          print(detectionLine(row));
        }
      }
    };
    await Promise.all(Array.from({ length: workers }, work));
  } catch (error) {
    // An interrupted command still prints and writes the rows so far.
    if (!signal.aborted) throw error;
  } finally {
    await pool.end();
  }
  if (args.json) printJson(jsonDocument(rows));
  if (args.out !== undefined) {
    const invariants = catalogue.invariants.flatMap(idsOf);
    const untried = asked.slice(rows.length).map(({ id }) => id);
    await writeResult(args.out, 'page', detectionPage(rows, { ...options, invariants, narrowed, untried }));
  }
  const missed = rows.filter(({ found }) => !found);
  const disagreed = rows.filter(({ agrees }) => agrees === false);
  const untried = rows.length < asked.length ? `; interrupted, so ${asked.length - rows.length} not tried` : '';
  print(`${rows.length - missed.length} of ${counted(asked.length, 'known bug')} found${summaryOf(missed, disagreed)}${untried}\n`);
  if (rows.length < asked.length) return EXIT.interrupted;
  return missed.length === 0 ? EXIT.clean : EXIT.bug;
}

const summaryOf = (missed: readonly Detection[], disagreed: readonly Detection[]): string =>
  [
    ...(missed.length === 0 ? [] : [`; not found: ${missed.map(({ id }) => id).join(', ')}`]),
    ...(disagreed.length === 0
      ? []
      : [`; the model checker does not find the expected violation: ${disagreed.map(({ id }) => id).join(', ')}`]),
  ].join('');

type Storms = Pick<HuntOptions, 'scenarios' | 'seeds' | 'spread' | 'mix'>;

/** The runs of each storm. */
function stormsOf(args: BugsArguments, catalogue: Catalogue): Storms {
  if (args['default-storm'] !== undefined) return defaultStormOf(args['default-storm'], args, catalogue);
  const seeds = args.seeds === undefined ? SEEDS_DEFAULT : wholeNumber('seeds', args.seeds, 1, SEEDS_MAX);
  const names = args.scenario ?? catalogue.scenarios.map(({ id }) => id).filter((id) => catalogue.whyUnavailable?.(id) === undefined);
  const scenarios = [...new Set(names)].map((id) => find('scenario', catalogue.scenarios, id).id);
  if (args.runs === undefined) return { scenarios, seeds };
  // The page and the gate count seeds that run in every scenario.
  const excluded = { seeds: args.seeds, gate: args.gate, out: args.out };
  const spread = spreadOf(runsAsked(args.runs, scenarios.length, excluded), scenarios, catalogue);
  return { scenarios, seeds, spread: new Map(scenarios.map((id, at) => [id, spread[at] ?? 1])) };
}

function defaultStormOf(seeds: string, args: BugsArguments, catalogue: Catalogue): Storms {
  const other = (['seeds', 'runs', 'scenario'] as const).find((flag) => args[flag] !== undefined);
  if (other !== undefined) throw new UsageError(`--default-storm and --${other} both say what a storm runs; leave one of the two out`);
  if (catalogue.shares === undefined) {
    throw new UsageError(
      `--default-storm is for the bugs of Kelpie, whose seeds choose their scenario; for your own, use --seeds ${seeds}`,
    );
  }
  const { scenarios, weights } = availableMix(catalogue, DEFAULT_SCENARIO);
  return { scenarios, mix: weights, seeds: wholeNumber('default-storm', seeds, 1, SEEDS_MAX) };
}

function firstSeedsOf({ from = [FROM_DEFAULT], storms }: BugsArguments): readonly Seed[] {
  const given = from.map((text) => parseSeed(text));
  const [first] = given;
  if (first !== undefined && given.length === 1) {
    return basesOf(first, storms === undefined ? STORMS_DEFAULT : wholeNumber('storms', storms, 1, STORMS_MAX));
  }
  if (storms !== undefined) throw new UsageError('a repeated --from gives each storm its first seed; leave --storms out');
  return given;
}

/** The bugs that the arguments name. */
function bugsOf(catalogue: Catalogue, { ids = [], gate, ...args }: BugsArguments, seeds: number): readonly Bug[] {
  const named = [...new Set(ids)].map((id) => find('bug', catalogue.bugs, id));
  const specified = args['specs-only'] ? catalogue.bugs.filter(({ spec }) => spec !== undefined) : catalogue.bugs;
  const asked = named.length === 0 ? specified : named;
  if (gate === undefined) return asked;
  const medians = mediansOf(readPage(gate));
  // A bug that runs in few scenarios needs few runs, and may still need more seeds than this storm has.
  const quick = asked.filter(({ id }) => {
    const median = medians.get(id);
    return median !== undefined && median.runs <= QUICK_RUNS_MAX && median.seeds <= seeds;
  });
  if (quick.length === 0)
    throw new UsageError(
      `--gate '${gate}' has no bug that was found within ${QUICK_RUNS_MAX} runs and ${counted(seeds, 'seed')}; write the file with: ${toolCommand('bugs', ...flagWords('out', gate))}`,
    );
  return quick;
}

function readPage(path: string): string {
  try {
    return decodeText(readFileSync(path));
  } catch (error) {
    throw new UsageError(
      `--gate '${path}' cannot be read: ${(error as Error).message}; write the file with: ${toolCommand('bugs', ...flagWords('out', path))}`,
    );
  }
}

/** Checks the configuration of the spec that has the same bug. */
async function specCheckOf({ id, spec }: Bug): Promise<CheckRow | undefined> {
  if (spec === undefined) return undefined;
  const found = readSpecs().find(({ module }) => module === spec.module);
  const config = found?.bugs.find(({ variant }) => variant === spec.config);
  if (found === undefined || config === undefined)
    throw new Error(`bug ${id} refers to the configuration ${spec.module}/${spec.config}, which does not exist`);
  return checkOne(embeddedChecker, found, config, {});
}
