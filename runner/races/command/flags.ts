/** The flags of `races`, and its help. */
import type { InferredOptionTypes } from 'yargs';
import type { Help } from '../../commands/command.js';
import { COLOUR_FLAG, JSON_FLAG, once, WORKERS_FLAG } from '../../commands/flags.js';

export const OUT_DEFAULT = '.kelpie-dst/races';
export const QUEUE_NAME_DEFAULT = 'races';
export const TRIPLES_DEFAULT = 20;

export const RACES_FLAGS = {
  only: { type: 'string', array: true, requiresArg: true, describe: 'Race only this request, and those with GET; may be repeated' },
  seed: {
    type: 'string',
    describe: 'Decides what the service generates, and which trials have three requests; 0 by default',
    coerce: once('seed'),
  },
  triples: { type: 'string', describe: `How many trials have three requests; ${TRIPLES_DEFAULT} by default`, coerce: once('triples') },
  budget: { type: 'string', describe: 'Wall time, such as 5m, after which no more runs begin', coerce: once('budget') },
  resume: { type: 'boolean', default: false, describe: 'Go on where the same search with --budget has stopped' },
  'fail-fast': { type: 'boolean', default: false, describe: 'Stop at the first error that is not accepted' },
  'fail-on': {
    type: 'string',
    describe: "The lowest level of finding that fails the command, 'error' or 'warning'; 'error' by default",
    coerce: once('fail-on'),
  },
  'accept-all': {
    type: 'boolean',
    default: false,
    describe: 'Add every finding to the file of accepted findings, so that later searches fail only on new ones',
  },
  confirm: {
    type: 'boolean',
    default: false,
    describe: 'For each race between requests, write a script that repeats it on your real server and database',
  },
  cold: { type: 'boolean', default: false, describe: 'Start the app again for every trial, instead of restoring its data' },
  shard: {
    type: 'string',
    describe: "Only a part of the trials, such as 2/4 for the second of four machines; 'report' merges them",
    coerce: once('shard'),
  },
  queue: {
    type: 'string',
    describe: 'Share the search with other machines that call the same command, through this Redis: redis://host:port[/database]',
    coerce: once('queue'),
  },
  'queue-name': {
    type: 'string',
    describe: `Name of the shared search, the same on all its machines; '${QUEUE_NAME_DEFAULT}' by default`,
    coerce: once('queue-name'),
  },
  workers: WORKERS_FLAG,
  out: {
    type: 'string',
    describe: `Directory for the cases, their pages, report.json and junit.xml; ${OUT_DEFAULT} by default`,
    coerce: once('out'),
  },
  json: JSON_FLAG,
  color: COLOUR_FLAG,
} as const;

export type RacesArguments = InferredOptionTypes<typeof RACES_FLAGS> & { readonly file: string };

export const RACES_HELP: Help<keyof typeof RACES_FLAGS> = {
  needs: "a module that describes your service; 'kelpie-dst init --races' writes one",
  groups: {
    'What to try': ['only', 'seed', 'triples', 'cold'],
    Time: ['budget', 'resume', 'fail-fast', 'workers'],
    Findings: ['accept-all', 'confirm', 'fail-on'],
    'Several machines': ['shard', 'queue', 'queue-name'],
    Output: ['out', 'json', 'color'],
  },
  common: ['only', 'budget', 'accept-all', 'confirm', 'out', 'json'],
  examples: [
    ['races ./shop.races.js', 'conflicting requests, and crash points'],
    ['races ./shop.races.js --only withdraw', 'one request, after a fix'],
    ['races ./shop.races.js --accept-all', "accept today's findings"],
    ['races ./shop.races.js --shard 2/4 --out races-2', 'on the second of four machines'],
  ],
};
