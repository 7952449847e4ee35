/** A short result of a case, sufficient to decide whether two cases fail in the same way. */
import type { Run, Verdict } from '../../src/core/run.js';
import type { Horizon, Moment } from './horizon.js';
import { signatureOf, THROWN_AT } from './signature.js';

export interface CaseVerdict {
  readonly verdict: Verdict;
  /** The first violated invariant. */
  readonly invariant: string | null;
  readonly signature: string;
  /** Empty if the run did not complete. */
  readonly traceHash: string;
  readonly events: number;
  /** Digest of the effects, see `EffectsHash`. Empty if the run did not complete. */
  readonly effects: string;
  /** Where the run ended. Absent if it did not complete. */
  readonly end?: Moment;
  /** What the run has cost, see `WorkBudget`. Absent if it did not complete. */
  readonly work?: number | undefined;
  /** A horizon has ended the run before any failure. It counts as a pass, but might have failed later. */
  readonly isCut?: true;
}

/** The earlier result with which a later run of the same case is compared. */
export type Expected = Pick<CaseVerdict, 'verdict' | 'invariant' | 'signature' | 'traceHash'>;

export const expectedOf = ({ verdict, invariant, signature, traceHash }: Expected): Expected => ({
  verdict,
  invariant,
  signature,
  traceHash,
});

type Judged = Pick<Run, 'verdict' | 'violations' | 'reason' | 'traceHash' | 'events'> & Partial<Moment>;

export function verdictOf(run: Judged, effects = ''): CaseVerdict {
  const { verdict, violations, traceHash, events, simMicros = 0, traceEvents = 0 } = run;
  const end = traceEvents === 0 ? {} : { end: { simMicros, traceEvents } };
  return { verdict, invariant: violations[0]?.invariant ?? null, signature: signatureOf(run), traceHash, events, effects, ...end };
}

/** The verdict of a run that had this horizon, if any. */
export const verdictWithin = (verdict: CaseVerdict, horizon: Horizon | undefined): CaseVerdict =>
  horizon?.isPassed === true ? { ...verdict, verdict: 'pass', invariant: null, signature: 'pass', isCut: true } : verdict;

/**
 * These verdicts name no invariant, so the reason distinguishes their failures. The reasons of the other verdicts (what has not converged,
 * what came from outside the simulation) differ from case to case.
 */
const DISTINGUISHED_BY_REASON: readonly Verdict[] = ['crash', 'unknown'];

/**
 * Whether two failures violate the same invariant. Without a violation, verdict and, where it distinguishes failures, reason must be the
 * same. All assertions are one invariant, so their messages distinguish them.
 */
export function failsAlike(one: Failure, other: Failure): boolean {
  if (one.verdict === 'pass' || one.verdict !== other.verdict || one.invariant !== other.invariant) return false;
  if (one.invariant === 'assert') return areSimilar(one.signature, other.signature);
  return (
    one.invariant !== null ||
    !DISTINGUISHED_BY_REASON.includes(one.verdict) ||
    one.signature === other.signature ||
    isSameThrow(one.signature, other.signature)
  );
}

type Failure = Pick<CaseVerdict, 'verdict' | 'invariant' | 'signature'>;

/** A message may quote values, which change as a case shrinks. So it suffices that half of the words of the shorter one are in the other. */
function areSimilar(one: string, other: string): boolean {
  const wordsOf = (signature: string): ReadonlySet<string> => new Set(signature.match(/\p{L}+/gu)?.slice(1));
  const [words, others] = [wordsOf(one), wordsOf(other)];
  if (words.size === 0 || others.size === 0) return words.size === others.size;
  return 2 * [...words].filter((word) => others.has(word)).length >= Math.min(words.size, others.size);
}

/** Whether one signature is the other without the line that threw. */
const isSameThrow = (one: string, other: string): boolean =>
  one.startsWith(`${other}${THROWN_AT}`) || other.startsWith(`${one}${THROWN_AT}`);
