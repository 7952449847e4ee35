/**
 * Adds up which states of the specs many runs visited, in any order. For each state it remembers whether no run, exactly one run or several
 * runs visited it: states that only one run visited indicate how many are still unseen.
 */
import { z } from 'zod';
import type { SpecFigures } from '../../../reports/storm-report.js';
import { Bits, forEachIn } from './bits.js';
import type { Coverage } from './findings.js';

const ids = z.array(z.int().min(0));

export const VISITS_SCHEMA = z.strictObject({
  module: z.string(),
  statesReachable: z.int().min(0),
  transitionsReachable: z.int().min(0),
  /** States that several runs visited. */
  states: ids,
  /** States that exactly one run visited, by the number of that run. */
  alone: z.array(z.strictObject({ run: z.int().min(0), states: ids })),
  transitions: ids,
  certain: ids,
});

/** What some runs visited of a module, as numbers of states and steps in its graph. */
export type Visits = z.infer<typeof VISITS_SCHEMA>;

/** What one run visited, as the words of bit sets, which pass between threads much faster than lists of numbers. */
export interface PackedVisits {
  readonly module: string;
  /** The unique number of the run. */
  readonly run: number;
  readonly statesReachable: number;
  readonly transitionsReachable: number;
  readonly states: Uint32Array;
  readonly transitions: Uint32Array;
  readonly certain: Uint32Array;
}

/** It copies the words, which may be views of a larger store. */
export const packedVisits = (run: number, coverage: ReadonlyMap<string, Coverage>): PackedVisits[] =>
  [...coverage].map(([module, { states, steps, certain }]) => ({
    module,
    run,
    statesReachable: states.size,
    transitionsReachable: steps.size,
    states: states.words.slice(),
    transitions: steps.words.slice(),
    certain: certain.words.slice(),
  }));

/** The indexes of this value. An iterator would allocate a pair for each of hundreds of thousands of values. */
function indexesOf(values: Uint32Array, wanted: number): number[] {
  const all: number[] = [];
  for (let id = 0; id < values.length; id++) if (values[id] === wanted) all.push(id);
  return all;
}

/** Returns false when the set already has the number. */
function addNew(bits: Bits, id: number): boolean {
  if (id >= bits.size) throw noNumber(id, bits.size);
  if (bits.has(id)) return false;
  bits.add(id);
  return true;
}

function absent(bits: Bits): number[] {
  const all: number[] = [];
  for (let id = 0; id < bits.size; id++) if (!bits.has(id)) all.push(id);
  return all;
}

const NOBODY = 0xffff_ffff;
const MANY = 0xffff_fffe;

/** Remembers for each state which run visited it, or that several did. */
class Visitors {
  readonly visitors: Uint32Array;

  constructor(readonly size: number) {
    this.visitors = new Uint32Array(size).fill(NOBODY);
  }

  /** Returns false when this changes nothing. */
  add(id: number, run: number): boolean {
    const visitor = this.visitors[id];
    if (visitor === undefined) throw noNumber(id, this.size);
    if (visitor === MANY || visitor === run) return false;
    this.visitors[id] = visitor === NOBODY ? run : MANY;
    return true;
  }

  addMany(id: number): boolean {
    if (this.visitors[id] === undefined) throw noNumber(id, this.size);
    if (this.visitors[id] === MANY) return false;
    this.visitors[id] = MANY;
    return true;
  }

  seen(): number {
    return this.visitors.reduce((sum, visitor) => sum + (visitor === NOBODY ? 0 : 1), 0);
  }

  byMany(): number[] {
    return indexesOf(this.visitors, MANY);
  }

  never(): number[] {
    return indexesOf(this.visitors, NOBODY);
  }

  /** States that exactly one run visited, sorted by run. */
  alone(): Visits['alone'] {
    const runs = new Map<number, number[]>();
    for (let id = 0; id < this.size; id++) {
      const visitor = this.visitors[id] ?? NOBODY;
      if (visitor !== NOBODY && visitor !== MANY) addTo(runs, visitor, id);
    }
    return sortedByRun(runs);
  }
}

function addTo(runs: Map<number, number[]>, run: number, id: number): void {
  const states = runs.get(run);
  if (states === undefined) runs.set(run, [id]);
  else states.push(id);
}

const sortedByRun = (runs: ReadonlyMap<number, number[]>): Visits['alone'] =>
  [...runs].sort(([a], [b]) => a - b).map(([run, states]) => ({ run, states }));

const isEmpty = ({ states, alone, transitions, certain }: Visits): boolean =>
  states.length + alone.length + transitions.length + certain.length === 0;

const noNumber = (id: number, size: number): RangeError => new RangeError(`${id} is out of range: the graph has ${size} states or steps`);

interface ModuleCounts {
  readonly states: Visitors;
  readonly transitions: Bits;
  readonly certain: Bits;
}

export class VisitCounts {
  readonly #modules = new Map<string, ModuleCounts>();

  /**
   * Adds counts of other runs, and returns only what is new. The sum of all returned parts equals the sum of all counts. Throws RangeError
   * when the counts belong to another graph.
   */
  add(visits: readonly Visits[]): Visits[] {
    return visits.flatMap((visited) => {
      const { module, statesReachable, transitionsReachable } = visited;
      // A new module counts as new, even without visits.
      const isFirst = !this.#modules.has(module);
      const counts = this.#of(module, statesReachable, transitionsReachable);
      const states = visited.states.filter((id) => counts.states.addMany(id));
      const alone = visited.alone
        .map(({ run, states: own }) => ({ run, states: own.filter((id) => counts.states.add(id, run)) }))
        .filter((one) => one.states.length > 0);
      const transitions = visited.transitions.filter((id) => addNew(counts.transitions, id));
      const certain = visited.certain.filter((id) => addNew(counts.certain, id));
      const added = { module, statesReachable, transitionsReachable, states, alone, transitions, certain };
      return isFirst || !isEmpty(added) ? [added] : [];
    });
  }

  /** Like `add`, for single runs. */
  addPacked(packed: readonly PackedVisits[]): Visits[] {
    return packed.flatMap(({ module, run, statesReachable, transitionsReachable, states, transitions, certain }) => {
      const isFirst = !this.#modules.has(module);
      const counts = this.#of(module, statesReachable, transitionsReachable);
      const changed: number[] = [];
      forEachIn(states, (id) => counts.states.add(id, run) && changed.push(id));
      const added = {
        module,
        statesReachable,
        transitionsReachable,
        states: [],
        alone: changed.length === 0 ? [] : [{ run, states: changed }],
        transitions: counts.transitions.addWords(transitions),
        certain: counts.certain.addWords(certain),
      };
      return isFirst || !isEmpty(added) ? [added] : [];
    });
  }

  visits(): Visits[] {
    return [...this.#modules].map(([module, { states, transitions, certain }]) => ({
      module,
      statesReachable: states.size,
      transitionsReachable: transitions.size,
      states: states.byMany(),
      alone: states.alone(),
      transitions: transitions.ids(),
      certain: certain.ids(),
    }));
  }

  /** Sorted by module. */
  figures(): Record<string, SpecFigures> {
    const sorted = [...this.#modules].sort(([a], [b]) => (a < b ? -1 : 1));
    return Object.fromEntries(
      sorted.map(([module, { states, transitions, certain }]) => [
        module,
        {
          statesVisited: states.seen(),
          statesReachable: states.size,
          transitionsVisited: transitions.count(),
          transitionsReachable: transitions.size,
          statesCertain: certain.count(),
        },
      ]),
    );
  }

  /** For all modules together: visited states, states that exactly one run visited, and these runs. */
  states(): { readonly visited: number; readonly once: number; readonly runs: ReadonlySet<number> } {
    let visited = 0;
    let once = 0;
    const runs = new Set<number>();
    for (const { states } of this.#modules.values()) {
      visited += states.seen();
      for (const { run, states: own } of states.alone()) {
        once += own.length;
        runs.add(run);
      }
    }
    return { visited, once, runs };
  }

  /** States and steps that no run visited; empty for an unknown module. */
  unreached(module: string): { readonly states: readonly number[]; readonly transitions: readonly number[] } {
    const counts = this.#modules.get(module);
    return { states: counts?.states.never() ?? [], transitions: counts === undefined ? [] : absent(counts.transitions) };
  }

  #of(module: string, states: number, transitions: number): ModuleCounts {
    const known = this.#modules.get(module);
    if (known?.states.size === states && known.transitions.size === transitions) return known;
    // The results of a storm from before a change of the spec say nothing of the states that it has now.
    const counts = { states: new Visitors(states), transitions: new Bits(transitions), certain: new Bits(states) };
    this.#modules.set(module, counts);
    return counts;
  }
}
