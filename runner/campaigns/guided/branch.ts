/**
 * Makes a case that repeats a run up to a moment, and has other faults from there on. Its seed and its earlier faults stay. The new faults
 * are of the kinds that a drawn case of the same storm has, so a branch gets none that its seeds could not.
 */
import type { Fault } from '../../../src/core/fault.js';
import type { Micros, Random } from '../../../src/core/ports.js';
import type { Case, FaultDraw } from '../../../src/core/run.js';
import { modeOf } from '../../../src/core/scenario-mode.js';
import { type DrawableScenario, draw, limitsOf } from '../../cases/draw.js';
import type { Prefix } from './corpus.js';

export interface Material {
  readonly scenario: DrawableScenario;
  readonly faults: readonly Fault[];
  /** Other drawn cases of the storm, of the same scenario. */
  readonly donors: readonly Case[];
}

/** Labels name random streams. These numbers are above those of seeds and of placed faults. */
const EPISODES = [1_000, 999_999_999] as const;
/** With these, `crash/rare-steps` hits about the next step, or one of the next few. */
const AT_ONCE_ONE_IN: readonly number[] = [1, 3];
/** An outage that a branch ends early does so within one of these times. */
const SOON_MICROS: readonly Micros[] = [1, 1_000, 100_000];
const TIMED_EPISODES_MAX = 3;

/** Undefined if the donors have no fault to add. */
export function branchOf(prefix: Prefix, random: Random, material: Material): Case | undefined {
  const { scenario, faults, donors } = material;
  const chooses = ({ id }: FaultDraw): boolean => faults.some((fault) => fault.id === id && fault.chooseSteps !== undefined);
  const kept = faultsUpTo(prefix, random).filter((fault) => !chooses(fault));
  const donor = donors.find((one) => one.faults.some(chooses)) ?? donors[0];
  if (donor === undefined) return undefined;
  const chooser = donor.faults.find(chooses);
  const added = chooser === undefined ? atTimes(prefix, kept, donor, random, material) : atSteps(prefix, chooser, random);
  if (added.length === 0) return undefined;
  const parent = prefix.case;
  // The chaos phase of a simulation ends with its workload anyway.
  const chaosMicros = Math.max(parent.chaosMicros, modeOf(scenario).isDiscovered ? prefix.atMicros + donor.chaosMicros : 0);
  return {
    ...parent,
    faults: [...kept, ...added],
    chaosMicros,
    limits: limitsOf(chaosMicros + (parent.quietMicros ?? 0), scenario.convergenceMicros, parent.rounds),
  };
}

/** The faults that had begun. Half of the branches end those at steps soon, so that the next fault meets a host that has just returned. */
function faultsUpTo({ case: { faults }, begun, atMicros }: Prefix, random: Random): readonly FaultDraw[] {
  const endMicros = random.chance(1, 2) ? atMicros + random.between(1, random.pick(SOON_MICROS)) : Infinity;
  return faults.flatMap((fault) => {
    const { params, before, label } = fault;
    const begunAt = begun.get(label);
    if (before === undefined) return (begunAt ?? params.startMicros) <= atMicros ? [fault] : [];
    if (begunAt === undefined || begunAt >= atMicros) return [];
    return [{ ...fault, params: { ...params, durationMicros: Math.min(params.durationMicros, endMicros - begunAt) } }];
  });
}

/** One fault at once, mostly on the host of the moment, and often more later, as a seed would choose them. */
function atSteps({ atMicros, host }: Prefix, { id, params }: FaultDraw, random: Random): readonly FaultDraw[] {
  const from = (changed: Partial<FaultDraw['params']>): FaultDraw => ({
    id,
    label: `${id}#${random.between(...EPISODES)}`,
    params: Object.assign({}, params, changed, { startMicros: atMicros }),
  });
  const atOnce = { oneIn: random.pick(AT_ONCE_ONE_IN), hitsMax: 1 };
  const first = from(host !== '' && random.chance(3, 4) ? { ...atOnce, nodes: [host] } : atOnce);
  return random.chance(1, 2) ? [first, from({})] : [first];
}

const isCompanion = ({ label }: FaultDraw): boolean => label.indexOf('#') !== label.lastIndexOf('#');
const belongsTo = (main: FaultDraw, { label }: FaultDraw): boolean => label === main.label || label.includes(`#${main.label}.`);

/** Episodes with their companions, the first of them at once. They are drawn from the seed of the prefix, to stay within its fault budget. */
function atTimes(prefix: Prefix, kept: readonly FaultDraw[], donor: Case, random: Random, { scenario, faults }: Material): FaultDraw[] {
  const { seed, chaosMicros } = prefix.case;
  const all = draw(seed, scenario, { faults, profile: 'all' }).faults.filter(({ id }) => donor.faults.some((fault) => fault.id === id));
  const mains = all.filter((fault) => !isCompanion(fault) && !kept.some((one) => belongsTo(fault, one)));
  return random
    .shuffle(mains)
    .slice(0, random.between(1, TIMED_EPISODES_MAX))
    .flatMap((main, nth) => {
      const episode = all.filter((fault) => belongsTo(main, fault));
      const waitMicros = nth === 0 ? random.pick(SOON_MICROS) : Math.max(1, Math.floor((chaosMicros - prefix.atMicros) / 2));
      const shift = prefix.atMicros + random.between(1, waitMicros) - Math.min(...episode.map(({ params }) => params.startMicros));
      return episode.map((fault) => ({ ...fault, params: { ...fault.params, startMicros: fault.params.startMicros + shift } }));
    });
}
