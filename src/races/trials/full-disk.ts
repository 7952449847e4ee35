/** What it means if a disk of the declared size has run full in a trial that went wrong. */
import { isConflict } from '../judge/statuses.js';
import type { Result } from '../observation.js';
import type { Trial } from '../trial.js';
import type { KnownProblem } from './known-problem.js';
import type { Objection, Problem } from './planned-trial.js';
import type { TrialKind } from './trial-kind.js';

export const FULL_DISK = {
  level: 'error',
  kind: 'full disk',
  id: 'full-disk',
  says: "needed more space than 'diskBytes' together",
  label: 'with a full disk',
  scope: 'service',
  remedy: 'Limit how many requests use the disk at a time, and let the others wait or get 503. Or stream the data without a file.',
} as const satisfies KnownProblem;

const LEFTOVERS = {
  ...FULL_DISK,
  level: 'warning',
  kind: 'full disk after a kill',
  id: 'leftovers',
  says: 'left files that took the space which later work needed',
  remedy: 'Remove leftover temporary files when the app starts. This is harmless if each restart gets an empty disk.',
} as const satisfies KnownProblem;

export const isOfFullDisk = (problem: Problem): problem is KnownProblem => problem === FULL_DISK || problem === LEFTOVERS;

/** An app may rightly answer 503 when it finds the disk full. */
export const failsForGood = (result: Result): boolean => result.status >= 500 && !isConflict(result);

/** Names an objection after the full disk, since the usual remedies, such as a transaction, would not help. */
export function withFullDisk(objection: Objection, { kind }: Trial, { isRace }: TrialKind): Objection {
  if (kind === 'kill') return { ...objection, problem: LEFTOVERS };
  const isWrong = objection.problem.level === 'error' || objection.outcome.results.some(failsForGood);
  return isRace && isWrong ? { ...objection, problem: FULL_DISK } : objection;
}
