/** What a failure may need of a case besides its faults. A rerun leaves one out by naming it in `disabled`. */
import { ABSENCES, absencesOf } from './absence-kinds.js';

/** The names are part of the ids of accepted groups, so they never change. `words` follows "needs". */
export const PLANNED_NEEDS = {
  ...ABSENCES,
  'previous-version': { words: 'the previous version' },
  rollout: { words: 'a rollout' },
} as const;

type PlannedNeed = keyof typeof PLANNED_NEEDS;

export const isPlannedNeed = (name: string): name is PlannedNeed => Object.hasOwn(PLANNED_NEEDS, name);

export function plannedNeedsOf(run: {
  readonly workload: Parameters<typeof absencesOf>[0];
  readonly rollout?: object;
}): readonly PlannedNeed[] {
  return [...absencesOf(run.workload), ...(run.rollout === undefined ? [] : (['previous-version', 'rollout'] as const))];
}
