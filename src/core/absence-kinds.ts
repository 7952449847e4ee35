/** The ways in which a workload keeps a node away. They are operations of the case and no faults, but a failure may need them too. */

/** The names are part of the ids of accepted groups, so they never change. `words` follows "needs". */
export const ABSENCES = {
  'late-join': { operation: 'node-joins', option: 'lateJoins', words: 'a node that joins late' },
  'planned-restart': { operation: 'node-restarts', option: 'restarts', words: 'a planned restart' },
} as const;

export type AbsenceKind = keyof typeof ABSENCES;

export const isAbsenceKind = (name: string): name is AbsenceKind => Object.hasOwn(ABSENCES, name);

/** What this file reads of a `Workload`. */
interface Planned {
  readonly operations: readonly { readonly kind: string }[];
}

const KINDS: readonly AbsenceKind[] = Object.keys(ABSENCES).filter(isAbsenceKind);

export const absencesOf = (workload: Partial<Planned> | undefined): readonly AbsenceKind[] =>
  KINDS.filter((name) => workload?.operations?.some(({ kind }) => kind === ABSENCES[name].operation));

/** @param disabled names of absences, among those of faults */
export function withoutAbsences<Workload extends Planned>(workload: Workload, disabled: readonly string[] = []): Workload {
  const omitted: readonly string[] = disabled.filter(isAbsenceKind).map((name) => ABSENCES[name].operation);
  return omitted.length === 0 ? workload : { ...workload, operations: workload.operations.filter(({ kind }) => !omitted.includes(kind)) };
}
