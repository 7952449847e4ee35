/** The cost of checking runs against the TLA+ specs, as processor time of the same seeds with and without the check. */
import { find } from '../runner/cases/catalogue.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { draw } from '../runner/cases/draw.js';
import { simulateCase } from '../runner/runs/simulate-case.js';
import type { Case, Run } from '../src/core/run.js';
import { type BenchRow, median } from './bench.js';
import { DEFAULT_SCENARIO } from '../runner/cases/built-in.js';

const SEEDS = 16;
const ROUNDS = 5;
const COST_MAX = 1.1;
const NANOS_PER_STEP_MAX = 2_000;

const withoutSpecs = { ...catalogue, mappings: [] };

interface Timed {
  readonly micros: number;
  readonly run: Run;
}

/** Measures processor time, which includes the garbage collector's threads and excludes the time spent waiting for a core. */
async function timed(given: Case, parts: typeof catalogue): Promise<Timed> {
  const begin = process.cpuUsage();
  const done = await simulateCase(given, parts, {});
  const { user, system } = process.cpuUsage(begin);
  if (typeof done === 'string') throw new Error(done);
  return { micros: user + system, run: done.run };
}

const stepsOf = ({ spec }: Run): number => Object.values(spec).reduce((sum, { steps }) => sum + steps, 0);

/** The first round is not measured. It warms up the compiler and the caches of the conformance check. */
export async function conformance(): Promise<readonly BenchRow[]> {
  const scenario = find('scenario', catalogue.scenarios, DEFAULT_SCENARIO);
  let ours = 0;
  let theirs = 0;
  let steps = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const given = draw(seed, scenario, { faults: catalogue.faults });
    const checkedMicros: number[] = [];
    const uncheckedMicros: number[] = [];
    for (let round = 0; round <= ROUNDS; round++) {
      const [checked, unchecked] = await inTurn(
        round % 2 === 0,
        () => timed(given, catalogue),
        () => timed(given, withoutSpecs),
      );
      if (round === 0) steps += stepsOf(checked.run);
      else {
        checkedMicros.push(checked.micros);
        uncheckedMicros.push(unchecked.micros);
      }
    }
    ours += median(checkedMicros);
    theirs += median(uncheckedMicros);
  }
  return [
    {
      bench: 'conformance',
      ours: ours / SEEDS,
      unit: 'us a run',
      against: 'the same runs without specs',
      theirs: theirs / SEEDS,
      goal: COST_MAX,
      lessIsBetter: true,
    },
    {
      bench: 'conformance',
      ours: (1_000 * (ours - theirs)) / steps,
      unit: 'ns a step',
      against: 'fixed goal',
      theirs: NANOS_PER_STEP_MAX,
      goal: 1,
      lessIsBetter: true,
    },
  ];
}

/** The order alternates, because the second run finds data of the first one in the processor's caches. */
async function inTurn<T>(first: boolean, a: () => Promise<T>, b: () => Promise<T>): Promise<readonly [T, T]> {
  if (first) return [await a(), await b()];
  const later = await b();
  return [await a(), later];
}
