/** Studies the requests of a finding of `races` again, and plays every trial of the same kind with them, wherever it holds them today. */
import { counted } from '../../reports/text.js';
import { isServerError } from '../../src/core/real-servers.js';
import type { Run } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { describedName } from '../../src/races/derived-requests.js';
import { requestsAmong } from '../../src/races/setup-points.js';
import { hasMissedItsHold, planOf } from '../../src/races/scenario.js';
import type { Trial } from '../../src/races/trial.js';
import { playerOf } from '../../src/races/trials/lookup.js';
import type { CaseFile } from '../cases/case.js';
import type { Project } from '../cases/project.js';
import { type Expected, failsAlike, verdictOf } from '../runs/case-verdict.js';
import { acceptedPathOf, readAccepted } from '../files/accepted.js';
import type { Found } from '../races/findings.js';
import { withAcceptance } from '../races/report-of.js';
import { Runs, Stopped } from '../races/running/runs.js';
import { Threads } from '../races/running/threads.js';
import { Explorer } from '../races/search/explorer.js';
import type { Share } from '../races/sharing/share.js';
import type { Recheck, RecheckWatching } from '../campaigns/recheck/recheck.js';

/** The default of `races`. */
const TRIPLES = 20;

const namesOf = ({ sent }: Trial): readonly string[] => [...new Set(sent.map(({ name }) => name))].sort();

/** Selects the trials of one kind that send the same requests. */
class SameTrials implements Share {
  readonly fraction = 1;
  played = 0;
  readonly #saved: Trial;

  constructor(saved: Trial) {
    this.#saved = saved;
  }

  readonly select: Share['select'] = ({ plannedTrials }) => plannedTrials.filter(({ trial }) => this.#isSame(trial));

  onResult(): void {
    this.played++;
  }

  #isSame(trial: Trial): boolean {
    if (playerOf(trial) !== playerOf(this.#saved) || trial.sent.length > Math.max(2, this.#saved.sent.length)) return false;
    const names = namesOf(trial);
    const saved = namesOf(this.#saved);
    // Races of three are planned from the pairs among them.
    return this.#saved.sent.length > 2 ? names.every((name) => saved.includes(name)) : names.join('\n') === saved.join('\n');
  }
}

/**
 * For a case without an identity: such as `left a state that no serial order leaves`. The requests before it may be in
 * another order, and the data after it renamed.
 */
function storedProblem({ signature }: Expected, names: readonly string[]): string {
  const [sentence = ''] = signature.split(' | ');
  const isOfSubject = (word: string): boolean =>
    word === 'and' || word.includes('#') || names.some((name) => name.split(' ').includes(word));
  return sentence
    .split(' ')
    .filter((word) => !isOfSubject(word))
    .join(' ');
}

/** @param passed the run of the saved case */
export async function searchSameTrials(
  file: CaseFile,
  passed: Run,
  project: Project,
  { signal, budgetMs }: RecheckWatching,
): Promise<Recheck> {
  const endMs = performance.now() + (budgetMs ?? Number.POSITIVE_INFINITY);
  let isOver = false;
  const { trial } = planOf(file.case.workload);
  const names = namesOf(trial);
  const accepted = await readAccepted(acceptedPathOf(project.moduleOf(file.case.scenario) ?? ''));
  const share = new SameTrials(trial);
  const ending = new AbortController();
  const threads = new Threads({ ...project.workers, workers: 1, signal: AbortSignal.any([signal, ending.signal]) });
  const seed = Number(file.case.seed);
  const runs = new Runs({
    seed,
    isOver: () => (isOver = performance.now() > endMs),
    execute: (order, onBegin) => threads.execute(order, onBegin),
  });

  const hasSameProblem = ({ recorded }: Found): boolean => {
    const saved = file.expected;
    const now = verdictOf(recorded.run);
    // A crash that an edit has moved to other code is still no fix.
    if (saved.verdict !== 'violation' || now.verdict !== 'violation') return saved.verdict === now.verdict;
    return saved.identity === undefined ? storedProblem(saved, names) === storedProblem(now, names) : failsAlike(saved, now);
  };
  const isOpenError = (found: Found): boolean =>
    found.finding.level === 'error' && withAcceptance(found, explorer.findings.all, accepted).accepted === undefined;
  const explorer: Explorer = new Explorer(runs, {
    seed,
    only: [...new Set([...names.map(describedName), ...requestsAmong(trial.before)])],
    triples: trial.sent.length > 2 ? TRIPLES : 0,
    workers: 1,
    isCold: false,
    share,
    onFinding: (found) => (hasSameProblem(found) ? Promise.reject(new Stopped('it was found')) : Promise.resolve()),
  });
  const subject = names.length === 0 ? 'the service' : names.join(' and ');
  try {
    await explorer.explore();
  } catch (error) {
    if (error instanceof UsageError || isServerError(error))
      return { tried: `the search of ${subject} could not be repeated: ${error.message}`, runs: 0, otherFailures: [] };
    if (!(error instanceof Stopped)) throw error;
  } finally {
    ending.abort();
    await threads.end();
  }

  const { all } = explorer.findings;
  const hasMissed = hasMissedItsHold(passed);
  // After a missed hold, nothing shows that the saved bug is fixed, so any error of these trials may be it.
  const found = all.find(hasSameProblem) ?? (hasMissed ? all.find(isOpenError) : undefined);
  const otherFailures = all.filter((one) => one !== found).map(({ finding }) => finding.id);
  if (found === undefined && isOver)
    return { tried: `${counted(share.played, 'trial')}; then the time ran out`, runs: share.played, isTooShort: true, otherFailures };
  if (found === undefined && share.played === 0) {
    const none = `a new search has no trial of this kind for ${subject}`;
    if (hasMissed) return { tried: `the app no longer sends the message that the case aims at, and ${none}`, runs: 0, otherFailures };
    return { tried: `only the saved trial, because ${none}`, runs: 1, otherFailures };
  }
  const tried = `${counted(share.played, 'trial')} of the same kind, in a new search of ${subject}`;
  return { tried, runs: share.played, otherFailures, ...(found && { failing: found.recorded.run.case }) };
}
