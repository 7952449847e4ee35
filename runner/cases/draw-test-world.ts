/**
 * What a seed chooses for the function of a simulation itself: its faults, its time of day, the speed of its machines, and the turn of what it
 * leaves pending.
 */
import type { Fault } from '../../src/core/fault.js';
import type { Micros, Random } from '../../src/core/ports.js';
import type { Case, FaultDraw, Profile } from '../../src/core/run.js';
import { modeOf } from '../../src/core/scenario-mode.js';
import type { Budget, Capability } from '../../src/core/seams.js';
import { SECOND } from '../../src/core/time.js';
import { lateTurnOf, TEST_HOST } from '../../src/simulation-api/discovery.js';
import type { DrawableScenario } from './case.js';
import { onServers } from './dormant-faults.js';

const DAY: Micros = 86_400 * SECOND;
/** Code that reads a clock twice tends to fail where a second, a minute, an hour or a day ends. */
const PERIODS: readonly Micros[] = [SECOND, SECOND, 60 * SECOND, 3_600 * SECOND, DAY, DAY];
/** The most time from the start to such an end: a few reads of a clock, a few turns of the loop, or a short wait. */
const LEADS_MICROS: readonly Micros[] = [4, 4, 60, 2_000, 50_000];
/** Episodes on the test are numbered from here, after those on other hosts and at steps. */
const TEST_EPISODES = 900;
const OF_A_PAUSE: readonly Capability[] = ['process', 'schedule', 'simulation', 'clock'];

function drawTimeOfDay(random: Random, chaosMicros: Micros): Micros {
  if (random.chance(1, 3)) return random.int(DAY);
  // At the start of a millisecond, a timer that is early by any time shows in `Date.now()`.
  if (random.chance(1, 4)) return SECOND * random.int(DAY / SECOND);
  const period = random.pick(PERIODS);
  const end = period * random.between(1, DAY / period);
  return Math.max(0, end - random.between(1, random.pick([...LEADS_MICROS, chaosMicros])));
}

export function drawTestWorld(
  random: Random,
  scenario: DrawableScenario,
  chaosMicros: Micros,
): Pick<Case, 'lateMicros' | 'timeOfDayMicros' | 'pausesInCallbacks'> {
  if (scenario.auditBaseline === undefined) return {};
  return {
    ...lateTurnOf(scenario),
    timeOfDayMicros: drawTimeOfDay(random.fork('time of day'), chaosMicros),
    ...(random.fork('pauses').chance(1, 2) && { pausesInCallbacks: true }),
  };
}

/** One seed in so many has machines without any delay of their own. Such a seed has few events at the same time. */
const FAST_ONE_IN = 5;

/** Whether the seed has the speed of an idle real machine, on which several calls share a millisecond. */
export const drawsFastMachines = (random: Random, scenario: DrawableScenario): boolean =>
  scenario.auditBaseline !== undefined && random.chance(1, FAST_ONE_IN);

/** Faults of timers and of the disk, and pauses. The test is never killed. */
function reachesTest({ seam, needs, effects = [] }: Fault): boolean {
  if (seam === 'timer' || seam === 'disk') return needs.length === 1;
  return effects.includes('pause') && seam === undefined && needs.every((need) => OF_A_PAUSE.includes(need));
}

/** Most faults of disks end a test that does not expect them, and most pauses miss a short one. */
const oneInOf = ({ seam }: Fault): number => (seam === 'disk' ? 8 : seam === 'timer' ? 2 : 3);

/** @param candidates the faults that the budget allows. With `isNamed`, each of them is wanted. */
export function drawTestFaults(
  random: Random,
  scenario: DrawableScenario,
  { budget, profile, isNamed }: { readonly budget: Budget; readonly profile: Profile; readonly isNamed: boolean },
  candidates: (budget: Budget) => readonly Fault[],
): FaultDraw[] {
  // The function of a workload has returned when the faults begin.
  const isReached = scenario.auditBaseline !== undefined && modeOf(scenario).phasesLedBy === 'simulator';
  if (!isReached || (profile === 'none' && !isNamed)) return [];
  // Where there are servers, most seeds are for them alone.
  if (budget.nodes.length > 0 && profile !== 'all' && random.fork('in').chance(2, 3)) return [];
  const own: Budget = { ...budget, nodes: [TEST_HOST], downMax: 1, lyingDisksMax: 0, lyingDisks: [] };
  return candidates(own).flatMap((fault) => {
    if (!reachesTest(fault) || fault.chooseSteps !== undefined) return [];
    const ofFault = random.fork(fault.id);
    const isIn = isNamed || profile === 'all' || ((fault.core || profile !== 'calm') && ofFault.fork('in').chance(1, oneInOf(fault)));
    if (!isIn) return [];
    // A short function would miss most episodes.
    const isThroughout = fault.seam !== undefined && ofFault.fork('throughout').chance(2, 3);
    const params = { ...fault.draw(ofFault, own), ...(isThroughout && { startMicros: 0, durationMicros: budget.chaosMicros }) };
    return onServers({ id: fault.id, label: `${fault.id}#${TEST_EPISODES + 1}`, params }, fault, scenario, isNamed);
  });
}
