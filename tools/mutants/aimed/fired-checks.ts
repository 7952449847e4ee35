/** Runs a seed with a planted defect. */
import { find } from '../../../runner/cases/catalogue.js';
import { draw } from '../../../runner/cases/draw.js';
import { simulateCase } from '../../../runner/runs/simulate-case.js';
import { catalogue } from '../../../scenarios/kelpie-catalogue.js';
import type { Edit } from '../../../src/core/known-bug.js';

/** Ends the run of a mutant that loops. Correct runs of a crowded seed can exceed 200,000. */
const EVENTS_MAX = 500_000;

/** The invariants and specs that a run violates if none of them ends it, or else its verdict. None if it passes. */
export async function firedChecks(scenario: string, seed: number, edits: readonly Edit[] = []): Promise<readonly string[]> {
  const bug = { id: 'planted', summary: 'a planted defect', edits };
  const drawn = draw(seed, find('scenario', catalogue.scenarios, scenario), { faults: catalogue.faults });
  const run = { ...drawn, limits: { ...drawn.limits, events: EVENTS_MAX }, ...(edits.length > 0 && { bug: bug.id }) };
  const simulated = await simulateCase(run, { ...catalogue, bugs: [bug] }, { outlastsViolations: true });
  if (typeof simulated === 'string') throw new Error(simulated);
  const { verdict, violations } = simulated.run;
  if (violations.length > 0) return violations.map(({ invariant }) => invariant);
  return verdict === 'pass' ? [] : [verdict];
}
