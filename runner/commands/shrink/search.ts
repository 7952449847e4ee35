/** The runs of `shrink`: the given case, the search for a smaller one, and the reruns that explain it. */
import { explain } from '../../../reports/explain.js';
import type { Explanation } from '../../../reports/explanation.js';
import { counted, grouped } from '../../../reports/text.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { explainRun, whenBudget } from '../../campaigns/explain/explain-run.js';
import { deadlineAt, OutOfTime } from '../../campaigns/shrink/deadline.js';
import { necessities, type Necessity } from '../../campaigns/shrink/parts-table.js';
import { shrink } from '../../campaigns/shrink/shrink.js';
import type { Shrunk, Sizes } from '../../campaigns/shrink/shrinking.js';
import { printError } from '../../output/print.js';
import { compareWithLogged, comparisonText } from '../../runs/logged-run.js';
import type { CasePool } from '../../runs/case-pool.js';
import { verdictOf } from '../../runs/case-verdict.js';
import { type CaseOutcome, runCase } from '../../runs/run-case.js';
import { commandOf, type Request } from './request.js';

/** Recording the smallest case and reporting it takes at most about so many times as long as recording the given one. */
const REPORT_FACTOR = 1.2;
const OUT_OF_TIME =
  "The time of --budget ran out before the reruns that explain the failure. 'kelpie-dst replay' does them for the saved case.";

interface Failed {
  /** If it is recorded and no smaller case is found in time, the report needs no further run. */
  readonly first: CaseOutcome;
  /** The time that the search must leave for the report. */
  readonly reportMs: number;
}

/** Throws UsageError if the case passes. */
export async function confirmFailure({ args, run, flags, early }: Request, pool: CasePool): Promise<Failed> {
  const begunMs = performance.now();
  early.doing('running the case');
  // To record takes about twice as long. Only a search that may run out of time needs that now.
  const first = await pool.runHere(run, args.budget !== undefined);
  const reportMs = REPORT_FACTOR * (performance.now() - begunMs);
  const logged = args.hash && compareWithLogged(args.hash, first.run, commandOf('shrink', args));
  if (logged?.isSame === false) printError(comparisonText(logged).trimEnd());
  if (verdictOf(first.run).verdict === 'pass') {
    throw new UsageError(
      `${args.what} passes, so there is nothing to shrink${flags}; 'kelpie-dst storm --out DIR' finds and saves failures`,
    );
  }
  early.violation(first, commandOf('replay', args));
  return { first, reportMs };
}

export function findSmallest({ first, reportMs }: Failed, request: Request, pool: CasePool): Promise<Shrunk> {
  const { args, run, project, scenario, runsMax, budgetMs, signal, early } = request;
  early.doing('shrinking');
  return shrink(run, verdictOf(first.run), {
    pool: pool.until(deadlineAt(budgetMs - reportMs)),
    confirm: (smallest) => pool.judge(smallest),
    scenario,
    faults: project.catalogue.faults,
    bounds: { runs: runsMax },
    signal,
    ...(args.json ? {} : { onStep: printStep }),
  });
}

function printStep(pass: string, sizes: Sizes, runs: number): void {
  process.stderr.write(`${stepText(pass, sizes, runs)}\n`);
}

const stepText = (pass: string, { operations, faults, nodes, clients }: Sizes, runs: number): string =>
  `${grouped(runs).padStart(6)} ${runs === 1 ? 'run ' : 'runs'}  ${counted(operations, 'operation')}, ${counted(faults, 'fault')}, ${counted(nodes, 'node')}, ${counted(clients, 'client')}  (${pass})`;

export async function recordSmallest(
  shrunk: Shrunk,
  failed: Failed,
  { run, project, signal }: Request,
  pool: CasePool,
): Promise<CaseOutcome> {
  if (failed.first.trace.length > 0 && shrunk.case === run) return failed.first;
  // An interruption ends the runs of the pool, and the smallest case so far must still be recorded.
  return (await unlessStopped(pool.record(shrunk.case), signal)) ?? runCase(shrunk.case, { ...project.workers, record: true });
}

export interface Explained {
  readonly explanation: Explanation;
  /** What happens without each part of the smallest case. */
  readonly rows: readonly Necessity[];
}

export async function explainSmallest(shrunk: Shrunk, outcome: CaseOutcome, request: Request, pool: CasePool): Promise<Explained> {
  const { args, scenario, budgetMs, signal, early } = request;
  early.doing('explaining the smallest case');
  const explaining = pool.until(deadlineAt(budgetMs));
  const explanation = (await unlessStopped(
    explainRun(outcome, explaining, { when: whenBudget(args.when), signal, omitsEffects: !args.json }),
    signal,
  )) ?? {
    ...explain(outcome.run, outcome.trace),
    ...(signal.aborted ? {} : { outOfBudget: OUT_OF_TIME }),
  };
  // No rows of an incomplete table, because it would look complete.
  const rows = (await unlessStopped(necessities(shrunk, explaining, scenario), signal)) ?? [];
  return { explanation, rows };
}

/** Undefined after an interruption or the end of the budget. */
async function unlessStopped<T>(result: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  try {
    return await result;
  } catch (error) {
    if (signal.aborted || error instanceof OutOfTime) return undefined;
    throw error;
  }
}
