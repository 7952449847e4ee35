/**
 * Changes a case a little. Its seed stays, so the run is the same up to the first change, and continues differently from the situation that made
 * the case rare. New faults are drawn from that seed too, so they stay within its fault budget.
 */
import type { Fault } from '../../../src/core/fault.js';
import type { Random } from '../../../src/core/ports.js';
import type { Case, FaultDraw } from '../../../src/core/run.js';
import { type DrawableScenario, draw } from '../../cases/draw.js';

export interface Material {
  readonly scenario: DrawableScenario;
  readonly faults: readonly Fault[];
  /** Another drawn case of the scenario. A mutation may take its schedule, or kinds of its faults. */
  readonly donor: Case;
}

type Mutation = (run: Case, random: Random, material: Material) => Case;

const MUTATIONS_MAX = 3;

const isCompanion = ({ label }: FaultDraw): boolean => label.indexOf('#') !== label.lastIndexOf('#');
const belongsTo = (main: FaultDraw, { label }: FaultDraw): boolean => label === main.label || label.includes(`#${main.label}.`);

/** Changes an episode together with its companions. */
const ofEpisode =
  (change: (episode: readonly FaultDraw[], run: Case, random: Random) => readonly FaultDraw[]): Mutation =>
  (run, random) => {
    const mains = run.faults.filter((fault) => !isCompanion(fault));
    if (mains.length === 0) return run;
    const main = random.pick(mains);
    const episode = run.faults.filter((fault) => belongsTo(main, fault));
    return { ...run, faults: [...run.faults.filter((fault) => !episode.includes(fault)), ...change(episode, run, random)] };
  };

const dropFault = ofEpisode(() => []);

const moveFault = ofEpisode((episode, { chaosMicros }, random) => {
  const begins = Math.min(...episode.map(({ params }) => params.startMicros));
  const ends = Math.max(...episode.map(({ params }) => params.startMicros + params.durationMicros));
  const shift = random.between(0, begins + Math.max(0, chaosMicros - ends)) - begins;
  return episode.map((fault) => ({ ...fault, params: { ...fault.params, startMicros: fault.params.startMicros + shift } }));
});

const addFault: Mutation = (run, random, { scenario, faults, donor }) => {
  const all = draw(run.seed, scenario, { faults, profile: 'all' }).faults;
  const has = (one: Case, { id }: FaultDraw): boolean => one.faults.some((fault) => fault.id === id);
  const mains = all.filter((fault) => !isCompanion(fault) && has(donor, fault) && !has(run, fault));
  if (mains.length === 0) return run;
  const main = random.pick(mains);
  return { ...run, faults: [...run.faults, ...all.filter((fault) => belongsTo(main, fault) && has(donor, fault))] };
};

/** The operations of a stretch of time all begin at its start, so that they race. Their order stays. */
const crowdOperations: Mutation = (run, random) => {
  const from = random.int(run.chaosMicros);
  const to = from + Math.floor(run.chaosMicros / 4);
  const operations = run.workload.operations.map((one) => (one.atMicros > from && one.atMicros <= to ? { ...one, atMicros: from } : one));
  return { ...run, workload: { ...run.workload, operations } };
};

const takeSchedule: Mutation = (run, _, { donor }) => ({ ...run, strategy: donor.strategy, quantumMicros: donor.quantumMicros });

const takeBuggify: Mutation = (run, _, { donor }) => ({ ...run, choices: donor.choices ?? {} });

const MUTATIONS: readonly Mutation[] = [addFault, addFault, moveFault, moveFault, dropFault, crowdOperations, takeSchedule, takeBuggify];

/** Undefined when the drawn mutations changed nothing. */
export function mutateCase(parent: Case, random: Random, material: Material): Case | undefined {
  let run = parent;
  for (let left = random.between(1, MUTATIONS_MAX); left > 0; left--) run = random.pick(MUTATIONS)(run, random, material);
  return JSON.stringify(run) === JSON.stringify(parent) ? undefined : run;
}
