/** What `run` does after its first run: recording, checking and explaining. Their code loads on demand, because most runs pass. */
import type { CrossCheck } from '../../../reports/cross-check.js';
import type { Explanation } from '../../../reports/explanation.js';
import type { RunReportInput } from '../../../reports/reporter.js';
import type { Explainer } from '../../campaigns/explain/explain-run.js';
import type { CaseOutcome } from '../../runs/run-case.js';
import { withTrace } from '../../runs/with-trace.js';
import { crossCheckOf } from '../tlc-flags.js';
import type { FirstRun } from './first-run.js';
import { commandOf } from './next-commands.js';
import type { Request } from './request.js';

interface Recorded {
  readonly first: FirstRun;
  /** With its trace, if it is to be explained. */
  readonly outcome: CaseOutcome;
  readonly reproduce: string;
  readonly explainer: Explainer | undefined;
  /** Call it after the last rerun. */
  readonly endNotice: (() => void) | undefined;
}

export async function recordIfNeeded(first: FirstRun, request: Request): Promise<Recorded> {
  const { outcome: ran, checker } = first;
  const hasFailed = ran.run.verdict !== 'pass';
  const reproduce = commandOf(request.args, ran.run.case, checker?.flags);
  const endNotice = hasFailed ? (await import('../../campaigns/explain/early-notice.js')).noticeIfSlow(ran, reproduce) : undefined;
  const explainer = needsExplaining(ran, request) ? await explainerOf(first, request) : undefined;
  const outcome = explainer === undefined ? ran : await withTrace(ran, () => explainer.record(ran.run.case));
  return { first, outcome, reproduce, explainer, endNotice };
}

export interface Checked extends Recorded {
  /** Before TLC judged it. Reruns cannot explain a failure that only TLC sees. */
  readonly simulated: CaseOutcome;
  readonly equalIn: RunReportInput['determinismCheck'];
  readonly tlc: CrossCheck | undefined;
}

export async function checkDeterminismAndTlc(recorded: Recorded, { args, bounds }: Request): Promise<Checked> {
  const { project, checker } = recorded.first;
  const { outcome: simulated, equalIn } =
    args['check-determinism'] && recorded.outcome.completed
      ? await (await import('../../campaigns/determinism/check-run.js')).checkRun(recorded.outcome, await project.get(), bounds)
      : { outcome: recorded.outcome };
  return { ...recorded, outcome: simulated, simulated, equalIn, tlc: crossCheckOf(checker, simulated) };
}

export async function explainIfNeeded(checked: Checked, request: Request): Promise<Explanation | undefined> {
  const { first, simulated, endNotice } = checked;
  // A run that only the determinism check fails has no explainer yet.
  const explainer = needsExplaining(simulated, request) ? (checked.explainer ?? (await explainerOf(first, request))) : undefined;
  const explanation = await explainer?.explain(simulated);
  endNotice?.();
  return explanation;
}

const needsExplaining = ({ run }: CaseOutcome, { args }: Request): boolean => run.verdict !== 'pass' || args['fault-effects'];

async function explainerOf({ outcome, project }: FirstRun, { args, bounds }: Request): Promise<Explainer> {
  const explaining = await import('../../campaigns/explain/explain-run.js');
  const when = explaining.whenBudget(outcome.run.verdict !== 'pass' && args.when);
  return new explaining.Explainer({ ...(await project.get()).workers, ...bounds }, { when, wantsEffects: args['fault-effects'] });
}
