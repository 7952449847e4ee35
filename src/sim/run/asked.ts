/** What a simulation has asked for in one run, and whether it has happened. */
import type { Asked, Case, Caveat, FaultDraw } from '../../core/run.js';

const NO_FAULT = `No fault acted in any run, although the option 'faults' asks for some. Run more seeds, or start the system with sim.host.`;

/** The id under which a run with faults says whether one has acted. */
export const FAULTS_ACT = 'faults';

/** The id of a passing run before the seeds. Commands report its failure only if no seed fails. */
export const FIRST_RUN_PASSES = 'first-run-passes';

export const askedFaults = ({ profile }: Case, hasFired: boolean): readonly Asked[] =>
  profile === 'none' ? [] : [{ id: FAULTS_ACT, ...(!hasFired && { missing: NO_FAULT }) }];

/** Whether each fault that the user has named, and that waits for a target, has found one. */
export function askedTargets({ faults }: Case, awake: readonly FaultDraw[]): readonly Asked[] {
  const named = new Set(faults.filter(({ dormant }) => dormant?.named === true).map(({ id }) => id));
  const withTarget = [...awake, ...faults.filter(({ dormant }) => dormant === undefined)].map(({ id }) => id);
  return [...named].map((id) => {
    const missing = `The fault ${id} had nothing to act on in any run: no host used what it affects, or no host keeps running. Remove it from faults, or run more seeds.`;
    return { id: `fault/${id}`, ...(!withTarget.includes(id) && { missing, isRequired: true }) };
  });
}

/** See `Stage.judged`. */
export const askedCheck = (check: string, nothing: Caveat | undefined): Asked => ({
  id: `check/${check}`,
  ...(nothing && { missing: nothing.text, isCheck: true }),
});

/** Notes it by its id. What has happened once stays so. */
export function noteAsked(known: Map<string, Asked>, asked: Asked): void {
  const before = known.get(asked.id);
  if (before === undefined || before.missing !== undefined) known.set(asked.id, asked);
}
