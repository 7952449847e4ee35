/** The report of a storm: made, printed, and saved with its failures. */
import { join } from 'node:path';
import { codeCoverageText } from '../../../reports/code-coverage.js';
import { github } from '../../../reports/github.js';
import { stormJson } from '../../../reports/storm-json.js';
import type { StormReport } from '../../../reports/storm-report.js';
import { stormTerminal } from '../../../reports/storm-terminal.js';
import { counted } from '../../../reports/text.js';
import { exact } from '../../../src/core/secrets/exact-text.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { Shrinkers } from '../../campaigns/shared-storm/sharing.js';
import { runAt, runCommandOf } from '../../campaigns/storm/plan.js';
import { saveFailures } from '../../campaigns/storm/save-failures.js';
import { writeReports } from '../../campaigns/storm/write-reports.js';
import { replayCommandOf } from '../../cases/case-module.js';
import { mappingsOf } from '../../cases/spec-names.js';
import { currentOrigin } from '../../files/current-origin.js';
import { printJson, printText } from '../../output/print.js';
import { printableStorm } from '../../output/printable-reporters.js';
import { ProgressLines } from '../../output/progress-lines.js';
import { ownStream } from '../../output/program-output.js';
import { stormSetting, writeStormPage } from '../../pages/storm-file.js';
import { pageText, wantsColour } from '../flags.js';
import type { Begun } from './begin.js';
import type { Examined } from './examine.js';
import { COVERAGE_DIRECTORY } from './flags.js';
import { commandsOf } from './seed-commands.js';
import type { StormCrossCheck } from '../../../reports/cross-check.js';

export function reportOf({ stopped, cutOff, faultEffects }: Examined, storm: Begun): StormReport {
  const { plan, project, acceptance, gathered, shared, store } = storm;
  const { tally } = gathered;
  const tallied = tally.report(plan, project.catalogue, {
    origin: store === undefined ? currentOrigin() : store.origin,
    acceptance,
    stopped,
    wallMs: performance.now() - storm.begunMs,
    runs: tally.runs - storm.runsBefore,
    commandOf: commandsOf(storm),
    ...(shared === undefined ? {} : { machines: gathered.machines() }),
    ...(faultEffects === undefined ? {} : { faultEffects }),
  });
  const running = cutOff
    .toSorted((a, b) => a - b)
    .map((position) => runAt(plan, position))
    .map(({ scenario, seed }) => ({ scenario, seed, reproduce: commandsOf(storm)(scenario, seed, false) }));
  const tlc = crossCheckOf(storm);
  return { ...tallied, ...(running.length > 0 && { running }), ...(tlc && { tlc }) };
}

/** Undefined without `--tlc`. */
function crossCheckOf({ plan, project, gathered, checker }: Begun): StormCrossCheck | undefined {
  if (checker === undefined) return undefined;
  const followed = gathered.tally.followed.figures();
  const runs = gathered.tally.followed
    .sample()
    .map((run) => ({ ...run, reproduce: runCommandOf(plan, [...checker.flags, ...project.flagsOf(run.scenario, run.seed)], run.seed) }));
  const judged = new Set([...(followed?.specs ?? []), ...runs.flatMap(({ specs }) => specs)].map(({ module }) => module));
  const all = new Set(plan.scenarios.flatMap((id) => mappingsOf(project.catalogue, id).map(({ module }) => module)));
  return {
    version: checker.version,
    ...(followed && { followed }),
    wallMs: 0,
    runs,
    unchecked: [...all].filter((name) => !judged.has(name)).sort(),
  };
}

/** Also writes the code coverage. Throws UsageError, after the report, for what could not be written. */
export async function printReport(report: StormReport, examined: Examined, { args }: Begun): Promise<void> {
  let { unwritten } = examined;
  const codeCoverage = await examined.coverage?.write(join(args.out ?? COVERAGE_DIRECTORY, 'lcov.info')).catch((error: unknown) => {
    if (!(error instanceof UsageError)) throw error;
    unwritten ??= error;
    return undefined;
  });
  if (args.json) {
    printJson(stormJson.report(codeCoverage === undefined ? report : { ...report, codeCoverage }));
  } else {
    const reporter = stormTerminal({ colour: wantsColour(args.color, process.stdout, process.env), verbose: args.verbose });
    printText(printableStorm(reporter).report(report));
    if (codeCoverage !== undefined) printText(codeCoverageText(codeCoverage));
    if (process.env['GITHUB_ACTIONS'] === 'true') ownStream(process.stdout).write(printableStorm(github).report(report));
  }
  if (unwritten !== undefined) throw unwritten;
}

/** With --out: writes the reports, and the smallest failure of each group. */
export async function saveReport(report: StormReport, storm: Begun): Promise<void> {
  const { args, plan, project, acceptance, gathered, shared, store, workers } = storm;
  const { catalogue } = project;
  const signal = AbortSignal.any([storm.signal, storm.budget.signal]);
  if (store === undefined) return;
  await writeReports(store.folder, report);
  const shrinkers = shared === undefined ? undefined : new Shrinkers(shared);
  const examples = gathered.tally.examples({ plan, catalogue, acceptance });
  const progress = new ProgressLines(args.json);
  const work = args.shrink ? 'shrinking the failures, which --no-shrink leaves out' : 'saving the failures';
  let runs = 0;
  const saved = await saveFailures(store.path('failures'), plan, examples, {
    ...project.workers,
    catalogue,
    moduleOf: project.moduleOf,
    commandOf: commandsOf(storm),
    onGroup: (index, groups) =>
      progress.doing(() => `${work}: group ${index + 1} of ${groups}${runs === 0 ? '' : `, ${counted(runs, 'run')} so far`}`),
    onRun: () => void runs++,
    signal,
    ...(args.shrink ? { shrinkWorkers: workers } : {}),
    ...(shrinkers === undefined ? {} : { claims: (example) => shrinkers.claims(example) }),
  }).finally(() => progress.end());
  const commands = saved.map((path, at) => replayCommandOf(path, project.moduleOf(examples[at]?.scenario ?? '')));
  const setting = await stormSetting(plan.scenarios, project, store.folder);
  await store.keepSetting(setting);
  const index = await writeStormPage(store.folder, report, { project, setting, sources: [store.folder] });
  if (!args.json) printText(`${savedText(store.folder, commands, [...(shrinkers?.others ?? [])], signal.aborted)}${pageText(index)}`);
}

function savedText(folder: string, saved: readonly string[], shrinkers: readonly string[], isInterrupted: boolean): string {
  const place = exact(`Reports are in ${folder}`);
  if (saved.length === 0) return `\n${place}\n`;
  return [
    '',
    `${place}. The smallest failure of each group; ${isInterrupted ? 'its replay' : 'the .txt beside it'} explains it:`,
    ...saved.map((command) => `  ${command}`),
    ...(shrinkers.length === 0
      ? []
      : [`Made smaller on ${shrinkers.join(', ')}, if --out names a directory there; or by kelpie-dst shrink FILE.`]),
    '',
  ].join('\n');
}

/** Says how to run what a storm left out. After its first failure, a storm with --fail-fast is done. */
export function printContinuation({ stopped, notRun }: StormReport, { args, store }: Begun): void {
  if (args.json || stopped === null || stopped === 'fail-fast' || notRun === 0) return;
  const how = store === undefined ? 'with --out DIR, a storm can be continued by --resume' : 'add --resume to the same command to run them';
  printText(`\n${counted(notRun, 'run')} not done: ${how}\n`);
}
