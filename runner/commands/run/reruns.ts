/** What `run` does after its first run: recording, checking and explaining. Their code loads on demand, because most runs pass. */
import type { CrossCheck } from '../../../reports/cross-check.js';
import { explain } from '../../../reports/explain.js';
import type { Explanation } from '../../../reports/explanation.js';
import type { RunReportInput, SmallerReport } from '../../../reports/reporter.js';
import type { Explainer } from '../../campaigns/explain/explain-run.js';
import type { CaseOutcome } from '../../runs/run-case.js';
import { withTrace } from '../../runs/with-trace.js';
import { interruptedExplanation, unlessInterrupted } from '../early-report.js';
import { crossCheckOf } from '../tlc-flags.js';
import type { FirstRun } from './first-run.js';
import { commandOf } from './next-commands.js';
import type { Request } from './request.js';

const SKIPPED = 'The reruns that explain the failure were skipped, because of --no-explain.';

export interface Checked {
  readonly first: FirstRun;
  /** With its trace, if it is to be explained. */
  readonly outcome: CaseOutcome;
  readonly reproduce: string;
  readonly explainer: Explainer | undefined;
  /** Whether the report looks for a smaller run. */
  readonly shrinks: boolean;
  readonly equalIn?: RunReportInput['determinismCheck'];
  readonly tlc?: CrossCheck | undefined;
}

/** After Ctrl-C, a failure keeps what is known of it. A pass does not, since it lacks a check. */
export async function recordAndCheck(first: FirstRun, request: Request): Promise<Checked> {
  const { args, bounds, reporter, early } = request;
  const { outcome: ran, checker } = first;
  const reproduce = commandOf(args, ran.run.case, checker?.flags);
  early.violation(ran, reproduce, reporter);
  const explainer = needsExplaining(ran, request) ? await explainerOf(first, request) : undefined;
  early.doing('recording the run');
  const outcome =
    (explainer &&
      (await unlessInterrupted(
        withTrace(ran, () => explainer.record(ran.run.case)),
        bounds.signal,
      ))) ??
    ran;
  const shrinks = explainer !== undefined && (await isToBeShrunk(outcome, request));
  if (!shrinks) early.story(outcome);
  const recorded: Checked = { first, outcome, reproduce, explainer, shrinks };
  const checking = checkDeterminismAndTlc(recorded, request);
  return ran.run.verdict === 'pass' ? checking : ((await unlessInterrupted(checking, bounds.signal)) ?? recorded);
}

async function checkDeterminismAndTlc(recorded: Checked, { args, bounds, early }: Request): Promise<Checked> {
  const { project, checker } = recorded.first;
  early.doing('repeating the run in another process');
  const { outcome, equalIn } =
    args['check-determinism'] && recorded.outcome.completed
      ? await (await import('../../campaigns/determinism/check-run.js')).checkRun(recorded.outcome, await project.get(), bounds)
      : { outcome: recorded.outcome };
  return { ...recorded, outcome, equalIn, tlc: crossCheckOf(checker, outcome) };
}

/** Under a debugger, the user studies this very run. */
async function isToBeShrunk({ run, trace, completed, work = 0 }: CaseOutcome, { args, debugging }: Request): Promise<boolean> {
  if (!args.explain || debugging !== undefined || !completed || trace.length === 0) return false;
  return (await import('../../campaigns/explain/smaller-case.js')).mayShrink(run, work);
}

export interface Explained {
  /** Of the seed's own run. Beside a smaller one, it is made only for JSON and --fault-effects. */
  readonly explanation?: Explanation;
  readonly smaller?: SmallerReport | undefined;
}

export async function explainIfNeeded({ first, outcome, ...checked }: Checked, request: Request): Promise<Explained> {
  const { args, bounds, early } = request;
  if (!needsExplaining(outcome, request)) return {};
  if (bounds.signal.aborted) return { explanation: interruptedExplanation(outcome) };
  if (!args.explain) return { explanation: { ...explain(outcome.run, outcome.trace), outOfBudget: SKIPPED } };
  // A run that only the determinism check fails has no explainer yet.
  const explainer = checked.explainer ?? (await explainerOf(first, request));
  const smaller =
    checked.shrinks && outcome.run.verdict !== 'nondeterminism'
      ? await unlessInterrupted((await import('./smaller.js')).explainSmaller(outcome.run, first, explainer, request), bounds.signal)
      : undefined;
  if (smaller !== undefined && !args.json && !args['fault-effects']) return { smaller };
  early.doing(outcome.run.verdict === 'pass' ? 'trying the run without each fault' : 'explaining the failure');
  const onlyFaults = smaller && (smaller.explanation.neededFaults?.labels ?? []);
  const explanation = await unlessInterrupted(explainer.explainOne(outcome, { onlyFaults }), bounds.signal);
  return { explanation: explanation ?? interruptedExplanation(outcome), smaller };
}

const needsExplaining = ({ run }: CaseOutcome, { args }: Request): boolean => run.verdict !== 'pass' || args['fault-effects'];

async function explainerOf({ outcome, project, kept }: FirstRun, { args, bounds, early, threads }: Request): Promise<Explainer> {
  const explaining = await import('../../campaigns/explain/explain-run.js');
  const when = explaining.whenBudget(outcome.run.verdict !== 'pass' && args.when);
  const { catalogueUrl } = kept ?? (await project.get()).workers;
  const explainer = new explaining.Explainer(
    { catalogueUrl, kept: kept?.thread, ...bounds, onRun: early.onRun },
    { when, wantsEffects: args['fault-effects'], omitsEffects: !args.json },
  );
  threads.push(explainer);
  return explainer;
}
