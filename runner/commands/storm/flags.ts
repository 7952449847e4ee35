/** The flags of `storm`, and its help. */
import type { InferredOptionTypes } from 'yargs';
import { RERUNS_DEFAULT, RERUNS_PER_ACCEPTABLE } from '../../campaigns/storm/causes/examine.js';
import type { Help } from '../command.js';
import { COLOUR_FLAG, JSON_FLAG, once, PROFILE_FLAG, RUNS_FLAG, STORM_VERBOSE_FLAG, WORKERS_FLAG } from '../flags.js';
import { tlcFlags } from '../tlc-flags.js';

export const SEEDS_DEFAULT = 1_000;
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
    describe: 'Wall time for the seeds and for examining and shrinking their failures, such as 10m',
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
  ...tlcFlags('Have TLC judge the runs against the TLA+ specs; needs Java'),
  'check-determinism': {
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

export const STORM_HELP: Help<keyof typeof STORM_FLAGS> = {
  groups: {
    'What to run': ['scenario', 'all', 'seeds', 'runs', 'from', 'from-git', 'profile', 'bug', 'guided'],
    Time: ['budget', 'fail-fast', 'workers', 'reruns', 'shrink', 'resume'],
    Checks: ['tlc', 'tlc-jar', 'check-determinism', 'coverage'],
    'Several machines': ['shard', 'queue', 'queue-name'],
    Output: ['out', 'verbose', 'json', 'color'],
  },
  common: ['scenario', 'seeds', 'budget', 'fail-fast', 'shrink', 'tlc', 'out', 'json'],
  examples: [
    ['storm --seeds 1000 --tlc', 'all of Kelpie, judged by TLC too'],
    ['storm --seeds 200 --out found', 'keep and shrink the failures'],
    ['storm --scenario ./bank.sim.ts', 'your simulation'],
    ['storm --from-git', 'other seeds for each commit'],
    ['storm --queue redis://redis.lan:6379', 'one storm on several machines'],
  ],
};
