/** The flags of `shrink`, and its help. */
import type { InferredOptionTypes } from 'yargs';
import { SEED_CASE_FLAGS, SEED_FLAG_NAMES } from '../seed-case.js';
import type { Help } from '../command.js';
import { FAILURE_REPORT_FLAGS, once, WORKERS_FLAG } from '../flags.js';
import { HASH_FLAG } from '../../runs/logged-run.js';
import { tlcFlags } from '../tlc-flags.js';

export const RUNS_DEFAULT = 1_500;

export const SHRINK_FLAGS = {
  ...SEED_CASE_FLAGS,
  hash: { ...HASH_FLAG, describe: 'The logged trace hash and Node, as in 3166d10c@24.12.0; says whether this is that run' },
  runs: { type: 'string', describe: `Cases to try at most; ${RUNS_DEFAULT} by default`, coerce: once('runs') },
  budget: {
    type: 'string',
    describe: 'Wall time for the whole command, such as 2m; it takes the smallest case so far',
    coerce: once('budget'),
  },
  workers: WORKERS_FLAG,
  ...tlcFlags('Shrink a seed whose steps only TLC rejects; needs Java'),
  out: {
    type: 'string',
    describe: 'File for the small case; by default beside the input, or in this directory',
    coerce: once('out'),
  },
  ...FAILURE_REPORT_FLAGS,
} as const;

export type ShrinkArguments = InferredOptionTypes<typeof SHRINK_FLAGS> & { readonly what: string };

export const SHRINK_HELP: Help<keyof typeof SHRINK_FLAGS> = {
  needs: "a case file of 'storm --out', or a seed that fails",
  groups: {
    'With a seed': [...SEED_FLAG_NAMES, 'hash'],
    Checks: ['tlc', 'tlc-jar', 'past', 'hang-timeout'],
    Time: ['budget', 'runs', 'workers'],
    Output: ['out', 'html', 'when', 'verbose', 'json', 'color'],
  },
  common: ['scenario', 'bug', 'budget', 'out', 'html', 'json'],
  examples: [
    ['shrink found/failures/01-total.json', 'writes 01-total.min.json beside it'],
    ['shrink 9 --scenario single-activation-race --bug racy-claim', 'a seed with a known bug'],
  ],
};
