/**
 * Saves the smallest failure of each group in a folder: its case file, the case file of the shrunk case (`.min.json`), and the report of
 * that one as text and as a page.
 */
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { masked } from '../../../reports/credentials.js';
import { explain } from '../../../reports/explain.js';
import type { Explanation } from '../../../reports/explanation.js';
import type { Case, Seed } from '../../../src/core/run.js';
import { withoutSecrets } from '../../../src/core/secrets/known-secrets.js';
import { CasePool } from '../../runs/case-pool.js';
import { expectedOf, verdictOf } from '../../runs/case-verdict.js';
import { find } from '../../cases/catalogue.js';
import { moduleFor, replayCommandOf } from '../../cases/case-module.js';
import { type CaseOutcome, runCase } from '../../runs/run-case.js';
import { Explainer, explainRun } from '../explain/explain-run.js';
import { WORK_PER_SECOND, WorkBudget } from '../../runs/work.js';
import { necessities } from '../shrink/parts-table.js';
import { shrink } from '../shrink/shrink.js';
import { specStateOf } from '../../tla/spec-state.js';
import { shrunkText } from '../shrink/shrunk-text.js';
import type { CaseFile } from '../../cases/case.js';
import { writeResult } from '../../files/write-whole.js';
import { logOf, readCaseFile, recordedPartsOf, writeCaseFile } from '../../cases/case-file.js';
import type { Plan } from './plan.js';
import { caseOfFailure, type Failure } from './seed-result.js';
import { slug } from './slug.js';
import { reproduceOf } from './tally.js';
import { savedReport } from '../../output/printable-reporters.js';
import { writeFailurePage } from '../../pages/failure-file.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import { isForeign } from '../../files/foreign-files.js';

/** Most groups that are saved. More are not worth reading. */
const SAVED_MAX = 50;
const SAVED_ENDINGS = ['.json', '.min.json', '.txt', '.html'];
/** Groups that are shrunk, with a bound on runs that takes about half a minute for each. The command `shrink` tries more. */
const SHRUNK_MAX = 5;
const SHRINK_RUNS = 400;
/** A run with the verdict `unknown` has reached a bound, and so must each smaller one. Above this cost, trying them takes too long. */
const UNKNOWN_WORK_MAX = 10 * WORK_PER_SECOND;
/** For finding out when failures became inevitable, all of them together. */
const WHEN_WORK = 20 * WORK_PER_SECOND;

export interface SaveOptions {
  readonly catalogue: Catalogue;
  readonly catalogueUrl: URL;
  /** The module of a scenario; undefined for Kelpie's own. */
  readonly moduleOf?: (scenario: string) => string | undefined;
  readonly hangTimeoutMs?: number;
  readonly commandOf: (scenario: string, seed: Seed, isGuided: boolean) => string;
  /** Threads for shrinking; nothing is shrunk when absent. */
  readonly shrinkWorkers?: number;
  /** Whether this machine shrinks the failure; in a shared storm another one may do it. Always true when absent. */
  readonly claims?: (example: Failure) => Promise<boolean>;
  /** Called when a group begins, from 0, and when a run has ended. */
  readonly onGroup?: (index: number, groups: number) => void;
  readonly onRun?: () => void;
  /** When aborted, the case files are still written, without running the cases again. */
  readonly signal: AbortSignal;
}

/**
 * Replaces the failures that an earlier session of the storm saved. Resolves to the paths of the case files, in the order of `examples`.
 */
export async function saveFailures(folder: string, plan: Plan, examples: readonly Failure[], asked: SaveOptions): Promise<string[]> {
  const options: Saving = { ...asked, when: new WorkBudget(WHEN_WORK) };
  // The claim to shrink these belongs to the process that wrote them.
  const shrunkEarlier = await removeSaved(folder);
  if (examples.length === 0) return [];
  await mkdir(folder, { recursive: true });
  const paths: string[] = [];
  let minimised = 0;
  for (const [index, example] of examples.slice(0, SAVED_MAX).entries()) {
    options.onGroup?.(index, Math.min(SAVED_MAX, examples.length));
    const signature = example.signature ?? example.verdict;
    const run = caseOfFailure(example, plan, options.catalogue);
    const reproduce = reproduceOf(example, options.commandOf);
    const stem = freeStem(join(folder, `${String(index + 1).padStart(2, '0')}-${slug(withoutSecrets(signature))}`));
    const moduleOf = options.moduleOf ?? (() => undefined);
    const saved: SavedCase = {
      case: run,
      expected: expectedOf({ ...example, signature }),
      reproduce,
      ...moduleFor(`${stem}.json`, { moduleOf }, run.scenario),
    };
    await writeCaseFile(`${stem}.json`, saved);
    if (example.twin !== null && example.twin !== '') {
      paths.push(`${stem}.json`);
      await writeResult(`${stem}.txt`, 'report', `${masked(example.twin)}\n\nRun it again:\n  ${reproduce}\n`);
    } else if (
      options.shrinkWorkers !== undefined &&
      minimised < SHRUNK_MAX &&
      // Each try of a case that hangs takes the whole hang timeout, so shrinking it could outlast a CI job.
      !(example.verdict === 'hang' && example.traceHash === '') &&
      !options.signal.aborted &&
      (shrunkEarlier.has(runName(run)) || (await options.claims?.(example)) !== false)
    ) {
      minimised++;
      paths.push(await saveMinimised(stem, saved, options.shrinkWorkers, options));
    } else {
      paths.push(`${stem}.json`);
      await saveRun(stem, `${stem}.json`, saved, options);
    }
  }
  return paths;
}

const freeStem = (stem: string): string => (SAVED_ENDINGS.some((ending) => isForeign(stem + ending)) ? freeStem(`${stem}-2`) : stem);

/** Unlike the command that repeats a run, this does not depend on the working directory. */
const runName = ({ scenario, seed }: Case): string => `${seed} ${scenario}`;

/** Resolves to the names of the runs that had a shrunk case. Other files stay: `--out .` may name a project that has its own `failures/`. */
async function removeSaved(folder: string): Promise<ReadonlySet<string>> {
  const names = await readdir(folder).catch((): string[] => []);
  const stems: string[] = [];
  const shrunk = new Set<string>();
  for (const name of names.filter((one) => /^\d\d-[a-z\d-]+\.json$/.test(one))) {
    const file = await readCaseFile(join(folder, name)).catch(() => undefined);
    if (file === undefined) continue;
    const stem = name.replace(/\.json$/, '');
    stems.push(stem);
    if (names.includes(`${stem}.min.json`)) shrunk.add(runName(file.case));
  }
  const saved = stems.flatMap((stem) => SAVED_ENDINGS.map((ending) => `${stem}${ending}`)).filter((name) => names.includes(name));
  for (const name of saved) await rm(join(folder, name));
  if (saved.length > 0 && saved.length === names.length) await rm(folder, { recursive: true });
  return shrunk;
}

/** With what is left for finding out when failures became inevitable. */
interface Saving extends SaveOptions {
  readonly when: WorkBudget;
  /** Of a shrunk case: the seed that has failed in the storm. */
  readonly fromSeed?: Seed;
}

type SavedCase = Omit<CaseFile, 'format' | 'version'>;

/** Resolves to the path of the smallest case file. */
async function saveMinimised(stem: string, saved: SavedCase, workers: number, options: Saving): Promise<string> {
  const { catalogue, signal } = options;
  const run = saved.case;
  const scenario = find('scenario', catalogue.scenarios, run.scenario);
  const pool = new CasePool({ workers, ...runOptions(options), ...(options.onRun && { onRun: options.onRun }) });
  const path = `${stem}.min.json`;
  let smallest = `${stem}.json`;
  try {
    const verdict = await pool.judge(run);
    // If the run differs from the one in the storm, `saveRun` writes a report that says so.
    const differs = verdict.traceHash !== saved.expected.traceHash || verdict.verdict !== saved.expected.verdict;
    if (differs || (verdict.verdict === 'unknown' && (verdict.work ?? 0) > UNKNOWN_WORK_MAX)) {
      await saveRun(stem, smallest, saved, options);
      return smallest;
    }
    if (scenario.preparedAnswers?.() !== undefined) await saveRecorded(smallest, saved, await pool.record(run));
    // Without its calls, the case would mean others once the table has changed.
    else if (verdict.calls !== undefined) await writeCaseFile(smallest, { ...saved, case: { ...run, calls: verdict.calls } });
    const bounds = { runs: SHRINK_RUNS };
    const shrunk = await shrink(run, verdict, { pool, scenario, faults: catalogue.faults, bounds, signal });
    const reproduce = replayCommandOf(path, options.moduleOf?.(run.scenario));
    const small: SavedCase = { ...saved, case: shrunk.case, expected: expectedOf(shrunk.verdict), reproduce };
    await writeCaseFile(path, small);
    smallest = path;
    const text = shrunkText(shrunk, await necessities(shrunk, pool, scenario));
    await saveRun(stem, path, small, { ...options, fromSeed: shrunk.fromSeed }, text, pool);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    await pool.end();
  }
  return smallest;
}

/** Without threads for shrinking, only from the trace. */
async function explained(outcome: CaseOutcome, pool: CasePool | undefined, options: Saving): Promise<Explanation> {
  const { shrinkWorkers, signal, when } = options;
  if (pool !== undefined) return explainRun(outcome, pool, { when, signal });
  if (shrinkWorkers === undefined) return explain(outcome.run, outcome.trace);
  return new Explainer(runOptions(options)).explain(outcome);
}

const isSame = ({ run }: CaseOutcome, { expected }: SavedCase): boolean =>
  run.traceHash === expected.traceHash && run.verdict === expected.verdict;

/** A real server may have chosen otherwise than in the storm. The file then expects the failure for which it has the answers. */
async function saveRecorded(path: string, saved: SavedCase, outcome: CaseOutcome): Promise<void> {
  const { run, trace, completed } = outcome;
  if (!completed || (!isSame(outcome, saved) && run.serverAnswers === undefined)) return;
  const expected = isSame(outcome, saved) ? saved.expected : expectedOf(verdictOf(run));
  const { calls } = run.case;
  await writeCaseFile(path, {
    ...saved,
    case: { ...saved.case, ...(calls && { calls }) },
    expected,
    ...recordedPartsOf(run, logOf(trace)),
  });
}

/** Runs the case again with a trace. Adds its log to the case file, and writes its report. */
async function saveRun(stem: string, path: string, saved: SavedCase, options: Saving, more = '', pool?: CasePool): Promise<void> {
  const { signal } = options;
  if (signal.aborted) return;
  const { case: run, expected, reproduce } = saved;
  let outcome: CaseOutcome;
  let explanation: Explanation;
  try {
    outcome = await (pool?.record(run) ?? runCase(run, { record: true, ...runOptions(options) }));
    explanation = await explained(outcome, pool, options);
  } catch (error) {
    if (signal.aborted) return;
    throw error;
  }
  const warning = isSame(outcome, saved)
    ? ''
    : `This run differs from the one in the storm, which had verdict ${expected.verdict} and trace hash ${expected.traceHash || 'none'}. The program probably reads time, randomness or order from outside the simulation; '--check-determinism' shows where.\n\n`;
  await saveRecorded(path, saved, outcome);
  await writeFailurePage(
    `${stem}.html`,
    { outcome, explanation, caseKind: path.endsWith('.min.json') ? 'shrunk' : 'saved', fromSeed: options.fromSeed, index: '../index.html' },
    { catalogue: options.catalogue, moduleOf: options.moduleOf ?? (() => undefined), workers: runOptions(options) },
  );
  const report = savedReport({ ...outcome, explanation, ...(await specStateOf(outcome, options.catalogue)), reproduce }, more);
  await writeResult(`${stem}.txt`, 'report', withoutSecrets(`${warning}${report}`));
}

const runOptions = ({
  catalogueUrl,
  hangTimeoutMs,
  signal,
}: SaveOptions): { readonly catalogueUrl: URL; readonly hangTimeoutMs?: number; readonly signal: AbortSignal } => ({
  catalogueUrl,
  ...(hangTimeoutMs === undefined ? {} : { hangTimeoutMs }),
  signal,
});
