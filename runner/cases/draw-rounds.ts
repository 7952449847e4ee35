/** How many rounds a seed has, and how the faults of each become part of one case. */
import type { Random } from '../../src/core/ports.js';
import { ROUNDS_MAX, type Timing } from '../../src/core/rounds.js';
import type { FaultDraw } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import { modeOf } from '../../src/core/scenario-mode.js';
import { UsageError } from '../../src/core/usage-error.js';

export type WithRounds = Pick<Scenario, 'id' | 'rounds' | 'isOpenEnded' | 'leadsPhases'>;

const isCount = (count: unknown): boolean => typeof count === 'number' && Number.isInteger(count) && count >= 1 && count <= ROUNDS_MAX;

export const listsRounds = (rounds: unknown): rounds is readonly number[] =>
  Array.isArray(rounds) && rounds.length > 0 && rounds.every(isCount);

/** Undefined for one round. Throws UsageError if the scenario cannot have rounds. */
export function drawRounds(random: Random, scenario: WithRounds): number | undefined {
  const { id, rounds } = scenario;
  if (rounds === undefined) return undefined;
  const { isDiscovered, phasesLedBy } = modeOf(scenario);
  if (isDiscovered || phasesLedBy === 'client') {
    throw new UsageError(
      `scenario '${id}' cannot have rounds beside isOpenEnded or leadsPhases, since its program runs only once; remove one of them`,
    );
  }
  const count = random.fork('rounds').pick<number>(rounds);
  return count === 1 ? undefined : count;
}

/** Moves the faults of each round to its time. In later rounds, the number of an episode begins with the round, as in `crash/kill#2-1`. */
export function faultsOfRounds(
  { rounds = 1, chaosMicros }: Timing,
  drawRound: (round: number) => readonly FaultDraw[],
): readonly FaultDraw[] {
  return Array.from({ length: rounds }, (_, before) =>
    drawRound(before + 1).map((fault) => ({
      ...fault,
      label: before === 0 ? fault.label : fault.label.replace(/#(?=[^#]*$)/, `#${before + 1}-`),
      params: { ...fault.params, startMicros: before * chaosMicros + Math.min(fault.params.startMicros, chaosMicros - 1) },
    })),
  ).flat();
}
