/**
 * Faults for `Scenario.aimsAt`. An episode at a random time seldom meets an operation that a run has five times, and lasting faults would
 * let no work get far enough for the others. So an aimed fault waits all through the chaos phase, and fires only once.
 */
import type { Fault } from '../../src/core/fault.js';
import type { Random } from '../../src/core/ports.js';
import type { FaultDraw } from '../../src/core/run.js';
import type { Budget, Seam } from '../../src/core/seams.js';
import type { Scenario } from '../../src/core/scenario.js';
import { UsageError } from '../../src/core/usage-error.js';

/** The chance of each fault, in eighths. A seed chooses one of these. */
const DENSITIES: readonly number[] = [0, 2, 3, 3, 3, 4];
/** Not always the first operation, but one of the first. */
const RATE = { numerator: 750, denominator: 1_000 };
/** Above the numbers of all other episodes. */
const EPISODE = 100_000;
const SEAMS: Readonly<Record<Seam, true>> = {
  packet: true,
  disk: true,
  database: true,
  service: true,
  connection: true,
  sql: true,
  redis: true,
  aws: true,
  sandbox: true,
  timer: true,
  step: true,
  schedule: true,
};

/** Throws UsageError for a name that is no injection point. */
export function checkAims({ id, aimsAt = [] }: Pick<Scenario, 'id' | 'aimsAt'>): void {
  const wrong = aimsAt.find((aim) => !Object.hasOwn(SEAMS, aim));
  if (wrong !== undefined)
    throw new UsageError(`'${wrong}' in the aimsAt of '${id}' is no injection point; choose from ${Object.keys(SEAMS).join(', ')}`);
}

/** In a random order, since the first fault of a case that gives a verdict takes the operation. */
export function drawAimed(random: Random, faults: readonly (readonly [Fault, Budget])[]): readonly FaultDraw[] {
  const density = random.fork('density').pick(DENSITIES);
  const ranked = faults.flatMap(([fault, budget]) => {
    const own = random.fork(fault.id);
    if (!own.chance(density, 8)) return [];
    const drawn = fault.draw(own.fork('params'), budget);
    const lasting = { ...drawn, startMicros: 0, durationMicros: budget.chaosMicros };
    const eager = { ...lasting, rate: RATE };
    const params = 'rate' in drawn && fault.check(eager) === undefined ? eager : lasting;
    const draw: FaultDraw = { id: fault.id, label: `${fault.id}#${EPISODE}`, params, once: true };
    return [{ draw, rank: own.int(2 ** 30) }];
  });
  return ranked.sort((a, b) => a.rank - b.rank).map(({ draw }) => draw);
}
