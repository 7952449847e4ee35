/** What a simulation has asked for in one run, and whether it has happened. */
import type { Asked, Case } from '../../core/run.js';

const NO_FAULT = `No fault acted in any run, although the option 'faults' asks for some. Run more seeds, or start the system with sim.host. Faults reach the function of a test only with defaults from '0.8' on.`;

export const askedFaults = ({ profile }: Case, hasFired: boolean): readonly Asked[] =>
  profile === 'none' ? [] : [{ id: 'faults', ...(!hasFired && { missing: NO_FAULT }) }];

/** The id of a passing run before the seeds. Commands report its failure only if no seed fails. */
export const FIRST_RUN_PASSES = 'first-run-passes';

/** Notes it by its id. What has happened once stays so. */
export function noteAsked(known: Map<string, Asked>, asked: Asked): void {
  const before = known.get(asked.id);
  if (before === undefined || before.missing !== undefined) known.set(asked.id, asked);
}
