/** Writes the page that `--html` names. */
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { explain } from '../../reports/explain.js';
import type { Explanation } from '../../reports/explanation.js';
import type { Failure } from '../../reports/page/failure-facts.js';
import { failurePage, type PageAssets } from '../../reports/page/failure-page.js';
import type { Rerun } from '../../reports/page/page-facts.js';
import type { Run } from '../../src/core/run.js';
import type { Project } from '../cases/project.js';
import { probeWritable, writeResult } from '../files/write-whole.js';
import type { CaseOutcome } from '../runs/run-case.js';
import { type OwnSimulator, ownSimulator } from './own-simulator.js';
import { packageRoot } from '../spec-checking/model-checkers/package-root.js';
import { withoutLocalPaths } from '../../reports/shell-command.js';
import { currentOrigin } from '../files/current-origin.js';

export interface ExplainedRun extends Pick<Failure, 'overview' | 'tlc'> {
  readonly outcome: CaseOutcome;
  readonly reproduce: string;
  readonly shrink?: string;
  /** Made from the run when absent. */
  readonly explanation?: Explanation;
}

/** Bundled by tools/build-page.js. */
const asset = (name: string): Promise<string> => readFile(new URL(`../../reports/page/assets/${name}`, import.meta.url), 'utf8');

export async function pageAssets(): Promise<PageAssets> {
  const [style, script, simulator] = await Promise.all([asset('style.css'), asset('page.js'), asset('simulator.js')]);
  return { style, script, simulator };
}

/** Paths of this machine, which no page may contain. */
export const ownFolders = (): readonly string[] => [process.cwd(), packageRoot(), homedir()];

export class FailureFile {
  readonly path: string;

  private constructor(path: string) {
    this.path = path;
  }

  /** Checks before the run whether the file can be written after it. Throws UsageError if not. */
  static async probe(path: string): Promise<FailureFile> {
    await probeWritable(path, 'page');
    return new FailureFile(path);
  }

  write(explained: ExplainedRun, project: Pick<Project, 'catalogue' | 'moduleOf'>): Promise<void> {
    return writeFailurePage(this.path, explained, project);
  }
}

/** The file is written completely or not at all. */
export async function writeFailurePage(
  path: string,
  explained: ExplainedRun,
  project: Pick<Project, 'catalogue' | 'moduleOf'>,
): Promise<void> {
  await writeResult(path, 'page', await pageOf(explained, project));
}

async function pageOf(
  { outcome, reproduce, shrink, explanation, overview, tlc }: ExplainedRun,
  project: Pick<Project, 'catalogue' | 'moduleOf'>,
): Promise<string> {
  const { run, trace } = outcome;
  const ranges = project.catalogue.scenarios.find(({ id }) => id === run.scenario)?.knobs ?? {};
  const assets = await pageAssets();
  const simulator = await simulatorOf(run, project, assets);
  const rerun: Rerun = 'why' in simulator ? { possible: false, why: simulator.why } : { possible: true };
  const failure: Failure = {
    run,
    trace,
    ...(overview && { overview }),
    ...(tlc && { tlc }),
    explanation: explanation ?? explain(run, trace),
    reproduce: withoutLocalPaths(reproduce, process.cwd()),
    ...(shrink === undefined ? {} : { shrink: withoutLocalPaths(shrink, process.cwd()) }),
    origin: currentOrigin(),
    normalKnobs: Object.fromEntries(Object.entries(ranges).map(([name, { normal }]) => [name, normal])),
    rerun,
  };
  return failurePage(failure, { ...assets, simulator: 'why' in simulator ? '' : simulator.script }, ownFolders());
}

/** The script that simulates this run in the page, or why there is none. */
async function simulatorOf(
  run: Run,
  { catalogue, moduleOf }: Pick<Project, 'catalogue' | 'moduleOf'>,
  { simulator }: PageAssets,
): Promise<OwnSimulator> {
  if (run.traceHash === '') return { why: 'it never ended' };
  if (run.verdict === 'spec-divergence') return { why: 'only the command has the specs' };
  if (run.verdict === 'nondeterminism') return { why: 'it does something else each time' };
  const module = moduleOf(run.scenario);
  if (module !== undefined) return ownSimulator(module, run);
  const needsNode = catalogue.scenarios.some(({ id, environment }) => id === run.scenario && environment !== undefined);
  return needsNode ? { why: 'its programs need Node' } : { script: simulator };
}
