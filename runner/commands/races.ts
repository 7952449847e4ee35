/** `races`: finds races and partial writes in a service, by comparing concurrent and interrupted requests with serial ones. */
import type { InferredOptionTypes } from 'yargs';
import { jsonDocument } from '../../reports/json-document.js';
import { findingText, summaryText } from '../../reports/races-text.js';
import { EXIT } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { messageOf } from '../../src/core/values.js';
import { isRacesScenario } from '../../src/races/scenario.js';
import { showProgress } from '../campaigns/races/progress.js';
import { Reporting } from '../campaigns/races/reporting.js';
import { Runs, Stopped } from '../campaigns/races/running/runs.js';
import { Threads } from '../campaigns/races/running/threads.js';
import { Explorer } from '../campaigns/races/search/explorer.js';
import { isModulePath } from '../cases/bundle.js';
import { openProject } from '../cases/project.js';
import { printJson, printText } from '../output/print.js';
import type { Command } from './command.js';
import { parseDuration } from './duration.js';
import { COLOUR_FLAG, JSON_FLAG, once, wantsColour, wholeNumber, WORKERS_FLAG, workersOf } from './flags.js';
import { interruptible } from './interrupt.js';

const OUT_DEFAULT = '.kelpie-dst/races';
const TRIPLES_DEFAULT = 20;
const NUMBER_MAX = 2 ** 40;

const RACES_FLAGS = {
  only: { type: 'string', array: true, requiresArg: true, describe: 'Race only this request, and those with GET; may be repeated' },
  seed: { type: 'string', describe: 'Decides what the service generates, and the triples; 0 by default', coerce: once('seed') },
  triples: { type: 'string', describe: `How many trials have three requests; ${TRIPLES_DEFAULT} by default`, coerce: once('triples') },
  budget: { type: 'string', describe: 'Wall time, such as 5m, after which no more runs begin', coerce: once('budget') },
  'fail-fast': { type: 'boolean', default: false, describe: 'Stop at the first error that is not accepted' },
  cold: { type: 'boolean', default: false, describe: 'Start the app again for every trial, instead of restoring its data' },
  workers: WORKERS_FLAG,
  out: { type: 'string', describe: `Directory for the cases, report.json and junit.xml; ${OUT_DEFAULT} by default`, coerce: once('out') },
  json: JSON_FLAG,
  color: COLOUR_FLAG,
} as const;

type RacesArguments = InferredOptionTypes<typeof RACES_FLAGS> & { readonly file: string };

export const racesCommand: Command<RacesArguments> = {
  flags: RACES_FLAGS,
  builder: (yargs) =>
    yargs
      .positional('file', {
        type: 'string',
        demandOption: true,
        describe: "A module that exports a description; 'init --races' writes one",
      })
      .options(RACES_FLAGS)
      .example('$0 races ./shop.races.js', 'conflicting requests, and crash points')
      .example('$0 races ./shop.races.js --only withdraw', 'one request, after a fix'),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => races(args, signal));
  },
};

async function races(args: RacesArguments, signal: AbortSignal): Promise<number> {
  const begunMs = performance.now();
  const seed = args.seed === undefined ? 0 : wholeNumber('seed', args.seed, 0, NUMBER_MAX);
  const triples = args.triples === undefined ? TRIPLES_DEFAULT : wholeNumber('triples', args.triples, 0, NUMBER_MAX);
  const budgetMs = args.budget === undefined ? Number.POSITIVE_INFINITY : parseDuration('--budget', args.budget) / 1_000;
  const workers = workersOf(args.workers);
  const file = isModulePath(args.file) ? args.file : `./${args.file}`;
  const project = await openProject([file]);
  if (!project.scenarios.some(isRacesScenario))
    throw new UsageError(`'${file}' describes no races; export default defineRaces({ app, hosts, requests })`);
  const reporting = await Reporting.open({
    file,
    seed,
    project,
    out: args.out ?? OUT_DEFAULT,
    isPartial: args.only !== undefined,
    begunMs,
  });
  const colour = wantsColour(args.color, process.stdout, process.env);

  const ending = new AbortController();
  const threads = new Threads({ ...project.workers, workers, signal: AbortSignal.any([signal, ending.signal]) });
  const isOver = (): boolean => performance.now() - begunMs >= budgetMs;
  const runs = new Runs({ seed, isOver, execute: (order, onBegin) => threads.execute(order, onBegin) });
  const explorer: Explorer = new Explorer(runs, {
    seed,
    only: args.only ?? [],
    triples,
    workers,
    isCold: args.cold,
    async onFinding(found) {
      const finding = await reporting.save(found);
      // A job that is killed still leaves what it has found.
      await reporting.write(reporting.report(explorer, runs, 'the search had not ended'));
      if (finding.accepted !== undefined) return;
      progress.clear();
      if (!args.json) printText(findingText(finding, colour));
      if (args['fail-fast'] && finding.level === 'error') throw new Stopped('of --fail-fast');
    },
  });
  const progress = showProgress(explorer, runs, process.stderr, args.json);

  let stoppedBecause: string | undefined;
  try {
    await explorer.explore();
  } catch (error) {
    if (!signal.aborted && !(error instanceof Stopped)) throw error;
    stoppedBecause = signal.aborted ? 'the command was interrupted' : messageOf(error);
  } finally {
    progress.end();
    ending.abort();
    await threads.end();
  }

  const report = reporting.report(explorer, runs, stoppedBecause);
  if (args.json) printJson(jsonDocument(report));
  else printText(summaryText(report));
  await reporting.write(report);
  return signal.aborted ? EXIT.interrupted : { violation: EXIT.bug, pass: EXIT.clean, unknown: EXIT.undecided }[report.verdict];
}
