/** The runs of `replay`: the case itself, those nearby, and the reruns that explain a failure. */
import type { CrossCheck } from '../../../reports/cross-check.js';
import type { Explanation } from '../../../reports/explanation.js';
import { shellCommand } from '../../../reports/shell-command.js';
import type { Case } from '../../../src/core/run.js';
import { messageOf } from '../../../src/core/values.js';
import { checkRun } from '../../campaigns/determinism/check-run.js';
import type { Explainer } from '../../campaigns/explain/explain-run.js';
import { type Commands, needsRecheck, recheckOf, saveNearby } from '../../campaigns/recheck/recheck-case.js';
import type { Recheck } from '../../campaigns/recheck/recheck.js';
import { logOf } from '../../cases/case-file.js';
import type { CaseFile } from '../../cases/case.js';
import { isWrittenAsSeed } from '../../cases/seed.js';
import { currentOrigin } from '../../files/current-origin.js';
import { printError } from '../../output/print.js';
import { debugRun } from '../debug-run.js';
import {
  firstDifference,
  judgeOtherRun,
  judgeRechecked,
  judgeReplay,
  judgeWithout,
  type Replayed,
} from '../../campaigns/recheck/replay.js';
import { type CaseOutcome, runCase } from '../../runs/run-case.js';
import { compared, withTrace } from '../../runs/with-trace.js';
import type { CrossChecker } from '../../campaigns/cross-check/cross-checker.js';
import { interruptedExplanation, unlessInterrupted } from '../early-report.js';
import { crossCheckOf } from '../tlc-flags.js';
import { explainerOf, type Recording } from './recording.js';
import { type Request, showFailure } from './request.js';
import { commandOnNode, compareWithLogged } from '../../runs/logged-run.js';
import { originDifferences } from '../../../reports/origin.js';

const NONDETERMINISTIC =
  'two runs of this seed differ, so the program is not deterministic; run --check-determinism looks for the first difference';

const WITHOUT_LOGGED_FAILURE: Replayed = { outcome: 'unknown', explanation: 'the seed passes, after the events of the logged failure' };

const INTERRUPTED_RECHECK: Recheck = { tried: 'the search of nearby cases was interrupted', runs: 0, otherFailures: [] };

interface Again {
  /** The run of the given case. Of two that differ, it is one that fails. */
  readonly own: CaseOutcome;
  /** The same case in another thread, if it ran twice. One of the two has a trace. */
  readonly other?: CaseOutcome;
}

export async function runAgain(request: Request, recording: Recording | undefined): Promise<Again> {
  const { signal, before } = request;
  const again = await runBeside(recording, request);
  const { own } = again;
  showFailure(own, before.commands.reproduce, request);
  request.early.doing('repeating the run in another process');
  if (before.expected.verdict !== 'nondeterminism' || !own.completed) return again;
  // That it differs elsewhere is seen only there.
  return { own: (await checkRun(own, before.project, { signal })).outcome };
}

async function runBeside(recording: Recording | undefined, request: Request): Promise<Again> {
  // Only a run of its own has the output of a scenario that keeps no logs.
  const lacksLogs = request.args.logs && recording?.outcome.trace.every(({ text }) => text === undefined) === true;
  if (recording?.isAsSaved === true && !lacksLogs) return { own: recording.outcome };
  const plain = await runPlainly(request);
  if (recording === undefined) return { own: plain };
  const { outcome: recorded } = recording;
  return plain.run.verdict === 'pass' && recorded.run.verdict !== 'pass'
    ? { own: recorded, other: plain }
    : { own: plain, other: recorded };
}

function runPlainly({ args, signal, before: { run, project }, debugging, checker, early }: Request): Promise<CaseOutcome> {
  if (debugging !== undefined) return debugRun(run, project.catalogue, debugging);
  return runCase(run, {
    ...project.workers,
    signal,
    record: args.logs || checker !== undefined,
    keepsOutput: args.logs,
    overview: true,
    onStart: early.onStart,
  });
}

interface Judged extends Again {
  /** Whether a nearby case fails in place of the given one. */
  readonly isNearby: boolean;
  /** The case that the report shows: that nearby one, or else the given one. */
  readonly run: Case;
  readonly first: CaseOutcome;
  readonly judgement: Replayed;
}

/** If a saved case no longer fails, nearby cases show whether its bug is gone. */
export async function judge(again: Again, { before, signal, early, budgetMs }: Request): Promise<Judged> {
  const { own } = again;
  const { expected, file, project } = before;
  const isOpen = file !== undefined && needsRecheck(file, own.run);
  if (isOpen) early.say('the saved case passes. That may be luck, so nearby cases follow');
  early.doing('trying nearby cases');
  const searching = isOpen ? recheckOf(file, own.run, project, { signal, onRun: early.onRun, budgetMs }) : undefined;
  const recheck = searching && ((await unlessInterrupted(searching, signal)) ?? INTERRUPTED_RECHECK);
  const nearby = recheck?.failing;
  const first = nearby === undefined ? own : await runCase(nearby, { ...project.workers, signal });
  const judgement = recheck === undefined ? judgeReplay(expected, first.run) : judgeRechecked(expected, first.run, recheck);
  return { ...again, isNearby: nearby !== undefined, run: nearby ?? before.run, first, judgement };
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
  const { own, other, isNearby, run, first, judgement } = judged;
  const { args, before, checker, signal, early } = request;
  showFailure(first, before.commands.reproduce, request);
  early.doing('recording the run');
  const explainer = first.run.verdict === 'pass' ? undefined : (recording?.explainer ?? explainerOf(request));
  const here = explainer === undefined ? first : await confirmed(judged, explainer);
  const outcome = args['check-determinism'] && here.completed ? (await checkRun(here, before.project, { signal })).outcome : here;
  early.story(outcome);
  const tlc = crossCheckOf(checker, outcome);
  const commands = withTlc(isNearby ? await savedCommands(outcome, request) : before.commands, checker);
  const isNondeterministic = isWrittenAsSeed(args.what) && judgement.outcome !== 'reproduced';
  const logged = args.hash && compareWithLogged(args.hash, { ...own.run, verdict: outcome.run.verdict }, before.commands.reproduce);
  const onLoggedNode = judgement.outcome === 'reproduced' ? undefined : commandOnNode(before.file?.origin?.node, before.commands.reproduce);
  const replayed: Replayed = {
    ...(logged?.isSame === false && !isNondeterministic ? judgeOtherRun(own.run) : judgement),
    ...(before.withFaults && judgement.outcome === 'reproduced' && judgeWithout(args['without-fault'] ?? [], before.withFaults, own.run)),
    ...(logged?.lacksFailure && !isNondeterministic && WITHOUT_LOGGED_FAILURE),
    ...(logged && { logged }),
    ...(onLoggedNode !== undefined && { onLoggedNode }),
    ...otherOriginOf(before.file),
    ...(isNondeterministic && { explanation: NONDETERMINISTIC }),
    ...(judgement.outcome === 'reproduced' || signal.aborted ? {} : await differenceOf(isNearby ? own : outcome, other, request)),
  };
  early.doing('explaining the failure');
  const explanation = explainer && ((await unlessInterrupted(explainer.explain(outcome), signal)) ?? interruptedExplanation(outcome));
  return { run, isNearby, outcome, tlc, replayed, isNondeterministic, commands, explanation };
}

/** The failure with its trace, after a comparison with a second run. */
async function confirmed({ first, other, isNearby, run }: Judged, explainer: Explainer): Promise<CaseOutcome> {
  return other === undefined || isNearby ? withTrace(first, () => explainer.record(run)) : compared(first, other);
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

function withTlc(plain: Commands, checker: CrossChecker | undefined): Commands {
  if (checker === undefined) return plain;
  const flags = shellCommand(checker.flags);
  const reproduce = `${plain.reproduce} ${flags}`;
  return plain.shrink === undefined ? { reproduce } : { reproduce, shrink: `${plain.shrink} ${flags}` };
}

/** How the run of the given case differs from the saved one. */
async function differenceOf(
  outcome: CaseOutcome,
  other: CaseOutcome | undefined,
  request: Request,
): Promise<Pick<Replayed, 'differs' | 'changedFiles'>> {
  const { log, files = {} } = request.before.file ?? {};
  if (log === undefined || !outcome.completed) return {};
  // A run that passes has no trace.
  const { trace, run } = outcome.trace.length > 0 ? outcome : (other ?? (await record(request.before.run, request)));
  const differs = firstDifference(log, logOf(trace).slice(0, log.length));
  const changedFiles = Object.entries(run.files ?? {}).flatMap(([path, digest]) =>
    Object.hasOwn(files, path) && files[path] !== digest ? [path] : [],
  );
  return { ...(differs === undefined ? {} : { differs }), ...(changedFiles.length === 0 ? {} : { changedFiles }) };
}

function otherOriginOf(file: CaseFile | undefined): Pick<Replayed, 'savedBy'> {
  if (file === undefined) return {};
  const { origin: saved = null } = file;
  return saved === null || originDifferences(saved, currentOrigin()).length > 0 ? { savedBy: saved } : {};
}
