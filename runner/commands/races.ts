/** `races`: finds races and partial writes in a service, by comparing concurrent and interrupted requests with serial ones. */
import { join } from 'node:path';
import type { InferredOptionTypes } from 'yargs';
import { jsonDocument } from '../../reports/json-document.js';
import { failsSearch, type RacesReport } from '../../reports/races/races-report.js';
import { findingText, summaryText } from '../../reports/races/races-text.js';
import { withOptionalPackages } from '../../src/core/optional-package.js';
import { EXIT } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { messageOf } from '../../src/core/values.js';
import { isRacesScenario } from '../../src/races/scenario.js';
import { writeConfirmation } from '../campaigns/races/confirmation/confirmation.js';
import type { Found } from '../campaigns/races/findings.js';
import { showProgress } from '../campaigns/races/progress.js';
import { EXIT_OF_VERDICT } from '../campaigns/races/report-of.js';
import { Reporting, writeReport } from '../campaigns/races/reporting.js';
import { Runs, Stopped } from '../campaigns/races/running/runs.js';
import { Threads } from '../campaigns/races/running/threads.js';
import { Explorer, type ExplorerOptions } from '../campaigns/races/search/explorer.js';
import { type Identity, identityOf } from '../campaigns/races/sharing/identity.js';
import type { QueuedSearch } from '../campaigns/races/sharing/queued-search.js';
import { removeShard } from '../campaigns/races/sharing/shard-file.js';
import { Shard, type ShardNumber } from '../campaigns/races/sharing/shard.js';
import { checkQueueName, redisAddress } from '../campaigns/queue/redis-address.js';
import { isModulePath } from '../cases/bundle.js';
import { openProject, type Project } from '../cases/project.js';
import { printError, printJson, printText } from '../output/print.js';
import type { Command, Help } from './command.js';
import { parseDuration } from './duration.js';
import { COLOUR_FLAG, JSON_FLAG, once, shardOf, wantsColour, wholeNumber, WORKERS_FLAG, workersOf } from './flags.js';
import { withInterruptWatch } from './interrupt-watch.js';
import { interruptible } from './interrupt.js';

const OUT_DEFAULT = '.kelpie-dst/races';
const QUEUE_NAME_DEFAULT = 'races';
const TRIPLES_DEFAULT = 20;
const NOTHING_ACCEPTED = '--accept-all has accepted nothing';
const NUMBER_MAX = 2 ** 40;

const RACES_FLAGS = {
  only: { type: 'string', array: true, requiresArg: true, describe: 'Race only this request, and those with GET; may be repeated' },
  seed: {
    type: 'string',
    describe: 'Decides what the service generates, and which trials have three requests; 0 by default',
    coerce: once('seed'),
  },
  triples: { type: 'string', describe: `How many trials have three requests; ${TRIPLES_DEFAULT} by default`, coerce: once('triples') },
  budget: { type: 'string', describe: 'Wall time, such as 5m, after which no more runs begin', coerce: once('budget') },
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
  out: { type: 'string', describe: `Directory for the cases, report.json and junit.xml; ${OUT_DEFAULT} by default`, coerce: once('out') },
  json: JSON_FLAG,
  color: COLOUR_FLAG,
} as const;

type RacesArguments = InferredOptionTypes<typeof RACES_FLAGS> & { readonly file: string };

const RACES_HELP: Help<keyof typeof RACES_FLAGS> = {
  needs: "a module that describes your service; 'kelpie-dst init --races' writes one",
  groups: {
    'What to try': ['only', 'seed', 'triples', 'cold'],
    Time: ['budget', 'fail-fast', 'workers'],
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

export const racesCommand: Command<RacesArguments> = {
  flags: RACES_FLAGS,
  help: RACES_HELP,
  builder: (yargs) =>
    yargs
      .positional('file', {
        type: 'string',
        demandOption: true,
        describe: "A module that exports a description; 'init --races' writes one",
      })
      .options(RACES_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => races(args, signal));
  },
};

type Settings = Omit<ExplorerOptions, 'onFinding' | 'share'>;

interface Search {
  readonly settings: Settings;
  readonly project: Project;
  readonly reporting: Reporting;
  readonly spent: ExplorerOptions['spent'];
  readonly shard: Shard | undefined;
  readonly queued: QueuedSearch | undefined;
}

function settingsOf(args: RacesArguments): Settings {
  return {
    seed: args.seed === undefined ? 0 : wholeNumber('seed', args.seed, 0, NUMBER_MAX),
    triples: args.triples === undefined ? TRIPLES_DEFAULT : wholeNumber('triples', args.triples, 0, NUMBER_MAX),
    only: args.only ?? [],
    workers: workersOf(args.workers),
    isCold: args.cold,
  };
}

function checkSharing({ shard, queue, 'queue-name': name }: RacesArguments): void {
  if (queue !== undefined && shard !== undefined)
    throw new UsageError('--queue and --shard both divide the trials; leave one of the two out');
  if (queue === undefined && name !== undefined) throw new UsageError('--queue-name names a shared search; name its Redis with --queue');
  if (name !== undefined) checkQueueName(name);
}

function failOnOf({ 'fail-on': level = 'error' }: RacesArguments): RacesReport['failOn'] {
  if (level !== 'error' && level !== 'warning') throw new UsageError(`--fail-on must be 'error' or 'warning', not '${level}'`);
  return level === 'warning' ? level : undefined;
}

function checkAccepting(args: RacesArguments): void {
  const partial = (['shard', 'queue', 'fail-fast'] as const).find((flag) => args[flag] !== undefined && args[flag] !== false);
  if (args['accept-all'] && partial !== undefined)
    throw new UsageError(`--accept-all needs all findings of one search on one machine; leave out --${partial}`);
}

const defaultOut = (shard: ShardNumber | undefined): string => (shard === undefined ? OUT_DEFAULT : `${OUT_DEFAULT}/shard-${shard.index}`);

async function joinQueue(queue: string, args: RacesArguments, identity: Identity, signal: AbortSignal): Promise<QueuedSearch> {
  const place = { address: redisAddress(queue), name: args['queue-name'] ?? QUEUE_NAME_DEFAULT, signal };
  // It takes long to load, so other searches do without it.
  const loaded = await withOptionalPackages('--queue', () => import('../campaigns/races/sharing/queued-search.js'));
  return loaded.QueuedSearch.join(place, identity, workersOf(args.workers));
}

async function races(args: RacesArguments, signal: AbortSignal): Promise<number> {
  const begunMs = performance.now();
  const settings = settingsOf(args);
  const budgetMs = args.budget === undefined ? Number.POSITIVE_INFINITY : parseDuration('--budget', args.budget) / 1_000;
  const spent = args.budget === undefined ? undefined : (): number => (performance.now() - begunMs) / budgetMs;
  const number = args.shard === undefined ? undefined : shardOf(args.shard);
  const failOn = failOnOf(args);
  checkSharing(args);
  checkAccepting(args);

  const out = args.out ?? defaultOut(number);
  // If this command fails, `report` must not take an earlier result for its own.
  await removeShard(out);
  const file = isModulePath(args.file) ? args.file : `./${args.file}`;
  const project = await openProject([file]);
  if (!project.scenarios.some(isRacesScenario))
    throw new UsageError(`'${file}' describes no races; export default defineRaces({ app, hosts, requests })`);
  const reporting = await Reporting.open({ file, seed: settings.seed, project, out, isPartial: args.only !== undefined, failOn, begunMs });

  const shard = number && new Shard(number, await identityOf(file, settings), reporting);
  const queued = args.queue === undefined ? undefined : await joinQueue(args.queue, args, await identityOf(file, settings), signal);
  try {
    const report = await search(args, { settings, project, reporting, spent, shard, queued }, signal);
    if (args.json) printJson(jsonDocument(report));
    else printText(summaryText(report));
    await reporting.writes.attempt(writeReport(out, report));
    reporting.writes.throwFirst();
    queued?.lost.throwIfAborted();
    return signal.aborted ? EXIT.interrupted : EXIT_OF_VERDICT[report.verdict];
  } finally {
    await queued?.leave();
  }
}

const printLine = (line: string): void => printText(`${line}\n`);

async function confirmAll(
  findings: readonly Found[],
  { project, reporting }: Search,
  print: typeof printLine,
  signal: AbortSignal,
): Promise<void> {
  const threads = new Threads({ ...project.workers, workers: 1, signal });
  try {
    for (const found of findings) {
      const { saved } = reporting.savedOf(found).finding;
      if (saved !== undefined) print(await writeConfirmation(found, saved, (order) => threads.execute(order, () => undefined)));
    }
  } finally {
    await threads.end();
  }
}

async function search(args: RacesArguments, parts: Search, signal: AbortSignal): Promise<RacesReport> {
  const { settings, project, reporting, spent, shard, queued } = parts;
  const colour = wantsColour(args.color, process.stdout, process.env);
  const ending = new AbortController();
  const threads = new Threads({ ...project.workers, workers: settings.workers, signal: AbortSignal.any([signal, ending.signal]) });
  const isOver = (): boolean => (spent?.() ?? 0) >= 1;
  const runs = new Runs({ seed: settings.seed, isOver, execute: (order, onBegin) => threads.execute(order, onBegin) });

  const reportNow = async (stoppedBecause: string | undefined): Promise<RacesReport> => {
    const searched = reporting.searched(explorer, runs, stoppedBecause);
    return reporting.report((await shard?.store(searched)) ?? searched, explorer.ordered());
  };
  // A job that is killed still leaves what it has found, and never an earlier pass.
  const writeInterim = async (): Promise<void> => writeReport(reporting.out, await reportNow('the search had not ended'));
  const explorer: Explorer = new Explorer(runs, {
    ...settings,
    spent,
    share: shard ?? queued,
    async onFinding(found) {
      const finding = await reporting.save(found);
      await reporting.writes.attempt(writeInterim());
      if (finding === undefined || finding.accepted !== undefined) return;
      progress.clear();
      if (!args.json) printText(findingText(finding, colour));
      if (args['fail-fast'] && failsSearch(finding, failOnOf(args))) throw new Stopped('of --fail-fast');
    },
  });
  const progress = showProgress(explorer, runs, process.stderr, args.json);

  let stoppedBecause: string | undefined;
  try {
    await reporting.writes.attemptFirst(writeInterim());
    const whileBusy = `interrupted while comparing states; ${join(reporting.out, 'report.json')} has the findings so far`;
    await withInterruptWatch(args['accept-all'] ? `${whileBusy}, and ${NOTHING_ACCEPTED}` : whileBusy, () => explorer.explore());
  } catch (error) {
    if (signal.aborted) stoppedBecause = 'the command was interrupted';
    else if (error instanceof Stopped) stoppedBecause = messageOf(error);
    else if (queued?.lost.aborted === true) stoppedBecause = 'the queue could not be used';
    else throw error;
  } finally {
    progress.end();
    ending.abort();
    await threads.end();
  }
  if (args.confirm && !signal.aborted)
    await reporting.writes.attempt(confirmAll(explorer.ordered(), parts, args.json ? printError : printLine, signal));
  if (args['accept-all'] && signal.aborted) printError(`${NOTHING_ACCEPTED}, because the command was interrupted`);
  else if (args['accept-all']) await reporting.acceptAll(explorer.findings.all);
  return reportNow(stoppedBecause);
}
