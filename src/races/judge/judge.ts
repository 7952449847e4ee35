/**
 * Contract: the service is its own specification. The judge says whether a serial run has the same outcome as a trial. It is pure, and knows
 * no store and no kind of trial.
 */
import { joined } from '../access.js';
import { type Excuse, type Fact, sourcesOf } from '../facts.js';
import type { Outcome, Result } from '../observation.js';
import { isKept } from '../sources.js';
import type { Trial } from '../trial.js';
import type { Comparer } from './comparer.js';
import { Excusing, type Sides } from './excuses.js';
import { rearranged } from './order.js';
import { isWithin, type Leaf, leavesByPath, leavesIn, matcherOf } from './paths.js';
import { type AttemptRecord, recordsOf } from './rules.js';
import { statusOf } from './statuses.js';
import { responseFacts } from './volatile.js';

export interface Baseline {
  readonly serial: Trial;
  /** With different seeds. */
  readonly outcomes: readonly Outcome[];
}

/** Requests, in any order. */
type Done = readonly { readonly name: string }[];

/**
 * How well responses fit the serial outcomes with the same state and statuses. `each`: every body fits one of them, but not the same.
 * `statuses`: a body fits none. `none`: there is no such outcome.
 */
export type Fit = 'all' | 'each' | 'statuses' | 'none';

export interface Leniency {
  /** Whether a request was rejected or interrupted, so that records of attempts may differ. */
  readonly hasAttempts?: boolean;
  /** Further cells that may differ in this trial. */
  readonly notes?: readonly AttemptRecord[];
  readonly isLeftOut?: (source: string) => boolean;
}

const namesOf = (done: Done): string => JSON.stringify(done.map(({ name }) => name).sort());
const statusFacts = (results: readonly Result[]): readonly Fact[] => results.map((one) => [`status ${one.name}`, statusOf(one)]);

export class Judge {
  readonly comparer: Comparer;
  readonly baselines: readonly Baseline[];
  /** What it took to find outcomes equal so far. */
  readonly excuses: Excuse[] = [];
  #serialLeaves: ReadonlyMap<string, readonly Leaf[]> | undefined;

  constructor(comparer: Comparer, baselines: readonly Baseline[]) {
    this.comparer = comparer;
    this.baselines = baselines;
  }

  baselinesOf(done: Done): readonly Baseline[] {
    return this.baselines.filter(({ serial }) => namesOf(serial.sent) === namesOf(done));
  }

  outcomesOf(done: Done): readonly Outcome[] {
    return this.baselinesOf(done).flatMap(({ outcomes }) => outcomes);
  }

  /** Whether a serial run of these requests leaves this state. */
  leaves(done: Done, state: readonly Fact[], leniency: Leniency = {}): boolean {
    return this.outcomesOf(done).some((serial) => this.#isEqual(state, serial.state, leniency));
  }

  /** Whether a serial run gets these statuses. */
  gets(results: readonly Result[]): boolean {
    return this.outcomesOf(results).some((serial) => this.comparer.isEqual(statusFacts(results), statusFacts(serial.results)));
  }

  fitOf({ results, state }: Outcome, leniency: Leniency = {}): Fit {
    // Bodies are compared together with the state, since an id must be renamed in both.
    const fits = (serial: Outcome, own: readonly Result[], theirs: readonly Result[]): boolean =>
      this.#isEqual(
        [...state, ...statusFacts(results), ...responseFacts(own)],
        [...serial.state, ...statusFacts(serial.results), ...responseFacts(theirs)],
        leniency,
      );
    const serials = this.outcomesOf(results);
    if (serials.some((serial) => fits(serial, results, serial.results))) return 'all';

    const alike = serials.filter((serial) => fits(serial, [], []));
    if (alike.length === 0) return 'none';
    const fitsAlone = (result: Result): boolean => alike.some((serial) => serial.results.some((one) => fits(serial, [result], [one])));
    return results.every(fitsAlone) ? 'each' : 'statuses';
  }

  /** The stored sources and files of a state that no serial run changes, not even for a moment. */
  unwrittenIn(state: readonly Fact[]): readonly string[] {
    const serials = this.baselines.flatMap(({ outcomes }) => outcomes);
    const changed = new Set(serials.flatMap((serial) => this.comparer.differing(serials[0]?.state ?? [], serial.state)));
    const { writes } = joined(serials.flatMap(({ results }) => results.flatMap(({ messages }) => messages)));
    return sourcesOf(state).filter((source) => isKept(source) && !changed.has(source) && !writes.has(source));
  }

  /** Whether no serial run has a value at this path, or in a list there. */
  isEmptyInSerial(path: string): boolean {
    const leaves = [...this.#serialLeavesByPath()].flatMap(([own, some]) => (isWithin(own, path) ? some : []));
    return leaves.every(({ value }) => value === null || value === '');
  }

  /** Both states without the cells that may differ. */
  excused(sides: Sides, leniency: Leniency): Sides & { readonly used: readonly Excuse[] } {
    const { hasAttempts = false, notes = [] } = leniency;
    const records = [...(hasAttempts ? this.#records() : []), ...notes, ...this.#declared(sides.own)];
    if (records.length === 0) return { ...sides, used: [] };
    const excusing = new Excusing(records, this.comparer);
    return { ...excusing.apply(sides), used: [...excusing.used].map(({ path, why }) => ({ what: path, why })) };
  }

  #records(): readonly AttemptRecord[] {
    const names = this.baselines.flatMap(({ serial }) => serial.sent.map(({ name }) => name));
    return recordsOf(this.comparer.rules).filter(({ requests }) => requests?.some((name) => names.includes(name)) ?? true);
  }

  /** A missing or extra write leaves only values that some serial run has too. */
  #declared(state: readonly Fact[]): readonly AttemptRecord[] {
    const { comparer } = this;
    const isKnown = (leaf: Leaf): boolean =>
      (this.#serialLeavesByPath().get(leaf.path) ?? []).some((serial) => comparer.shapeOf(serial) === comparer.shapeOf(leaf));
    const hasKnownValues = (pattern: string): boolean => {
      const names = matcherOf([pattern]);
      return leavesIn(comparer.compared(state)).every((leaf) => !names(leaf.path) || isKnown(leaf));
    };
    const { bestEffort = [] } = comparer.rules;
    return bestEffort.filter(hasKnownValues).map((path) => ({ path, why: "it is declared in 'bestEffort'", coversReads: true }));
  }

  #serialLeavesByPath(): ReadonlyMap<string, readonly Leaf[]> {
    const serials = this.baselines.flatMap(({ outcomes }) => outcomes);
    this.#serialLeaves ??= leavesByPath(serials.flatMap(({ state }) => this.comparer.compared(state)));
    return this.#serialLeaves;
  }

  #isEqual(ownState: readonly Fact[], serialState: readonly Fact[], leniency: Leniency): boolean {
    const { comparer } = this;
    const isCompared = ([source]: Fact): boolean => leniency.isLeftOut?.(source) !== true;
    const { own, serial, used } = this.excused({ own: ownState.filter(isCompared), serial: serialState.filter(isCompared) }, leniency);
    if (!comparer.isEqual(own, serial)) return false;

    const why = 'serial runs only add to this list, or shuffle it';
    this.excuses.push(...used, ...rearranged(serial, own, comparer).map((path) => ({ what: `the order of ${path}`, why })));
    return true;
  }
}
