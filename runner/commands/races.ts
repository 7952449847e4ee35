/** `races`: finds races and partial writes in a service, by comparing concurrent and interrupted requests with serial ones. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { InferredOptionTypes } from 'yargs';
import { masked, maskedData } from '../../reports/credentials.js';
import { jsonDocument } from '../../reports/json-document.js';
import type { RaceFinding, RacesReport } from '../../reports/races-report.js';
import { findingText, racesJunit, summaryText } from '../../reports/races-text.js';
import { EXIT } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { isRacesScenario } from '../../src/races/scenario.js';
import { acceptedPathOf, readAccepted } from '../campaigns/races/accepted.js';
import { Explorer } from '../campaigns/races/explorer.js';
import type { Found } from '../campaigns/races/findings.js';
import { Runs } from '../campaigns/races/runs.js';
import { study } from '../campaigns/races/study.js';
import { type ProgressView, progressView } from '../campaigns/storm/progress-view.js';
import { isModulePath } from '../cases/bundle.js';
import { writeCaseFile } from '../cases/case-file.js';
import { moduleFor, replayCommandOf } from '../cases/case-module.js';
import { openProject, type Project } from '../cases/project.js';
import { unwritten, writeResult } from '../files/write-whole.js';
import { printJson, printText } from '../output/print.js';
import { expectedOf, verdictOf } from '../runs/case-verdict.js';
import type { Command } from './command.js';
import { parseDuration } from './duration.js';
import { COLOUR_FLAG, JSON_FLAG, once, WORKERS_FLAG, wantsColour, wholeNumber, workersOf } from './flags.js';
import { interruptible } from './interrupt.js';

const OUT_DEFAULT = '.kelpie-dst/races';
const TRIPLES_DEFAULT = 20;
const NUMBER_MAX = 2 ** 40;

const RACES_FLAGS = {
  only: { type: 'string', array: true, requiresArg: true, describe: 'Race only this request, and those with GET; may be repeated' },
  seed: { type: 'string', describe: 'Decides what the service generates, and the triples; 0 by default', coerce: once('seed') },
  triples: { type: 'string', describe: `How many trials have three requests; ${TRIPLES_DEFAULT} by default`, coerce: once('triples') },
  budget: { type: 'string', describe: 'Wall time, such as 5m, after which no more trials begin', coerce: once('budget') },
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

async function save({ finding, recorded }: Found, path: string, project: Project): Promise<Pick<RaceFinding, 'saved' | 'reproduce'>> {
  const { run, log } = recorded;
  const reproduce = replayCommandOf(path, project.moduleOf(run.scenario));
  const files = run.files === undefined ? {} : { files: run.files };
  await writeCaseFile(path, {
    case: run.case,
    expected: expectedOf(verdictOf(run)),
    reproduce,
    ...moduleFor(path, project, run.scenario),
    log,
    ...files,
  });
  if (run.verdict !== 'pass') return { saved: path, reproduce };
  throw new UsageError(
    `the finding ${finding.id} does not repeat, so the service takes something from outside the simulation, or keeps state between runs; 'kelpie-dst run --check-determinism' on a simulation of it shows where`,
  );
}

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
  const acceptedFile = acceptedPathOf(file);
  const accepted = await readAccepted(acceptedFile);
  const out = args.out ?? OUT_DEFAULT;
  await mkdir(out, { recursive: true }).catch((error: unknown) => {
    throw unwritten(out, 'directory', error);
  });
  const stem = file.replace(/^.*[\\/]|(?:\.races)?\.\w+$/g, '');
  const additions = new Map<Found, Partial<RaceFinding>>();
  const findingOf = (found: Found): RaceFinding => ({ ...found.finding, ...additions.get(found) });
  const colour = wantsColour(args.color, process.stdout, process.env);
  let view: ProgressView | undefined;
  const endView = (): void => {
    view?.end();
    view = undefined;
  };
  const runs = new Runs({ ...project.workers, workers, signal });
  let explorer: Explorer | undefined;
  try {
    explorer = new Explorer(runs, await study(runs, seed, args.only ?? []), {
      seed,
      triples,
      concurrency: 2 * workers,
      isOver: () => performance.now() - begunMs >= budgetMs,
      onProgress(done, total) {
        view ??= progressView(total, done, process.stderr, args.json, 'trials');
        view.update(done, additions.size, total);
      },
      async onFinding(found) {
        const id = masked(found.finding.id);
        const reason = accepted.get(found.finding.id) ?? accepted.get(id);
        const path = join(out, `${stem}-${id.replace(/[^\w.-]+/g, '-').slice(0, 120)}.json`);
        const isTaken = [...additions.values()].some(({ saved }) => saved?.toLowerCase() === path.toLowerCase());
        const saved = await save(found, isTaken ? path.replace(/\.json$/, `-${additions.size}.json`) : path, project);
        additions.set(found, { ...saved, ...(reason === undefined ? {} : { accepted: reason }) });
        if (args.json || reason !== undefined) return;
        endView();
        printText(findingText(findingOf(found), colour));
      },
    });
    await explorer.explore();
  } catch (error) {
    if (!signal.aborted || explorer === undefined) throw error;
  } finally {
    endView();
    await runs.end();
  }
  const { isComplete, notes, notTried, ...explored } = explorer.report();
  const findings = [...additions.keys()].map(findingOf);
  const hasErrors = findings.some((one) => one.level === 'error' && one.accepted === undefined);
  const isWhole = isComplete && !signal.aborted;
  const gone = [...accepted.keys()].filter((id) => !findings.some((one) => one.id === id || masked(one.id) === id));
  // A part of the search says nothing about the rest.
  const unmatched =
    isWhole && args.only === undefined
      ? [...runs.ignored.notes(), ...gone.map((id) => `${acceptedFile} accepts ${id}, which was not found`)]
      : [];
  const report: RacesReport = {
    file,
    seed,
    verdict: hasErrors ? 'violation' : isWhole && explored.tried.pairs > 0 ? 'pass' : 'unknown',
    findings,
    ...explored,
    notTried: [
      ...notTried,
      ...(signal.aborted ? ['the remaining trials, because the command was interrupted'] : []),
      ...(isWhole && explored.tried.pairs === 0 ? ['anything at all, because no request writes; add one that does'] : []),
    ],
    notes: [...notes, ...unmatched],
    unmatched,
    acceptedFile,
    wallMs: Math.round(performance.now() - begunMs),
  };
  if (args.json) printJson(jsonDocument(report));
  else printText(summaryText(report));
  await writeResult(join(out, 'report.json'), 'report', jsonDocument(report));
  await writeResult(join(out, 'junit.xml'), 'report', racesJunit(maskedData(report)));
  return signal.aborted ? EXIT.interrupted : { violation: EXIT.bug, pass: EXIT.clean, unknown: EXIT.undecided }[report.verdict];
}
