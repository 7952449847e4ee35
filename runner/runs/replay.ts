/** Compares a run with an earlier result of the same case. */
import { masked } from '../../reports/credentials.js';
import type { Run } from '../../src/core/run.js';
import { type Expected, failsAlike, verdictOf } from './case-verdict.js';
import { signatureOf, unmaskedSignatureOf } from './signature.js';

/**
 * `reproduced`: the same events and the same verdict. `drifted`: the same verdict after other events. `changed`: it fails in another way.
 * `gone`: it passes.
 */
export type ReplayOutcome = 'reproduced' | 'drifted' | 'changed' | 'gone';

export interface Replayed {
  readonly outcome: ReplayOutcome;
  /** The outcome in one sentence. */
  readonly explanation: string;
  /** The first difference from the saved log. Absent if there is none, or no log. */
  readonly differs?: FirstDifference;
  /** Files of the project that the programs read, and that have changed since the case was saved. Absent if there are none. */
  readonly changedFiles?: readonly string[];
}

export interface FirstDifference {
  /** Line of the log, from 1. */
  readonly line: number;
  /** Null if that run had ended already. */
  readonly before: string | null;
  readonly now: string | null;
}

export function judgeReplay(expected: Expected, run: Run): Replayed {
  const sameEvents = expected.traceHash === run.traceHash;
  const hashes = `trace hash ${run.traceHash || 'none'}, before ${expected.traceHash || 'none'}`;
  const what = expected.invariant === 'assert' ? 'the failure' : (expected.invariant ?? expected.signature);
  if (run.verdict === 'pass' && expected.verdict !== 'pass') {
    const why = sameEvents ? 'the same events are no longer judged a failure' : 'other events happen now';
    const limit = (run.caveats ?? []).length > 0 ? '. Its caveat limits what this pass shows' : '';
    return { outcome: 'gone', explanation: `${what} is gone, the verdict is pass: ${why} (${hashes})${limit}` };
  }
  if (!failsAgain(expected, run)) {
    return { outcome: 'changed', explanation: `${what} is gone, and there is another failure: ${signatureOf(run)} (${hashes})` };
  }
  if (sameEvents) return { outcome: 'reproduced', explanation: `${what} again, after the same events (${hashes})` };
  const why = run.verdict === 'nondeterminism' ? 'the program is not deterministic' : 'the code or the version of Node.js has changed';
  return { outcome: 'drifted', explanation: `${what} again, after other events (${hashes}): ${why}` };
}

/** Whether the same invariant is violated again, not necessarily first. */
function failsAgain(expected: Expected, run: Run): boolean {
  if (run.verdict === 'pass') return expected.verdict === 'pass';
  const failures = run.violations.length === 0 ? [run] : run.violations.map((violation) => ({ ...run, violations: [violation] }));
  const verdicts = failures.flatMap((failure) => [verdictOf(failure), { ...verdictOf(failure), signature: unmaskedSignatureOf(failure) }]);
  return verdicts.some((verdict) => failsAlike(withoutLine(expected), withoutLine(verdict)));
}

/** An edit above a `throw` moves it. No other number is left in a signature. */
const withoutLine = (failure: Expected): Expected => ({ ...failure, signature: failure.signature.replace(/:\d+$/, '') });

/** The first line in which two logs differ. `saved` may be cut at its end, and masked. */
export function firstDifference(saved: readonly string[], now: readonly string[]): FirstDifference | undefined {
  const line = saved.findIndex((text, index) => text !== now[index] && masked(text) !== masked(now[index] ?? ''));
  if (line >= 0) return { line: line + 1, before: saved[line] ?? null, now: now[line] ?? null };
  return undefined;
}
