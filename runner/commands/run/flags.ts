/** The flags of `run`, and its help. */
import type { InferredOptionTypes } from 'yargs';
import { CASE_FLAGS } from '../case-flags.js';
import type { Help } from '../command.js';
import { DEBUG_FLAGS, LOGS_FLAG } from '../debug-flags.js';
import { COLOUR_FLAG, HTML_FLAG, JSON_FLAG, once, VERBOSE_FLAG, WHEN_FLAG } from '../flags.js';
import { tlcFlags } from '../tlc-flags.js';
import { HASH_FLAG } from '../../runs/logged-run.js';

export const RUN_FLAGS = {
  ...CASE_FLAGS,
  seed: { type: 'string', describe: 'Integer from 0, or a 40-digit git hash; random by default', coerce: once('seed') },
  hash: HASH_FLAG,
  ...tlcFlags('Have TLC confirm the steps of the run against the TLA+ specs; needs Java'),
  'check-determinism': {
    type: 'boolean',
    default: false,
    describe: 'Run it again in another process, after other seeds, in another time zone and locale, and compare event by event',
  },
  'fault-effects': {
    type: 'boolean',
    default: false,
    describe: 'Run it again without each fault that fired, and say which ones mattered',
  },
  trace: { type: 'string', describe: 'Write every event to this file, as JSON lines', coerce: once('trace') },
  html: HTML_FLAG,
  explain: {
    type: 'boolean',
    default: true,
    describe: 'Explain a failure with a smaller run; --no-explain saves that time, and shows the run of the seed',
  },
  when: WHEN_FLAG,
  logs: LOGS_FLAG,
  ...DEBUG_FLAGS,
  verbose: VERBOSE_FLAG,
  json: JSON_FLAG,
  color: COLOUR_FLAG,
} as const;

export type RunArguments = InferredOptionTypes<typeof RUN_FLAGS>;

export const RUN_HELP: Help<keyof typeof RUN_FLAGS> = {
  groups: {
    'What to run': ['scenario', 'seed', 'bug'],
    Faults: ['fault', 'profile', 'sim-time', 'strategy'],
    Checks: ['hash', 'tlc', 'tlc-jar', 'check-determinism', 'hang-timeout', 'past'],
    Debugging: ['logs', 'explain', 'fault-effects', 'when', 'debug', 'at', 'debug-port'],
    Output: ['html', 'trace', 'verbose', 'json', 'color'],
  },
  common: ['scenario', 'seed', 'bug', 'tlc', 'html', 'verbose', 'json'],
  examples: [
    ['run --seed 42', 'Kelpie under faults, with invariants and specs'],
    ['run --seed 42 --tlc', 'and have TLC confirm the run'],
    ['run --scenario ./bank.sim.ts --seed 7', 'one seed of your simulation'],
    ['run --seed 7 --fault crash/kill', 'with this fault only'],
    ['run --seed 7 --debug --at 110', 'pause a debugger at event 110'],
    ['run --scenario single-activation-race --seed 9 --bug racy-claim', 'a known bug: an actor gets two owners'],
  ],
};
