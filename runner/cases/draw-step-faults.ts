/** Which seeds of a simulation place their faults at steps instead of at times, and how long their chaos phase is. */
import { drawRareSteps, rareSteps } from '../../faults/crash/rare-steps.js';
import { actionOfFault, EFFECT_OF_ACTION, faultOfAction, STEP_ACTIONS } from '../../faults/step-actions.js';
import type { Micros, Random } from '../../src/core/ports.js';
import type { Case, FaultDraw, Profile } from '../../src/core/run.js';
import type { Budget } from '../../src/core/seams.js';
import { modeOf } from '../../src/core/scenario-mode.js';
import type { DrawableScenario, DrawOptions } from './case.js';
import { effectLimitsIn, whyLeftOut, withServersFor } from './draw-effects.js';
import { type Fault, killsOnly } from '../../src/core/fault.js';
import { INNER_STEP_KINDS, STEP_WEIGHT } from '../../src/core/steps.js';

/** What a fault costs a workload besides its own length, while clients wait for their timeouts. */
const RECOVERY_MICROS: Micros = 10_000_000;
/** A run that never converges lasts for all of its chaos phase. */
const RECOVERIES_MAX = 12;
/** In these of ten seeds, faults come at steps. The others find what needs a bad network, disk or clock. */
const SEEDS_OF_TEN = 7;
/** Each other fault that chooses steps takes the place of `crash/rare-steps` in one of so many seeds. */
const TURN_ONE_IN = 10;

/** The actions whose faults the scenario has not left out. */
const keptActions = (faults: DrawOptions['faults']) =>
  STEP_ACTIONS.filter((action) => faults.some(({ id }) => id === faultOfAction('', { action, durationMicros: 0 }).id));

/** Moves kills from their times to steps. Their number and their lengths stay, so a test needs to survive no more than before. */
function killsAtSteps(random: Random, draws: readonly FaultDraw[], faults: DrawOptions['faults'], { steps }: Budget): readonly FaultDraw[] {
  const weight = STEP_WEIGHT * INNER_STEP_KINDS.reduce((sum, kind) => sum + (steps?.rare[kind] ?? 0), 0);
  if (weight === 0 || !random.fork('in').chance(SEEDS_OF_TEN, 10)) return draws;
  return draws.map((draw) => {
    const isKill = actionOfFault(draw.id) === undefined && faults.some((fault) => fault.id === draw.id && killsOnly(fault));
    const isMoved = isKill && draw.dormant === undefined && Array.isArray(draw.params['nodes']);
    return isMoved ? { ...draw, stepWeight: random.fork(draw.label).int(weight) } : draw;
  });
}

/**
 * The faults and the chaos phase of a seed. A list of faults that names a kill, a pause or an isolation gets just these at steps too.
 * Where that places no `crash/kill`, or the list names another kind of kill, most seeds move their own kills to steps.
 * Other scenarios than simulations get `crash/rare-steps` only by name, and the others that choose steps like any fault.
 * @param atTimes draws the other faults of the seed.
 */
export function withStepFaults(
  random: Random,
  scenario: DrawableScenario,
  budget: Budget,
  profile: Profile,
  { faults, only, chaosMicros: givenMicros }: DrawOptions,
  atTimes: () => readonly FaultDraw[],
): Pick<Case, 'faults' | 'chaosMicros'> {
  const { id } = rareSteps;
  const isPossible = budget.nodes.length > 0 && rareSteps.allowed?.(budget) !== false && faults.some((fault) => fault.id === id);
  const choosesSteps = only === undefined && (profile === 'swarm' || profile === 'beyond-budget');
  const movesKills = modeOf(scenario).isDiscovered && isPossible && !(choosesSteps && keptActions(faults).includes('kill'));
  const others = (): readonly FaultDraw[] => (movesKills ? killsAtSteps(random.fork('kills'), atTimes(), faults, budget) : atTimes());
  const lasting = (fault: Fault, durationMicros: Micros): FaultDraw => ({
    id: fault.id,
    label: `${fault.id}#1`,
    params: { ...fault.draw(random.fork(fault.id), budget), startMicros: 0, durationMicros },
  });
  const placing = modeOf(scenario).isDiscovered && budget.nodes.length > 0 ? faults.filter(({ places }) => places !== undefined) : [];
  const named = (micros: Micros): FaultDraw[] => placing.filter((one) => only?.includes(one.id)).map((one) => lasting(one, micros));
  const unchanged = (): Pick<Case, 'faults' | 'chaosMicros'> => ({
    faults: [...others(), ...named(budget.chaosMicros)],
    chaosMicros: budget.chaosMicros,
  });
  if (!modeOf(scenario).isDiscovered || !isPossible) return unchanged();
  const isNamed = only?.includes(id) === true;
  const actions = isNamed ? undefined : only?.flatMap((one) => actionOfFault(one) ?? []);
  const isWanted = actions === undefined ? profile === 'swarm' || profile === 'beyond-budget' : actions.length > 0;
  if (!isNamed && !(isWanted && budget.steps?.all !== 0 && random.fork('in').chance(SEEDS_OF_TEN, 10))) return unchanged();
  const limits = effectLimitsIn(scenario);
  const wanted = actions ?? (scenario.withoutFaults === undefined ? STEP_ACTIONS : keptActions(faults));
  const allowed = wanted.filter((action) => withServersFor([EFFECT_OF_ACTION[action]], budget, limits).nodes.length > 0);
  if (allowed.length === 0) return unchanged();
  const params = drawRareSteps(random.fork(id), budget, allowed);
  // Outages outlast timeouts however short the workload is. The phase still ends with the workload.
  const chaosMicros =
    givenMicros ?? budget.chaosMicros + 2 * params.longestMicros + Math.min(params.hitsMax, RECOVERIES_MAX) * RECOVERY_MICROS;
  const keepsOthers = only !== undefined || random.fork('others').chance(1, 6);
  const takesTurn = (fault: Fault): boolean =>
    whyLeftOut(fault, scenario) === undefined && random.fork(`turn of ${fault.id}`).chance(1, TURN_ONE_IN);
  const other = only === undefined ? placing.find(takesTurn) : undefined;
  const chooser =
    other === undefined ? { id, label: `${id}#1`, params: { ...params, durationMicros: chaosMicros } } : lasting(other, chaosMicros);
  return { faults: [...(keepsOthers ? others() : []), chooser, ...named(chaosMicros)], chaosMicros };
}
