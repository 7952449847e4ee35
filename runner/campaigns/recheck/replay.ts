/** Compares a run with an earlier result of the same case. */
import { masked } from '../../../reports/credentials.js';
import type { Origin } from '../../../reports/origin.js';
import type { Run } from '../../../src/core/run.js';
import type { Recheck } from './recheck.js';
import { type Expected, failsAlike, verdictOf } from '../../runs/case-verdict.js';
import type { LoggedComparison } from '../../runs/logged-run.js';
import { signatureOf } from '../../runs/signature.js';
import { MASK } from '../../../src/core/secrets/known-secrets.js';

/**
 * `reproduced`: the same events and the same verdict. `drifted`: the same verdict after other events. `changed`: it fails in another way.
 * `gone`: it passes, and so does the search around it. `unknown`: it passes, but nothing that could show the failure was tried.
 */
export type ReplayOutcome = 'reproduced' | 'drifted' | 'changed' | 'gone' | 'unknown';

export interface Replayed {
  readonly outcome: ReplayOutcome;
  /** The outcome in one sentence. */
  readonly explanation: string;
  /** What was searched because the saved case passes. */
  readonly recheck?: Pick<Recheck, 'tried' | 'runs' | 'otherFailures'>;
  /** The first difference from the saved log. Absent if there is none, or no log. */
  readonly differs?: FirstDifference;
  /** Files of the project that the programs read, and that have changed since the case was saved. Absent if there are none. */
  readonly changedFiles?: readonly string[];
  /** What saved the case, if that was another version, commit, Node or platform. Null if the file does not say. */
  readonly savedBy?: Origin | null;
  /** The command that replays the case on the Node that saved it, if the run differs and this is another. */
  readonly onLoggedNode?: string;
  /** The comparison of a seed with `--hash`. */
  readonly logged?: LoggedComparison;
}

export interface FirstDifference {
  /** Line of the log, from 1. */
  readonly line: number;
  /** Null if that run had ended already. */
  readonly before: string | null;
  readonly now: string | null;
}

const nameOf = ({ invariant, signature }: Expected): string => (invariant === 'assert' ? 'the failure' : (invariant ?? signature));

export function judgeReplay(expected: Expected, run: Run): Replayed {
  const sameEvents = expected.traceHash === run.traceHash;
  const hashes = `trace hash ${run.traceHash || 'none'}, before ${expected.traceHash || 'none'}`;
  const what = nameOf(expected);
  if (run.verdict === 'pass' && expected.verdict !== 'pass') {
    const why = sameEvents ? 'the same events are no longer judged a failure' : 'other events happen now';
    const limit = (run.caveats ?? []).length > 0 ? '. Its caveat limits what this pass shows' : '';
    return { outcome: 'gone', explanation: `${what} is gone, the verdict is pass: ${why} (${hashes})${limit}` };
  }
  if (!failsAgain(expected, run)) {
    return { outcome: 'changed', explanation: `${what} is gone, and there is another failure: ${signatureOf(run)} (${hashes})` };
  }
  if (sameEvents) return { outcome: 'reproduced', explanation: `${what} again, after the same events (${hashes})` };
  if (expected.traceHash === '')
    return { outcome: 'drifted', explanation: `${what} again; the case has no hash to compare its events with` };
  const why = run.verdict === 'nondeterminism' ? ': the program is not deterministic' : '';
  return { outcome: 'drifted', explanation: `${what} again, after other events (${hashes})${why}` };
}

/**
 * The outcome of a saved failure that passes now.
 * @param run of the failing case that the recheck has found, or else of the saved one.
 */
export function judgeRechecked(expected: Expected, run: Run, { tried, runs, otherFailures, isTooShort }: Recheck): Replayed {
  const recheck = { tried, runs, otherFailures };
  if (run.verdict !== 'pass') {
    const isAlike = failsAgain(expected, run);
    const how = isAlike ? `${nameOf(expected)} again` : `there is another failure: ${signatureOf(run)}`;
    const explanation = `${how}, in the nearby case above. The saved case passes, but only because its run has changed`;
    return { outcome: isAlike ? 'drifted' : 'changed', explanation, recheck };
  }
  if (isTooShort === true)
    return {
      outcome: 'unknown',
      explanation: 'the case passes, but the time ran out before the search could show a fix. Allow more with --budget',
      recheck,
    };
  if (runs > 0) return { ...judgeReplay(expected, run), recheck };
  const explanation = `the case passes, but that does not show a fix: ${tried}. Search again with the command that found it`;
  return { outcome: 'unknown', explanation, recheck };
}

/** The outcome of a case with these faults switched off. It is about this one run, so nothing nearby is tried. */
export function judgeWithout(labels: readonly string[], withFaults: Expected, run: Run): Replayed {
  const without = `without ${labels.join(' and ')}`;
  if (withFaults.verdict === 'pass' && run.verdict === 'pass')
    return { outcome: 'reproduced', explanation: `the case passes, with and ${without}` };
  if (withFaults.verdict === 'pass')
    return { outcome: 'changed', explanation: `the case passes, but fails ${without}: ${signatureOf(run)}` };
  const what = nameOf(withFaults);
  if (run.verdict === 'pass') return { outcome: 'gone', explanation: `${without}, ${what} is gone, and this run passes` };
  if (!failsAlike(withFaults, verdictOf(run)))
    return { outcome: 'changed', explanation: `${without}, ${what} is gone, and there is another failure: ${signatureOf(run)}` };
  return { outcome: withFaults.traceHash === run.traceHash ? 'reproduced' : 'drifted', explanation: `${what} again, even ${without}` };
}

/** The outcome of a seed whose run is not the logged one. The log does not say how that has failed. */
export function judgeOtherRun({ verdict, traceHash }: Run): Replayed {
  return verdict === 'pass'
    ? { outcome: 'unknown', explanation: `the seed passes, but after other events than were logged (trace hash ${traceHash})` }
    : { outcome: 'drifted', explanation: `the seed fails, after other events than were logged (trace hash ${traceHash || 'none'})` };
}

/** Whether the same invariant is violated again, not necessarily first. */
function failsAgain(expected: Expected, run: Run): boolean {
  if (run.verdict === 'pass') return expected.verdict === 'pass';
  const failures = run.violations.length === 0 ? [run] : run.violations.map((violation) => ({ ...run, violations: [violation] }));
  // The case may come from a machine on which a credential was not known as one.
  const saved = [expected, { ...expected, signature: masked(expected.signature, () => '#') }];
  return failures.some((failure) => saved.some((one) => failsAlike(one, verdictOf(failure))));
}

/** The first line in which two logs differ. `saved` may be cut at its end, and masked. */
export function firstDifference(saved: readonly string[], now: readonly string[]): FirstDifference | undefined {
  // The log may come from a machine on which other paths exist.
  const bare = (text: string): string => masked(text, () => MASK);
  const line = saved.findIndex((text, index) => text !== now[index] && bare(text) !== bare(now[index] ?? ''));
  if (line >= 0) return { line: line + 1, before: saved[line] ?? null, now: now[line] ?? null };
  return undefined;
}
