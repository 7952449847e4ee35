/** The release whose own tests must pass with today's package. After a release, name its commit here, and empty the two lists. */
import type { Difference } from './verdict.js';

/** 0.5.0. */
export const COMMIT = '959c4da4';

/** What `.ci/run` has time for, without the tests that have the tag `full`. */
export const SAMPLE: readonly string[] = [
  'examples/counter/counter.test.ts',
  'examples/job-queue/job-queue.test.ts',
  'runner/cases/config.command.test.ts',
  'runner/cases/given-budget.test.ts',
  'runner/commands/check-history.command.test.ts',
];

const STRICT = 'It means what it meant in 0.4.0. Runs that failed now pass, with a caveat that names `failsOnCrash`.';
const PLAIN_REPORT = 'It is the interface of 0.4.0 again, and every field can still be read.';

/** The exports and members whose declaration or description has changed, each with the reason why that breaks no program. */
export const CHANGED_MEANINGS: Readonly<Record<string, string>> = {
  checkRaces: 'It returns `RacesReport`, which now has every field that `WholeRacesReport` had.',
  Config: 'It names the new option `failsOnCrash`.',
  'Config.strict': STRICT,
  DrawableScenario: 'It has two further optional fields.',
  'HostHandle.stop': 'It has a further overload.',
  'KnownBug.scenarios': 'It describes a new flag.',
  'RacesDefinition.instances': 'It means the same unless a worker has the new option.',
  RacesReport: PLAIN_REPORT,
  'RacesReport.excuses': PLAIN_REPORT,
  'RacesReport.tried': PLAIN_REPORT,
  'RunnableScenario.failsOnCrash': 'The new option of the config can set it.',
  'RunnableScenario.judgesRestarts': 'It names `failsOnCrash` in place of `strict`.',
  'RunnableScenario.strict': STRICT,
  'Sim.eventually': 'It polls as often as in 0.4.0, and so sees all that it saw.',
  'SimulationOptions.strict': STRICT,
  workload: 'It has a further overload.',
};

const HISTORIES = 'runner/commands/check-history.command.test.ts';
const ONLY_WRITES = 'A history whose only results are those of writes passed, although it had compared nothing.';
const CLI = 'runner/commands/cli.command.test.ts';
const RACES = 'runner/campaigns/races';

/** Their services catch no error of ioredis. Apart from one more warning, the findings and the exit code are as they expect. */
const WITH_UNCAUGHT_OUTAGE: Readonly<Record<string, readonly string[]>> = {
  'background.command.test.ts': [
    'trials on two instances of an app that polls are warm, and find what cold ones find',
    'a rare job that falls into a trial is no part of its request',
    'jobs that run every few minutes are neither late work of a request nor state in memory',
    'the jobs that a restarted app begins after random delays are no partial write',
    'a GET may show the data of such jobs',
    'one page may show both the work of a request and the data of such jobs',
    'a stale field beside the data of such jobs is a partial write, and a cached 0 is no lock',
    'such jobs do not pass for the recovery of a killed request',
  ],
  'races.command.test.ts': [
    'a service with bugs has one finding for each, of its kind',
    'the correct service has no finding, whatever it generates and polls',
    'a counter that every route changes is a journal, also with --only',
    'tells correct rejections of overlapping requests from those that leave work behind',
    'a rate limit may count a killed or rejected request, but must keep its TTL and its limit',
    'finds a rejected request that releases the lock of another, with a count in Redis',
    'finds a rejected request that releases the lock of another, with a count in memory',
    'finds bugs at commands that polling sends too, and in values of Date.now()',
    'finds a race at a limit that the setup puts into memory',
    'finds a race at a limit that is counted in a journal',
    'finds a race in binary values of Redis',
  ],
  'warm.command.test.ts': [
    'state in memory neither hides a race nor causes a false alarm, with any number of workers',
    'trials are warm after the work that the start leaves to a timer',
  ],
  // The check before all its tests.
  'sharing/sharing.command.test.ts': [''],
};

export const DIFFERENCES: readonly Difference[] = [
  ...['é', '€', '😀'].map((character) => ({
    file: HISTORIES,
    test: `check-history checks a file that ends within the character ${character}`,
    corrected: ONLY_WRITES,
  })),
  { file: HISTORIES, test: 'check-history accepts JSON as lines or as an array, and prints the verdict as JSON', corrected: ONLY_WRITES },
  {
    file: HISTORIES,
    test: 'a weak model lists what was lost and what was duplicated',
    corrected: 'A queue from which nothing was dequeued passed, although any value might have been lost.',
  },
  {
    file: CLI,
    test: 'help of the command lists the subcommands and the exit codes',
    corrected: 'The help said that exit code 1 means a bug, although the verdict `unknown` gives it too.',
  },
  {
    file: CLI,
    test: 'bad input gives exit code 2 and a message on stderr that names the input and the remedy: ["list"]',
    unpromised: 'The wording of an error, which now says what can be listed.',
  },
  {
    file: CLI,
    test: 'list faults prints one line for each entry, and the same as JSON',
    unpromised: 'The columns of a list on the terminal. Its JSON has the same fields.',
  },
  {
    file: CLI,
    test: 'run prints the seed, the case, the verdict and the command that runs it again',
    unpromised: 'The first line of the terminal report, which now names the version too.',
  },
  {
    file: CLI,
    test: 'a known bug ends with exit code 1 and shows what led to the failure',
    unpromised: 'The run of a seed in another version. Without --scenario, the seed now chooses the scenario.',
  },
  ...['plain', 'compressed'].map((encoding) => ({
    file: 'runner/campaigns/races/responses.command.test.ts',
    test: `a ${encoding} response above the limit is refused`,
    corrected: 'A response above 50 MB was refused, although 0.4.0 had accepted it.',
    isSkipped: encoding === 'compressed',
  })),
  ...Object.entries(WITH_UNCAUGHT_OUTAGE).flatMap(([file, tests]) =>
    tests.map((test) => ({
      file: `${RACES}/${file}`,
      test,
      corrected: 'A service that exits after a long outage of Redis got no finding.',
    })),
  ),
  {
    file: `${RACES}/aftermath.command.test.ts`,
    test: 'work that a timer does is a caveat if it comes later, with a remedy that works',
    corrected: 'A kill loses the work of a timer of a minute, and that gave only a caveat.',
  },
  {
    file: 'runner/campaigns/shrink/shrink.command.test.ts',
    test: 'shrink ends with the smallest case so far at a bound',
    unpromised: 'The run of a seed in another version. Without --scenario, the seed now chooses the scenario.',
  },
];
