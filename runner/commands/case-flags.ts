/** The flags that decide the case of a seed and its verdict. `run`, `shrink` and `replay` share them, so a logged command needs only another verb. */
import type { InferredOptionTypes } from 'yargs';
import { flagWords } from '../../reports/shell-command.js';
import { PROFILES } from '../../src/core/run.js';
import type { AskedCase } from '../cases/asked-case.js';
import { DRAWN_STRATEGIES } from '../cases/draw.js';
import { HANG_TIMEOUT_MS } from '../runs/stall.js';
import { parseDuration } from './duration.js';
import { once, oneOf, PAST_FLAG, PROFILE_FLAG } from './flags.js';

export const CASE_FLAGS = {
  scenario: {
    type: 'string',
    describe:
      "A file that exports a simulation, or the id of a scenario ('list scenarios'); by default, the project's only simulation, or the seed chooses one of Kelpie's",
    coerce: once('scenario'),
  },
  profile: PROFILE_FLAG,
  fault: { type: 'string', array: true, requiresArg: true, describe: "Only these faults ('list faults'); may be repeated" },
  strategy: {
    type: 'string',
    describe:
      'Order of simultaneous events: random, pct (by priorities that rarely change), pos (samples the orders of conflicting events); by default the seed decides',
    coerce: once('strategy'),
  },
  'sim-time': {
    type: 'string',
    describe: 'How long faults occur, in simulated time, such as 60s; by default the seed decides',
    coerce: once('sim-time'),
  },
  bug: { type: 'string', describe: "Put this known bug into the program ('list bugs')", coerce: once('bug') },
  past: PAST_FLAG,
  'hang-timeout': {
    type: 'string',
    describe: `CPU time without progress that counts as a hang; ${HANG_TIMEOUT_MS / 1_000}s by default`,
    coerce: once('hang-timeout'),
  },
} as const;

export type CaseArguments = Partial<InferredOptionTypes<typeof CASE_FLAGS>>;

/** Throws UsageError for a wrong value. */
export const drawOptionsOf = (args: CaseArguments): AskedCase['options'] => ({
  ...(args.profile === undefined ? {} : { profile: oneOf('profile', PROFILES, args.profile) }),
  ...(args.fault === undefined ? {} : { only: args.fault }),
  ...(args.strategy === undefined ? {} : { strategy: oneOf('strategy', DRAWN_STRATEGIES, args.strategy) }),
  ...(args['sim-time'] === undefined ? {} : { chaosMicros: parseDuration('--sim-time', args['sim-time']) }),
  ...(args.bug === undefined ? {} : { bug: args.bug }),
});

export const hangTimeoutMsOf = ({ 'hang-timeout': given }: CaseArguments): number =>
  given === undefined ? HANG_TIMEOUT_MS : parseDuration('--hang-timeout', given) / 1_000;

/** The given flags that only a seed needs, besides `--scenario`. A case file contains what they have decided. */
export const drawWordsOf = (args: CaseArguments): readonly string[] => [
  ...flagWords('profile', args.profile),
  ...(args.fault ?? []).flatMap((id) => flagWords('fault', id)),
  ...flagWords('strategy', args.strategy),
  ...flagWords('sim-time', args['sim-time']),
  ...flagWords('bug', args.bug),
];

/** All given flags besides `--scenario`, for a command that does the same again. */
export const caseWordsOf = (args: CaseArguments): readonly string[] => [
  ...drawWordsOf(args),
  ...flagWords('past', args.past?.join()),
  ...flagWords('hang-timeout', args['hang-timeout']),
];
