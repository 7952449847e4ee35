/** Writes the page of a run: the one that `--html` names, those of a storm, and that of a failing test. */
import { readFile } from 'node:fs/promises';
import { relative } from 'node:path';
import { explain } from '../../reports/explain.js';
import type { Explanation } from '../../reports/explanation.js';
import type { Failure } from '../../reports/page/failure-facts.js';
import { failurePage, type PageAssets } from '../../reports/page/failure-page.js';
import type { PageCommands } from '../../reports/page/page-commands.js';
import { flagWords } from '../../reports/shell-command.js';
import type { Scenario } from '../../src/core/scenario.js';
import { isOfSimulation } from '../../src/core/scenario-mode.js';
import { caseFileText } from '../cases/case-file.js';
import { moduleFor, moduleWordsOf, slashed } from '../cases/case-module.js';
import type { Project } from '../cases/project.js';
import { currentOrigin } from '../files/current-origin.js';
import { probeWritable, writeResult } from '../files/write-whole.js';
import { expectedOf, verdictOf } from '../runs/case-verdict.js';
import { type CaseOutcome, traceUntilHang } from '../runs/run-case.js';
import { HANG_TIMEOUT_MS } from '../runs/stall.js';
import { commandSetting, withRelativePaths } from './command-setting.js';

export interface ExplainedRun extends Pick<Failure, 'overview' | 'tlc' | 'caseKind' | 'fromSeed' | 'details' | 'index' | 'finding'> {
  readonly outcome: Pick<CaseOutcome, 'run' | 'trace'>;
  /** Made from the run when absent. */
  readonly explanation?: Explanation | undefined;
  /** The commands of the seed. A page without them has commands that read its own case. */
  readonly reproduce?: string;
  readonly shrink?: string;
}

/** Bundled by tools/build-page.js. */
const asset = (name: string): Promise<string> => readFile(new URL(`../../reports/page/assets/${name}`, import.meta.url), 'utf8');

export const pageAssets = async (script: 'page.js' | 'storm.js' = 'page.js'): Promise<PageAssets> => ({
  style: await asset('style.css'),
  script: await asset(script),
});

/** Checks before the run whether the page can be written after it. Throws UsageError if not. */
export const probePage = (path: string): Promise<void> => probeWritable(path, 'page');

export type PageProject = Pick<Project, 'catalogue' | 'moduleOf' | 'workers'>;

/** The flags with which `replay` and `shrink` find the simulation of a page. */
export const replayFlagsOf = (module: string | undefined): readonly string[] =>
  moduleWordsOf(module).map((word) => (word === module ? `./${slashed(relative(process.cwd(), word))}` : word));

/** For a command. The file is written completely or not at all. Throws UsageError. */
export async function writeFailurePage(path: string, explained: ExplainedRun, project: PageProject): Promise<void> {
  const { outcome, reproduce, shrink } = explained;
  const { run } = outcome;
  const { hangTimeoutMs = HANG_TIMEOUT_MS } = project.workers;
  const module = project.moduleOf(run.scenario);
  const trace = run.verdict === 'hang' && outcome.trace.length === 0 ? await traceUntilHang(run, project.workers) : outcome.trace;
  const commands = {
    ...(await commandSetting(module === undefined ? [] : [module], Object.keys(run.files ?? {}))),
    ...(reproduce !== undefined && { ofSeed: withRelativePaths(reproduce), debugsSeed: run.case.tlc === undefined }),
    ...(shrink !== undefined && { shrinksSeed: withRelativePaths(shrink) }),
    replayFlags: [
      ...replayFlagsOf(module),
      ...flagWords('hang-timeout', hangTimeoutMs === HANG_TIMEOUT_MS ? undefined : `${hangTimeoutMs}ms`),
    ],
  };
  const scenario = project.catalogue.scenarios.find(({ id }) => id === run.scenario);
  await writePage(path, explained, { trace, commands, module, scenario });
}

interface PageParts {
  /** That of the outcome, or the events before its hang. */
  readonly trace: CaseOutcome['trace'];
  readonly commands: Omit<PageCommands, 'path'>;
  /** The module from which `replay` can load the simulation. */
  readonly module: string | undefined;
  readonly scenario: Pick<Scenario, 'knobs' | 'summary'> | undefined;
}

/** The file is written completely or not at all. Throws UsageError. */
export async function writePage(path: string, explained: ExplainedRun, { trace, commands, module, scenario }: PageParts): Promise<void> {
  const { outcome, explanation, reproduce: _ofSeed, shrink: _shrinksSeed, ...shown } = explained;
  const { run } = outcome;
  const failure: Failure = {
    run,
    trace,
    ...shown,
    name: isOfSimulation(run.case) ? scenario?.summary : undefined,
    // A pass has no story.
    explanation: explanation ?? explain(run, run.verdict === 'pass' ? [] : outcome.trace),
    commands: { ...commands, path: slashed(relative(process.cwd(), path)) },
    origin: currentOrigin(),
    directory: process.cwd(),
    normalKnobs: Object.fromEntries(Object.entries(scenario?.knobs ?? {}).map(([name, { normal }]) => [name, normal])),
  };
  // Paths start at the working directory, so that they name no directory in which the page happens to lie.
  const modules = moduleFor('page.html', { moduleOf: () => module }, run.scenario);
  const { files, serverAnswers } = run;
  const saved = {
    case: run.case,
    expected: expectedOf(verdictOf(run)),
    reproduce: commands.ofSeed ?? commands.ofTest ?? '',
    ...modules,
    files,
    serverAnswers,
    finding: shown.finding,
  };
  await writeResult(path, 'page', failurePage(failure, caseFileText(saved), await pageAssets()));
}
