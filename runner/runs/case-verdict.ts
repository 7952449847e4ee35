/** A short result of a case, sufficient to decide whether two cases fail in the same way. */
import { checkIdentity, type FailedCheck, shortDigest } from '../../src/core/failure-identity.js';
import type { Spelling } from '../../src/core/message-form.js';
import type { Case, Run } from '../../src/core/run.js';
import { hostsOf } from '../../src/core/scenario-mode.js';
import { placeOf } from '../../src/node/places/place.js';
import type { Expected } from '../cases/expected.js';
import { FORMER_SPELLING } from '../stored/accepted.js';
import type { Horizon, Moment } from './horizon.js';
import { haveLikeSignatures, signatureOf } from './signature.js';

export interface CaseVerdict extends Expected {
  /** Its identity under `FORMER_SPELLING`, which a stored case may have, if that is another one. */
  readonly formerIdentity?: string;
  readonly events: number;
  /** Digest of the effects, see `EffectsHash`. Empty if the run did not complete. */
  readonly effects: string;
  /** Where the run ended. Absent if it did not complete. */
  readonly end?: Moment;
  /** Those that the run has generated, or has taken from its case. */
  readonly calls?: NonNullable<Case['calls']>;
  /** What the run has cost, see `WorkBudget`. Absent if it did not complete. */
  readonly work?: number | undefined;
  /** A horizon has ended the run before any failure. It counts as a pass, but might have failed later. */
  readonly isCut?: true;
  /** It was cut because it had not converged within `Moment.patienceMicros`. */
  readonly isStalled?: true;
  /** A digest of what the failure says, with its values. Absent for a pass. */
  readonly wording?: string;
  /** Only one check has judged the run, so another one might have failed first. `effects` says nothing then. */
  readonly isScreened?: true;
}

export type { Expected };

export const expectedOf = ({ verdict, invariant, identity, signature, traceHash }: Expected): Expected => ({
  verdict,
  invariant,
  ...(identity === undefined ? {} : { identity }),
  signature,
  traceHash,
});

type FailedRun = Pick<Run, 'verdict' | 'violations' | 'reason' | 'thrown' | 'uncaught'> & Partial<Pick<Run, 'case' | 'otherHosts'>>;
type Judged = FailedRun & Pick<Run, 'traceHash' | 'events'> & Partial<Moment>;

export function verdictOf(run: Judged, effects = ''): CaseVerdict {
  const { verdict, violations, traceHash, events, simMicros = 0, traceEvents = 0 } = run;
  const end = traceEvents === 0 ? {} : { end: { simMicros, traceEvents } };
  const invariant = violations[0]?.invariant ?? null;
  const calls = run.case?.calls;
  const identity = identityOf(run);
  const formerIdentity = identityOf(run, FORMER_SPELLING);
  return {
    verdict,
    invariant,
    identity,
    ...(formerIdentity !== undefined && formerIdentity !== identity && { formerIdentity }),
    signature: signatureOf(run),
    traceHash,
    events,
    effects,
    ...end,
    ...(verdict !== 'pass' && { wording: wordingOf(run) }),
    ...(calls && { calls }),
  };
}

const wordingOf = ({ violations: [first], reason = '' }: FailedRun): string =>
  shortDigest(first === undefined ? reason.split('\n    at ', 1) : [first.expected, first.seen]);

/** The verdict of a run that had this horizon, if any. */
export const verdictWithin = (verdict: CaseVerdict, horizon: Horizon | undefined): CaseVerdict =>
  horizon?.isPassed === true
    ? { ...verdict, verdict: 'pass', invariant: null, signature: 'pass', isCut: true, ...(horizon.isStalled && { isStalled: true }) }
    : verdict;

/** Without a violation, the verdict is the check. */
export function failedCheckOf({ verdict, violations: [first], reason = '', thrown, uncaught, case: run }: FailedRun): FailedCheck {
  if (first !== undefined) return first;
  const place = verdict === 'crash' ? placeOf({ stack: reason }, reason.split('\n    at ')[0], run?.calls !== undefined) : undefined;
  return { invariant: verdict, seen: reason, ...(uncaught && { uncaught }), ...(place && { place, finding: thrown ?? '' }) };
}

/** The id of the invariant that a failure violates, or else its verdict. See `Variation.onlyCheck`. */
export const checkOf = ({ verdict, invariant }: CaseVerdict): string => (verdict === 'violation' ? (invariant ?? verdict) : verdict);

/** Each stands for any number of checks. */
const UNNAMED: readonly string[] = ['assert', 'crash', 'unknown'];

/** Undefined for a pass, and if only its message says what has failed, as for an error with none of the user's code on its stack. */
export function identityOf(run: FailedRun, spelling?: Spelling): string | undefined {
  const check = failedCheckOf(run);
  if (run.verdict === 'pass' || (UNNAMED.includes(check.invariant) && (check.place ?? check.finding) === undefined)) return undefined;
  return checkIdentity(
    check,
    run.case === undefined ? [] : hostsOf(run.case),
    spelling,
    spelling === FORMER_SPELLING ? [] : run.otherHosts,
  );
}

type Failure = Pick<CaseVerdict, 'verdict' | 'invariant' | 'identity' | 'formerIdentity' | 'signature'>;

/** The one comparison of failures, for the needs of groups, shrinking, explanations and `replay`. */
export function failsAlike(one: Failure, other: Failure): boolean {
  if (one.verdict === 'pass' || one.verdict !== other.verdict) return false;
  if (one.identity !== undefined && other.identity !== undefined)
    return one.identity === other.identity || one.identity === other.formerIdentity || one.formerIdentity === other.identity;
  const check = one.invariant ?? one.verdict;
  return one.invariant === other.invariant && (!UNNAMED.includes(check) || haveLikeSignatures(check, one.signature, other.signature));
}
