/**
 * `npm run bench:search [-- NAME...]` prints how many seeds a storm needs to find each bug. Exit code 1: a repaired system has failed.
 * The search was tuned on all systems but those of `held-out.ts`.
 */
import { rareSteps } from '../../faults/crash/rare-steps.js';
import { draw, type Fault, faults, type Simulation, simulate, simulation } from '../../runner/entries/index.js';
import { keepStandIns } from '../../src/sim/guard/guard.js';
import { median, processorMs } from '../bench.js';
import { CLASSIC } from './classic.js';
import { CONSENSUS } from './consensus.js';
import { HELD_OUT } from './held-out.js';
import { OPTIONS, type System } from './system.js';

const FIRST_SEEDS = [0, 100_000, 200_000, 300_000, 400_000];
const SEEDS_MAX = 200;
const REPAIRED_SEEDS = 1_000;
/** The cost is measured in alternating rounds of this many seeds, in this many of the repaired system's seeds. */
const [ROUND_SEEDS, COST_SEEDS] = [50, 300];
const AT_TIMES = faults.filter(({ id }) => id !== rareSteps.id);

async function prepared(system: System, hasBug: boolean): Promise<Simulation> {
  const scenario = simulation(system.name, OPTIONS, system.program(hasBug));
  await scenario.prepare?.();
  return scenario;
}

/** The number of seeds up to and including the first that fails. Infinity if none does. */
async function seedsToFail(scenario: Simulation, drawn: readonly Fault[], from: number, seeds: number): Promise<number> {
  for (let nth = 0; nth < seeds; nth++) {
    const { run } = await simulate(draw(from + nth, scenario, { faults: drawn }), { scenario, faults });
    if (run.verdict !== 'pass') return nth + 1;
  }
  return Number.POSITIVE_INFINITY;
}

async function medianOf(scenario: Simulation, drawn: readonly Fault[], seedsMax: number): Promise<string> {
  const found: number[] = [];
  for (const from of FIRST_SEEDS) {
    // Once most storms are done, a longer one cannot change the median.
    const bound = found.toSorted((a, b) => a - b)[FIRST_SEEDS.length >> 1] ?? seedsMax;
    found.push(await seedsToFail(scenario, drawn, from, Math.min(bound, seedsMax)));
    if (found.filter((seeds) => seeds > seedsMax).length > FIRST_SEEDS.length / 2 && bound >= seedsMax) return `over ${seedsMax}`;
  }
  return String(median(found));
}

/** Whether all seeds pass, and the CPU time of a seed compared with faults at times only. */
async function repaired(scenario: Simulation): Promise<readonly [string, string]> {
  const failing: number[] = [];
  let [ours, theirs] = [0, 0];
  for (let from = 0; from < REPAIRED_SEEDS; from += ROUND_SEEDS) {
    const round = (drawn: readonly Fault[]): Promise<number> =>
      processorMs(async () => failing.push(from - 1 + (await seedsToFail(scenario, drawn, from, ROUND_SEEDS))));
    const ms = await round(faults);
    if (from >= COST_SEEDS) continue;
    ours += ms;
    theirs += await round(AT_TIMES);
  }
  const first = Math.min(...failing);
  if (Number.isFinite(first)) process.exitCode = 1;
  return [Number.isFinite(first) ? `seed ${first} fails` : 'passes', (ours / theirs).toFixed(1)];
}

const systems = [...CLASSIC, ...CONSENSUS, ...HELD_OUT];
const wanted = process.argv.slice(2);
const unknown = wanted.filter((name) => !systems.some((system) => system.name === name));
if (unknown.length > 0) {
  console.error(`no system is called ${unknown.join(', ')}; choose from ${systems.map(({ name }) => name).join(', ')}`);
  process.exit(2);
}
keepStandIns();
for (const system of systems.filter(({ name }) => wanted.length === 0 || wanted.includes(name))) {
  const { name, bug, seedsMax = SEEDS_MAX } = system;
  const faulty = await prepared(system, true);
  const found = [await medianOf(faulty, faults, seedsMax), await medianOf(faulty, AT_TIMES, seedsMax)];
  console.log(`| ${[name, bug, ...found, ...(await repaired(await prepared(system, false)))].join(' | ')} |`);
}
