/** The flags of `replay`, and its help. */
import type { InferredOptionTypes } from 'yargs';
import { SEED_CASE_FLAGS, SEED_FLAG_NAMES } from '../seed-case.js';
import type { Help } from '../command.js';
import { DEBUG_FLAGS, LOGS_FLAG } from '../debug-flags.js';
import { FAILURE_REPORT_FLAGS, once } from '../flags.js';
import { tlcFlags } from '../tlc-flags.js';
import { RECHECK_MS_MAX } from '../../campaigns/recheck/recheck.js';
import { HASH_FLAG } from '../../runs/logged-run.js';

export const REPLAY_FLAGS = {
  ...SEED_CASE_FLAGS,
  hash: HASH_FLAG,
  ...FAILURE_REPORT_FLAGS,
  ...tlcFlags('Have TLC confirm the steps of the run against the TLA+ specs; needs Java'),
  'check-determinism': { type: 'boolean', default: false, describe: "Also run it in another process, as 'run' does with this flag" },
  'without-fault': {
    type: 'string',
    array: true,
    requiresArg: true,
    describe: "Switch off this fault of the case, by its label, such as 'crash/kill#1'; may be repeated",
  },
  budget: {
    type: 'string',
    describe: `Wall time for the search around a case that passes, such as 10m; by default it ends after ${RECHECK_MS_MAX / 60_000}m of CPU time`,
    coerce: once('budget'),
  },
  logs: LOGS_FLAG,
  ...DEBUG_FLAGS,
} as const;

export type ReplayArguments = InferredOptionTypes<typeof REPLAY_FLAGS> & { readonly what: string };

export const REPLAY_HELP: Help<keyof typeof REPLAY_FLAGS> = {
  needs: "a case file of 'storm --out', a page, or a seed",
  groups: {
    'With a seed': [...SEED_FLAG_NAMES, 'hash'],
    Checks: ['tlc', 'tlc-jar', 'check-determinism', 'past', 'hang-timeout', 'budget'],
    Debugging: ['without-fault', 'logs', 'when', 'debug', 'at', 'debug-port'],
    Output: ['html', 'verbose', 'json', 'color'],
  },
  common: ['scenario', 'tlc', 'logs', 'debug', 'html', 'json'],
  examples: [
    ['replay found/failures/01-total.json', 'whether it still fails'],
    ['replay 7 --scenario ./bank.sim.ts', 'whether seed 7 fails the same way twice'],
    ['replay case.json --debug --at 110', 'pause a debugger at event 110'],
  ],
};
