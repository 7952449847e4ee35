/**
 * Tries each mutant on the storm's own seeds, but only on those in which it can change a value. Most mutants die in their first few runs.
 * Those that have not yet changed a trace run together, so they are tried on many more seeds for the same cost.
 */
import type { Branch } from './instrument.js';
import type { Mutant } from './mutant.js';
import type { RunSeed, SeedOrder, SeedResult } from './seed-runner.js';

export interface Outcome {
  readonly mutant: Mutant;
  /** The number of the storm's seeds in which it can change a value. */
  readonly seeds: number;
  readonly runs: number;
  readonly changedTraces: number;
  readonly killedBy: Pick<SeedResult, 'seed' | 'scenario' | 'failed' | 'reason'> | undefined;
  /** Only a drill has killed it. */
  readonly needsDrill: boolean;
}

/** Runs that every mutant gets alone. The first are the cheapest. */
const CHEAP_RUNS = 2;
const FIRST_RUNS = 5;
/** Starting a run costs as much as this many events. */
const START_EVENTS = 3_000;
/** A run of `kelpie-node` loads the program for each process. */
const SLOW_SCENARIOS: Readonly<Record<string, number>> = { 'kelpie-node': 10 };
/** A mutant that loops, or makes each event slower than the one before, would otherwise use the storm's limit, which takes minutes. */
export const limitsFor = ({ events, cpuMs }: SeedResult): Pick<SeedOrder, 'eventsMax' | 'msMax'> => ({
  eventsMax: 10 * events + 200_000,
  msMax: 20 * cpuMs + 20_000,
});

const costOf = ({ events, scenario }: SeedResult): number => (events + START_EVENTS) * (SLOW_SCENARIOS[scenario] ?? 1);
const hitsOf = ({ hits }: SeedResult, counters: readonly number[]): number => counters.reduce((sum, at) => sum + (hits[at] ?? 0), 0);

/** The most promising first. Each seed of a scenario lowers the worth of its next, since another scenario has other checks. */
function byWorth(seeds: readonly SeedResult[], worthOf: (seed: SeedResult) => number): readonly SeedResult[] {
  const used = new Map<string, number>();
  return seeds
    .map((seed) => ({ seed, worth: worthOf(seed) }))
    .sort((a, b) => b.worth - a.worth)
    .map(({ seed, worth }) => {
      const nth = (used.get(seed.scenario) ?? 0) + 1;
      used.set(seed.scenario, nth);
      return { seed, worth: worth / nth };
    })
    .sort((a, b) => b.worth - a.worth)
    .map(({ seed }) => seed);
}

/** For each seed, how many branches of the file it reaches that few scenarios do. Such a scenario was made for that code, and judges it best. */
function raritiesIn(branches: readonly Branch[], storm: readonly SeedResult[]): ReadonlyMap<SeedResult, number> {
  const rarities = new Map<SeedResult, number>();
  for (const { counter } of branches) {
    const reaching = storm.filter((seed) => hitsOf(seed, [counter]) > 0);
    const scenarios = new Set(reaching.map(({ scenario }) => scenario)).size;
    for (const seed of reaching) rarities.set(seed, (rarities.get(seed) ?? 0) + 1 / scenarios);
  }
  return rarities;
}

class Hunted {
  /** The seeds that are left to try, in order. */
  readonly untried: Set<SeedResult>;
  readonly seeds: number;
  /** The seeds that execute its code, whether or not it has another value there. */
  readonly reachedBy: readonly SeedResult[];
  readonly triedScenarios = new Set<string>();
  runs = 0;
  changedTraces = 0;
  killedBy: Outcome['killedBy'];

  constructor(
    readonly mutant: Mutant,
    readonly nth: number,
    storm: readonly SeedResult[],
    rarities: ReadonlyMap<SeedResult, number> | undefined,
  ) {
    const hits = (seed: SeedResult): number => hitsOf(seed, mutant.differs);
    const changing = storm.filter((seed) => hits(seed) > 0);
    const cheap = byWorth(changing, (seed) => Math.log2(1 + hits(seed)) / costOf(seed)).slice(0, CHEAP_RUNS);
    // A condition with the same value can still lose a side effect.
    const reaching = storm.filter((seed) => hits(seed) === 0 && hitsOf(seed, mutant.reached) > 0);
    this.seeds = changing.length;
    this.reachedBy = [...changing, ...reaching];
    this.untried = new Set([
      ...cheap,
      ...byWorth(changing, (seed) => (rarities?.get(seed) ?? 1) / Math.sqrt(costOf(seed))),
      ...byWorth(reaching, (seed) => 1 / costOf(seed)).slice(0, 1),
    ]);
  }

  get isSilent(): boolean {
    return this.killedBy === undefined && this.changedTraces === 0;
  }
}

/** An earlier mutant may have spoilt a cache of a module. So a failure counts only in a thread in which the seed runs as it did without mutants. */
async function runWith(mutants: readonly number[], unchanged: SeedResult, run: RunSeed): Promise<SeedResult> {
  const order = { seed: unchanged.seed, mutants, ...limitsFor(unchanged) };
  const result = await run(order);
  if (result.failed.length === 0 || mutants.length > 1) return result;
  const control = await run({ ...order, mutants: [] });
  return control.traceHash === unchanged.traceHash && control.failed.length === 0 ? result : run({ ...order, isFresh: true });
}

/** Runs them together. If that changes the trace, each half runs again, until the mutants that change it have run alone. */
async function attempt(group: readonly Hunted[], unchanged: SeedResult, run: RunSeed): Promise<void> {
  const { seed, scenario } = unchanged;
  const numbers = group.map(({ nth }) => nth);
  const { failed, reason, traceHash } = await runWith(numbers, unchanged, run);
  const isChanged = traceHash !== unchanged.traceHash;
  if (group.length > 1 && (isChanged || failed.length > 0)) {
    const half = group.length >> 1;
    await attempt(group.slice(0, half), unchanged, run);
    await attempt(group.slice(half), unchanged, run);
    return;
  }
  for (const hunted of group) {
    hunted.untried.delete(unchanged);
    hunted.triedScenarios.add(scenario);
    hunted.runs += 1;
    if (isChanged) hunted.changedTraces += 1;
    if (failed.length > 0) hunted.killedBy = { seed, scenario, failed, reason };
  }
}

async function runAlone(hunted: Hunted, runs: number, run: RunSeed): Promise<void> {
  for (const seed of [...hunted.untried].slice(0, runs)) if (hunted.killedBy === undefined) await attempt([hunted], seed, run);
}

/** The seed that tests the most silent mutants for its cost. Those with few runs count more, and scenarios that were used count less. */
function bestForAll(silent: readonly Hunted[], used: readonly SeedResult[]): SeedResult | undefined {
  const worths = new Map<SeedResult, number>();
  for (const { untried, runs } of silent)
    for (const seed of untried) worths.set(seed, (worths.get(seed) ?? 0) + 1 / (runs + 1) ** 2 / Math.sqrt(costOf(seed)));
  const usesOf = ({ scenario }: SeedResult): number => used.filter((seed) => seed.scenario === scenario).length;
  return byWorth([...worths.keys()], (seed) => (worths.get(seed) ?? 0) / (1 + usesOf(seed)) ** 2)[0];
}

export interface Hunt {
  /** The number of a mutant is its place here. */
  readonly mutants: readonly Mutant[];
  /** The passing runs of the storm without mutants, with their probes. */
  readonly storm: readonly SeedResult[];
  /** The ids of the scenarios that are drills. */
  readonly drills?: readonly string[];
  readonly branches: readonly Branch[];
  /** The runs that a mutant gets alone, after the first few, once it has changed a trace. The others share ten times as many. */
  readonly depth: number;
  readonly run: RunSeed;
  readonly progress: (step: string, done: number, all: number) => void;
}

const SHARED_RUNS_PER_DEPTH = 10;

/** @param mutants each with its number. */
async function huntIn(
  storm: readonly SeedResult[],
  mutants: readonly (readonly [number, Mutant])[],
  { branches, depth, run, progress }: Hunt,
): Promise<readonly Hunted[]> {
  const raritiesOf = (file: string) =>
    raritiesIn(
      branches.filter((branch) => branch.file === file),
      storm,
    );
  const rarities = new Map([...new Set(mutants.map(([, { file }]) => file))].map((file) => [file, raritiesOf(file)]));
  const all = mutants.map(([nth, mutant]) => new Hunted(mutant, nth, storm, rarities.get(mutant.file)));
  for (const [at, hunted] of all.entries()) {
    await runAlone(hunted, FIRST_RUNS, run);
    progress('first runs of each mutant', at + 1, all.length);
  }
  const used: SeedResult[] = [];
  const sharedRuns = SHARED_RUNS_PER_DEPTH * depth;
  for (let round = 1; round <= sharedRuns; round++) {
    const silent = all.filter(({ isSilent }) => isSilent);
    const seed = bestForAll(silent, used);
    if (seed === undefined) break;
    used.push(seed);
    const group = silent.filter(({ untried }) => untried.has(seed));
    await attempt(group, seed, run);
    progress('shared runs of those that change no trace', round, sharedRuns);
  }
  const noisy = all.filter(({ killedBy, isSilent }) => killedBy === undefined && !isSilent);
  for (const [at, hunted] of noisy.entries()) {
    await runAlone(hunted, depth, run);
    progress('further runs of survivors', at + 1, noisy.length);
  }
  return all;
}

/** Each drill states other expectations, so one seed of each is worth more than further seeds of a few. */
async function tryEveryDrill(all: readonly Hunted[], { drills = [], run, progress }: Hunt): Promise<void> {
  for (const [at, drill] of drills.entries()) {
    const groups = new Map<SeedResult, Hunted[]>();
    for (const hunted of all.filter(({ killedBy, triedScenarios }) => killedBy === undefined && !triedScenarios.has(drill))) {
      const seed = hunted.reachedBy.find(({ scenario }) => scenario === drill);
      if (seed === undefined) continue;
      if (hunted.isSilent) groups.set(seed, [...(groups.get(seed) ?? []), hunted]);
      else await attempt([hunted], seed, run);
    }
    for (const [seed, group] of groups) await attempt(group, seed, run);
    progress('drills that survivors have not had', at + 1, drills.length);
  }
}

/** Drills get only the mutants that survive all other seeds, so a kill by a drill is one that the storm would lack without them. */
export async function hunt(given: Hunt): Promise<readonly Outcome[]> {
  const { mutants, storm, drills = [] } = given;
  const others = storm.filter(({ scenario }) => !drills.includes(scenario));
  const first = await huntIn(others, [...mutants.entries()], given);
  const survivors = first.flatMap(({ nth, mutant, killedBy }) => (killedBy === undefined ? [[nth, mutant] as const] : []));
  const ofDrills = storm.filter(({ scenario }) => drills.includes(scenario));
  const second = await huntIn(ofDrills, survivors, given);
  await tryEveryDrill(second, given);
  return first.map(({ nth, mutant, seeds, runs, changedTraces, killedBy }) => {
    const later = second.find((hunted) => hunted.nth === nth);
    return {
      mutant,
      seeds: seeds + (later?.seeds ?? 0),
      runs: runs + (later?.runs ?? 0),
      changedTraces: changedTraces + (later?.changedTraces ?? 0),
      killedBy: killedBy ?? later?.killedBy,
      needsDrill: later?.killedBy !== undefined,
    };
  });
}
