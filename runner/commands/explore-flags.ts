/** The flags of `explore`, in both of its modes. */
import type { InferredOptionTypes } from 'yargs';
import { STEP_ACTIONS } from '../../faults/step-actions.js';
import { UsageError } from '../../src/core/usage-error.js';
import { COLOUR_FLAG, JSON_FLAG, WORKERS_FLAG, once, wholeNumber } from './flags.js';

const NUMBERS = {
  depth: { normal: 12, min: 0, max: 10_000 },
  faults: { normal: 1, min: 0, max: 10 },
  runs: { normal: 20_000, min: 1, max: 10_000_000 },
  occurrences: { normal: 4, min: 1, max: 1_000_000 },
  pairs: { normal: 1_000, min: 0, max: 10_000_000 },
} as const;

export const EXPLORE_FLAGS = {
  scenario: {
    type: 'string',
    describe: "A file, or a scenario with a small case; by default, the project's only simulation",
    coerce: once('scenario'),
  },
  depth: {
    type: 'string',
    describe: `Schedule decisions of each run that are varied; ${NUMBERS.depth.normal} by default`,
    coerce: once('depth'),
  },
  faults: {
    type: 'string',
    describe: `FoundationDB commits per run that may conflict, have an unknown result or crash; ${NUMBERS.faults.normal} by default`,
    coerce: once('faults'),
  },
  'crash-points': {
    type: 'boolean',
    default: false,
    describe: 'Instead of schedules, try every fault before every step of the servers, and then pairs of faults',
  },
  action: {
    type: 'string',
    array: true,
    requiresArg: true,
    describe: `With --crash-points: one of ${STEP_ACTIONS.join(', ')}; may be repeated; all by default`,
  },
  occurrences: {
    type: 'string',
    describe: `With --crash-points: how many occurrences of a repeating step are tried; ${NUMBERS.occurrences.normal} by default`,
    coerce: once('occurrences'),
  },
  pairs: {
    type: 'string',
    describe: `With --crash-points: pairs of faults at most; ${NUMBERS.pairs.normal} by default`,
    coerce: once('pairs'),
  },
  seed: { type: 'string', describe: 'With --crash-points: the seed of the run that gets the faults; 0 by default', coerce: once('seed') },
  bug: { type: 'string', describe: "Put this known bug into the program ('list bugs')", coerce: once('bug') },
  runs: { type: 'string', describe: `Runs at most; ${NUMBERS.runs.normal} by default`, coerce: once('runs') },
  workers: WORKERS_FLAG,
  out: { type: 'string', describe: 'File for a failing case; in this directory by default', coerce: once('out') },
  json: JSON_FLAG,
  color: COLOUR_FLAG,
} as const;

export type ExploreArguments = InferredOptionTypes<typeof EXPLORE_FLAGS>;

/** Throws UsageError for a value that is out of range. */
export function numberOf(args: ExploreArguments, flag: keyof typeof NUMBERS): number {
  const { normal, min, max } = NUMBERS[flag];
  return args[flag] === undefined ? normal : wholeNumber(flag, args[flag], min, max);
}

/** Throws UsageError for a flag of the other mode. */
export function checkMode(args: ExploreArguments): void {
  const others = args['crash-points'] ? (['depth', 'faults'] as const) : (['action', 'occurrences', 'pairs', 'seed'] as const);
  const flag = others.find((one) => args[one] !== undefined);
  if (flag === undefined) return;
  throw new UsageError(
    args['crash-points']
      ? `--${flag} bounds a search of schedules, and has no effect with --crash-points; leave it out, or use --occurrences and --pairs`
      : `--${flag} has no effect on a search of schedules; add --crash-points, or leave it out`,
  );
}
