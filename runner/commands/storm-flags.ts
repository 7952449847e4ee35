/** The flags of `storm`, and the plan that they describe. */
import { BUILT_IN_URL } from '../cases/built-in.js';
import { printError } from '../output/print.js';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { InferredOptionTypes } from 'yargs';
import type { Scenario } from '../../src/core/scenario.js';
import { PROFILES, type Profile, type Seed } from '../../src/core/run.js';
import { find } from '../cases/catalogue.js';
import type { Project } from '../cases/project.js';
import {
  COLOUR_FLAG,
  JSON_FLAG,
  PROFILE_FLAG,
  RUNS_FLAG,
  runsAsked,
  STORM_VERBOSE_FLAG,
  WORKERS_FLAG,
  once,
  shardOf,
  oneOf,
  wholeNumber,
  formerName,
} from './flags.js';
import { tlcFlags } from './tlc-flags.js';
import { parseSeed } from '../cases/seed.js';
import { GUIDED_MAX, type Plan, runAt, runsOf, spreadOf } from '../campaigns/storm/plan.js';
import { RERUNS_DEFAULT, RERUNS_PER_ACCEPTABLE } from '../campaigns/storm/causes/examine.js';
import { UsageError } from '../../src/core/usage-error.js';

const SEEDS_DEFAULT = 1_000;
const SEEDS_MAX = 100_000_000;
export const QUEUE_NAME_DEFAULT = 'storm';
export const COVERAGE_DIRECTORY = 'coverage/kelpie-dst';
/** The determinism check repeats 5 % of the runs, or all of them with its flag. */
export const CHECKED_ONE_IN = 20;

export const STORM_FLAGS = {
  scenario: {
    type: 'string',
    array: true,
    requiresArg: true,
    describe:
      "A file that exports simulations, or the id of a scenario ('list scenarios'); may be repeated; by default, all simulations of the project, or each seed chooses one of Kelpie's",
  },
  all: { type: 'boolean', default: false, describe: 'All scenarios of the project, or else all built-in ones' },
  seeds: { type: 'string', describe: `How many seeds, each in every named scenario; ${SEEDS_DEFAULT} by default`, coerce: once('seeds') },
  runs: RUNS_FLAG,
  from: {
    type: 'string',
    describe: 'The first seed, a number or a git hash; seeds count up from it; 0 by default',
    coerce: once('from'),
  },
  'from-git': { type: 'boolean', default: false, describe: 'Take the commit that is checked out here as the first seed' },
  workers: WORKERS_FLAG,
  budget: {
    type: 'string',
    describe: 'Wall time, such as 10m, after which the workers finish their current runs and stop',
    coerce: once('budget'),
  },
  'fail-fast': { type: 'boolean', default: false, describe: 'Start no more seeds after the first failure that cannot be accepted' },
  reruns: {
    type: 'string',
    describe: `Most reruns that find out which faults the failures need; by default ${RERUNS_DEFAULT}, and ${RERUNS_PER_ACCEPTABLE} for each failure that may be accepted`,
    coerce: once('reruns'),
  },
  shard: { type: 'string', describe: 'Only every n-th seed, such as 2/4 for the second of four machines', coerce: once('shard') },
  queue: {
    type: 'string',
    describe: 'Share the storm with other machines that call the same command, through this Redis: redis://host:port[/database]',
    coerce: once('queue'),
  },
  'queue-name': {
    type: 'string',
    describe: `Name of the shared storm, the same on all its machines; '${QUEUE_NAME_DEFAULT}' by default`,
    coerce: once('queue-name'),
  },
  out: {
    type: 'string',
    describe: 'Directory for results, reports (HTML, JSON, JUnit) and one failure per group',
    coerce: once('out'),
  },
  shrink: { type: 'boolean', default: true, describe: 'Shrink up to five failures in --out; --no-shrink saves that time' },
  resume: { type: 'boolean', default: false, describe: 'Continue the interrupted storm in --out' },
  ...tlcFlags('Have TLC confirm a sample of the runs that covers the TLA+ specs; needs Java'),
  'check-determinism': {
    alias: formerName('twin'),
    type: 'boolean',
    default: false,
    describe: `Repeat and compare every run, instead of one in ${CHECKED_ONE_IN}`,
  },
  guided: {
    type: 'string',
    describe: 'Percentage of the runs that repeat an earlier run up to a rare step or goal, and continue with other faults; needs --out',
    coerce: once('guided'),
  },
  coverage: {
    type: 'boolean',
    default: false,
    describe: `Write the code coverage of the runs to lcov.info in --out or ${COVERAGE_DIRECTORY}, and list the catch blocks that no seed reached`,
  },
  profile: PROFILE_FLAG,
  bug: { type: 'string', describe: "Put this known bug into the program ('list bugs')", coerce: once('bug') },
  verbose: STORM_VERBOSE_FLAG,
  json: JSON_FLAG,
  color: COLOUR_FLAG,
} as const;

export type StormArguments = InferredOptionTypes<typeof STORM_FLAGS>;

/** Undefined for the default. Throws UsageError. */
export const rerunsMaxOf = ({ reruns }: StormArguments): number | undefined =>
  reruns === undefined ? undefined : wholeNumber('reruns', reruns, 0, SEEDS_MAX);

/** The plan that the flags describe. Throws UsageError for flags that are wrong or contradict each other. */
export async function planOf(args: StormArguments, { catalogue, scenarios, mix, workers, flagOf }: Project): Promise<Plan> {
  if (args.all && args.scenario !== undefined)
    throw new UsageError('--all has every scenario, and --scenario some; leave one of the two out');
  if (args['from-git'] && args.from !== undefined)
    throw new UsageError('--from and --from-git both name the first seed; leave one of the two out');
  if (args.queue !== undefined && args.shard !== undefined)
    throw new UsageError('--queue deals the seeds out, and --shard names those of one machine; leave one of the two out');
  if (args.queue === undefined && args['queue-name'] !== undefined)
    throw new UsageError('--queue-name names a storm that is shared; name the Redis that shares it by --queue');
  if (args.coverage && (args.resume || args.queue !== undefined))
    throw new UsageError('--coverage counts only the runs of one command; leave out --resume and --queue');
  if (args.coverage && workers.catalogueUrl === BUILT_IN_URL)
    throw new UsageError('--coverage measures the code of your project; name a file with --scenario');
  const guided = args.guided === undefined ? 0 : wholeNumber('guided', args.guided, 0, GUIDED_MAX);
  if (guided > 0 && args.out === undefined)
    throw new UsageError('--guided runs cases that no seed repeats; name a directory for those that fail with --out');
  if (guided > 0 && (args.queue !== undefined || args.shard !== undefined))
    throw new UsageError(
      '--guided learns from all runs so far, and --queue and --shard divide them; give each machine a --from of its own',
    );
  const ids = [...new Set(scenarios.map(({ id }) => id))];
  const spread =
    args.runs === undefined
      ? undefined
      : spreadOf(runsAsked(args.runs, ids.length, { seeds: args.seeds, shard: args.shard }), ids, catalogue);
  const plan: Plan = {
    ...(mix === undefined || spread !== undefined ? { scenarios: ids } : { scenarios: mix.scenarios, mix: mix.weights }),
    profile: args.profile === undefined ? profileOf(scenarios) : oneOf('profile', PROFILES, args.profile),
    bug: args.bug === undefined ? null : find('bug', catalogue.bugs, args.bug).id,
    from: args['from-git'] ? await headCommit() : args.from === undefined ? 0 : parseSeed(args.from),
    seeds: args.seeds === undefined ? SEEDS_DEFAULT : wholeNumber('seeds', args.seeds, 1, SEEDS_MAX),
    ...(spread === undefined ? {} : { seeds: Math.max(...spread), spread }),
    shard: args.shard === undefined ? { index: 1, of: 1 } : shardOf(args.shard),
    ...(guided === 0 ? {} : { guided }),
    ...(workers.catalogueUrl === BUILT_IN_URL
      ? {}
      : { modules: scenarios.map(({ id }) => flagOf(id)), ownFaults: args.profile === undefined }),
  };
  if (plan.shard.of > plan.seeds)
    throw new UsageError(`--shard ${args.shard}: ${plan.seeds} seeds cannot be shared among ${plan.shard.of}; give more --seeds`);
  // Fails now, and not after hours, when the last seed would be too large.
  runAt(plan, runsOf(plan) - 1);
  if (args.all || plan.mix !== undefined) warnOfUnavailable(catalogue);
  return plan;
}

function warnOfUnavailable({ scenarios, whyUnavailable }: Project['catalogue']): void {
  for (const why of scenarios.flatMap(({ id }) => whyUnavailable?.(id) ?? [])) printError(`this storm leaves out a scenario: ${why}`);
}

/** The profile that all scenarios have by default; `swarm` when they differ. */
function profileOf(scenarios: readonly Scenario[]): Profile {
  const [first, ...others] = new Set(scenarios.map(({ faults }) => (typeof faults === 'string' ? faults : 'swarm')));
  return first === undefined || others.length > 0 ? 'swarm' : first;
}

async function headCommit(): Promise<Seed> {
  const { stdout } = await promisify(execFile)('git', ['rev-parse', '--verify', 'HEAD']).catch((error: Error) => {
    throw new UsageError(
      `--from-git: git finds no commit here (${error.message.trim().split('\n').at(-1)}); call it in a clone, or name the first seed by --from`,
    );
  });
  return parseSeed(stdout.trim());
}
