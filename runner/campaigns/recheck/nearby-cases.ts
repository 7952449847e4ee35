/** Cases that differ from a saved one only in timing: the same workload, settings and kinds of fault. */
import { distance } from 'fastest-levenshtein';
import type { Micros, Random } from '../../../src/core/ports.js';
import { withinRound, withLongerChaos } from '../../../src/core/rounds.js';
import type { Case, FaultDraw, Strategy } from '../../../src/core/run.js';
import type { StepAddress } from '../../../src/core/steps.js';
import { randomOf } from '../../../src/sim/random.js';

/** From one more statement to one more timeout. */
const SHIFTS_MICROS: readonly Micros[] = [1_000, 10_000, 100_000, 1_000_000];
const STRATEGIES: readonly Strategy[] = [{ kind: 'random' }, { kind: 'pos' }];
const SEEDS = 2 ** 32;

/** The steps that each fault could be aimed at, by its label. */
export type Aims = ReadonlyMap<string, readonly StepAddress[]>;

/** The steps of the same host, those that are most like `aim` first. */
export function nearestSteps(aim: StepAddress, steps: readonly StepAddress[]): readonly StepAddress[] {
  const gapOf = ({ occurrence }: StepAddress): number => Math.abs(occurrence - aim.occurrence);
  return steps
    .filter(({ host }) => host === aim.host)
    .map((step) => ({ step, edits: distance(step.step, aim.step) }))
    .sort((a, b) => a.edits - b.edits || gapOf(a.step) - gapOf(b.step))
    .map(({ step }) => step);
}

const timedOf = ({ faults }: Case): readonly FaultDraw[] => faults.filter(({ before }) => before === undefined);

/** All timed faults move together, so that no two overlap that the fault budget has kept apart. */
function shifted(run: Case, random: Random): Case {
  const timed = timedOf(run);
  if (timed.length === 0) return run;
  const later = random.pick(SHIFTS_MICROS);
  const earlier = Math.min(later, ...timed.map(({ params }) => withinRound(run, params.startMicros)));
  const shift = random.int(earlier + later + 1) - earlier;
  const moved = (fault: FaultDraw): FaultDraw => ({ ...fault, params: { ...fault.params, startMicros: fault.params.startMicros + shift } });
  const longer = withLongerChaos(run, Math.max(0, shift));
  return { ...longer, faults: longer.faults.map((fault) => (fault.before === undefined ? moved(fault) : fault)) };
}

/** Shrinking leaves each fault just long enough. Those after which no other one begins get more time. */
function lengthened(run: Case, random: Random): Case {
  if (run.faults.length === 0) return run;
  const added = random.between(1, random.pick(SHIFTS_MICROS.slice(-2)));
  const isLast = ({ params }: FaultDraw): boolean =>
    timedOf(run).every((other) => other.params.startMicros < params.startMicros + params.durationMicros);
  const longer = (fault: FaultDraw): FaultDraw => ({
    ...fault,
    params: { ...fault.params, durationMicros: fault.params.durationMicros + added },
  });
  const faults = run.faults.map((fault) => (isLast(fault) ? longer(fault) : fault));
  return withLongerChaos({ ...run, faults }, added);
}

const aimed = (run: Case, label: string, before: StepAddress): Case => ({
  ...run,
  faults: run.faults.map((fault) => (fault.label === label ? { ...fault, before } : fault)),
});

/** The case with one fault at another step. The faults take turns, each from its nearest step on. */
function* otherAims(run: Case, aims: Aims): Generator<Case> {
  const most = Math.max(0, ...[...aims.values()].map(({ length }) => length));
  for (let nth = 0; nth < most; nth++) {
    for (const [label, steps] of aims) {
      const step = steps[nth];
      if (step !== undefined) yield aimed(run, label, step);
    }
  }
}

function retimed(run: Case, random: Random): Case {
  const longer = random.chance(1, 2) ? lengthened(run, random) : run;
  const moved = random.chance(2, 3) ? shifted(longer, random) : longer;
  const reordered = random.chance(1, 3) ? { ...moved, strategy: random.pick(STRATEGIES) } : moved;
  // The seed of a `simulation()` also decides what its clients do, so some cases keep it.
  return reordered !== run && random.chance(1, 3) ? reordered : { ...reordered, seed: random.int(SEEDS) };
}

/** Never ends, and is the same for the same arguments. */
export function* nearbyCases(run: Case, aims: Aims): Generator<Case, never> {
  const random = randomOf(run.seed).fork('nearby');
  let nearest = run;
  for (const [label, [step]] of aims) if (step !== undefined) nearest = aimed(nearest, label, step);
  for (const other of otherAims(nearest, aims)) {
    yield other;
    yield retimed(nearest, random);
  }
  for (;;) yield retimed(nearest, random);
}
