/** What a simulation has asked for in one run, and whether it has happened. */
import type { Asked, Case, Caveat, FaultDraw } from '../../core/run.js';
import type { Scenario } from '../../core/scenario.js';

const NO_FAULT = `No fault acted in any run, although the option 'faults' asks for some. Run more seeds, or start the system with sim.host.`;

/** The id under which a run with faults says whether one has acted. */
export const FAULTS_ACT = 'faults';

/** The id of a passing run before the seeds. Commands report its failure only if no seed fails. */
export const FIRST_RUN_PASSES = 'first-run-passes';

export const askedFaults = ({ profile }: Case, hasFired: boolean): readonly Asked[] =>
  profile === 'none' ? [] : [{ id: FAULTS_ACT, ...(!hasFired && { missing: NO_FAULT }) }];

/**
 * Whether each fault that a simulation names has found a target. One without any is dormant, or was not generated at all.
 * @param own its option `faults`. A flag may have replaced that, and a run with other faults shows that it has.
 */
export function askedTargets({ faults, profile }: Case, own: Scenario['faults'], awake: readonly FaultDraw[]): readonly Asked[] {
  const listed: readonly string[] = typeof own === 'object' && profile === 'swarm' ? own : [];
  const isReplaced = faults.some(({ id }) => !listed.includes(id));
  const dormant = faults.filter((fault) => fault.dormant?.named === true).map(({ id }) => id);
  const withTarget = [...awake, ...faults.filter((fault) => fault.dormant === undefined)].map(({ id }) => id);
  return [...new Set([...listed, ...dormant])].map((id) => {
    const isMissing = !withTarget.includes(id) && (dormant.includes(id) || !isReplaced);
    const missing = `The fault ${id} had nothing to act on in any run: no host used what it affects, or no host keeps running. Remove it from faults, or run more seeds.`;
    return { id: `fault/${id}`, ...(isMissing && { missing, isRequired: true }) };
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
