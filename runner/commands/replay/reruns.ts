/** The runs of `replay`: the case itself, those nearby, and the reruns that explain a failure. */
import type { CrossCheck } from '../../../reports/cross-check.js';
import type { Explanation } from '../../../reports/explanation.js';
import { shellCommand } from '../../../reports/shell-command.js';
import type { Case } from '../../../src/core/run.js';
import { messageOf } from '../../../src/core/values.js';
import { checkRun } from '../../campaigns/determinism/check-run.js';
import { noticeIfSlow } from '../../campaigns/explain/early-notice.js';
import { type Commands, recheckOf, saveNearby } from '../../campaigns/recheck/recheck-case.js';
import { logOf } from '../../cases/case-file.js';
import type { CaseFile } from '../../cases/case.js';
import { isWrittenAsSeed } from '../../cases/seed.js';
import { currentOrigin } from '../../files/current-origin.js';
import { printError } from '../../output/print.js';
import { debugRun } from '../../runs/debug-run.js';
import { firstDifference, judgeRechecked, judgeReplay, type Replayed } from '../../runs/replay.js';
import { type CaseOutcome, runCase } from '../../runs/run-case.js';
import { nondeterministic, withTrace } from '../../runs/with-trace.js';
import type { CrossChecker } from '../../spec-checking/cross-check/cross-checker.js';
import { printLogs } from '../debug-flags.js';
import { crossChecked } from '../tlc-flags.js';
import { explainerOf, type Recording } from './recording.js';
import type { Request } from './request.js';

const NONDETERMINISTIC =
  'two runs of this seed differ, so the program is not deterministic; run --check-determinism looks for the first difference';

export async function runAgain(request: Request, recording: Recording | undefined): Promise<CaseOutcome> {
  const { args, signal, before } = request;
  const ran = recording?.isAsSaved === true ? recording.outcome : await runPlainly(request);
  if (args.logs) printLogs(ran.trace, args.json);
  const recorded = recording?.outcome ?? ran;
  if (ran.run.verdict === 'pass' && recorded.run.verdict !== 'pass') return { ...recorded, run: nondeterministic(recorded, ran) };
  // That it differs elsewhere is seen only there.
  return before.expected.verdict === 'nondeterminism' && ran.completed ? (await checkRun(ran, before.project, { signal })).outcome : ran;
}

function runPlainly({ args, signal, before: { run, project }, debugging, checker }: Request): Promise<CaseOutcome> {
  if (debugging !== undefined) return debugRun(run, project.catalogue, debugging);
  return runCase(run, { ...project.workers, signal, record: args.logs || checker !== undefined, overview: true });
}

interface Judged {
  /** The run of the given case. */
  readonly own: CaseOutcome;
  /** Whether a nearby case fails in place of the given one. */
  readonly isNearby: boolean;
  /** The case that the report shows: that nearby one, or else the given one. */
  readonly run: Case;
  readonly first: CaseOutcome;
  readonly judgement: Replayed;
}

/** If a saved case no longer fails, nearby cases show whether its bug is gone. */
export async function judge(own: CaseOutcome, { before, signal }: Request): Promise<Judged> {
  const { expected, file, project } = before;
  const recheck = file === undefined ? undefined : await recheckOf(file, own.run, project, signal);
  const nearby = recheck?.failing;
  const first = nearby === undefined ? own : await runCase(nearby, { ...project.workers, signal });
  const judgement = recheck === undefined ? judgeReplay(expected, first.run) : judgeRechecked(expected, first.run, recheck);
  return { own, isNearby: nearby !== undefined, run: nearby ?? before.run, first, judgement };
}

export interface Explained extends Pick<Judged, 'run' | 'isNearby'> {
  readonly outcome: CaseOutcome;
  readonly tlc: CrossCheck | undefined;
  readonly replayed: Replayed;
  /** Whether two runs of a seed differ. */
  readonly isNondeterministic: boolean;
  readonly commands: Commands;
  readonly explanation: Explanation | undefined;
}

export async function checkAndExplain(judged: Judged, request: Request, recording: Recording | undefined): Promise<Explained> {
  const { own, isNearby, run, first, judgement } = judged;
  const { args, before, checker } = request;
  const endNotice = noticeIfSlow(own, before.commands.reproduce);
  const explainer = first.run.verdict === 'pass' ? undefined : (recording?.explainer ?? explainerOf(request));
  const recorded = isNearby ? undefined : recording?.outcome;
  const simulated = explainer === undefined ? first : await withTrace(first, async () => recorded ?? explainer.record(run));
  const { outcome, tlc } = await crossChecked(checker, simulated);
  const tlcDisagrees = outcome !== simulated;
  const commands = withTlc(isNearby ? await savedCommands(simulated, request) : before.commands, checker, tlcDisagrees);
  const isNondeterministic = isWrittenAsSeed(args.what) && judgement.outcome !== 'reproduced';
  const replayed: Replayed = {
    ...judgement,
    ...otherOriginOf(before.file),
    ...(tlcDisagrees && { explanation: `${judgement.explanation}, but TLC disagrees` }),
    ...(isNondeterministic && { explanation: NONDETERMINISTIC }),
    ...(judgement.outcome === 'reproduced' ? {} : await differenceOf(isNearby ? own : outcome, request, recording)),
  };
  const explanation = await explainer?.explain(simulated);
  endNotice();
  return { run, isNearby, outcome, tlc, replayed, isNondeterministic, commands, explanation };
}

export const record = (run: Case, { before, signal }: Request): Promise<CaseOutcome> =>
  runCase(run, { ...before.project.workers, signal, record: true });

/** Saves the nearby case. A file that cannot be written does not hide the failure: the same command finds it again. */
async function savedCommands(nearby: CaseOutcome, { args, before }: Request): Promise<Commands> {
  try {
    return await saveNearby(args.what, nearby, before.project);
  } catch (error) {
    printError(`the nearby case could not be saved: ${messageOf(error)}`);
    return { reproduce: before.commands.reproduce };
  }
}

function withTlc(plain: Commands, checker: CrossChecker | undefined, tlcDisagrees: boolean): Commands {
  const reproduce = checker === undefined ? plain.reproduce : `${plain.reproduce} ${shellCommand(checker.flags)}`;
  // `shrink` does not start TLC.
  return tlcDisagrees ? { reproduce } : { ...plain, reproduce };
}

/** How the run of the given case differs from the saved one. */
async function differenceOf(
  outcome: CaseOutcome,
  request: Request,
  recording: Recording | undefined,
): Promise<Pick<Replayed, 'differs' | 'changedFiles'>> {
  const { log, files = {} } = request.before.file ?? {};
  if (log === undefined || !outcome.completed) return {};
  // A run that passes has no trace.
  const { trace, run } = outcome.trace.length > 0 ? outcome : (recording?.outcome ?? (await record(request.before.run, request)));
  const differs = firstDifference(log, logOf(trace).slice(0, log.length));
  const changedFiles = Object.entries(run.files ?? {}).flatMap(([path, digest]) =>
    Object.hasOwn(files, path) && files[path] !== digest ? [path] : [],
  );
  return { ...(differs === undefined ? {} : { differs }), ...(changedFiles.length === 0 ? {} : { changedFiles }) };
}

function otherOriginOf(file: CaseFile | undefined): Pick<Replayed, 'savedBy'> {
  if (file === undefined) return {};
  const { origin: saved = null } = file;
  const { version, commit } = currentOrigin();
  const isOtherCommit = commit !== undefined && saved?.commit !== undefined && saved.commit !== commit;
  return saved?.version !== version || isOtherCommit ? { savedBy: saved } : {};
}
