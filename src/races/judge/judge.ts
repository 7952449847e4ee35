/**
 * Contract: the service is its own specification. The judge says whether a serial run has the same outcome as a trial, and which differences the
 * tolerances have excused for that. It is pure, and knows no store and no kind of trial.
 */
import { joined } from '../access.js';
import { type Excuse, type Fact, sourcesOf } from '../facts.js';
import { type Baseline, type Outcome, responseFacts, type Result } from '../observation.js';
import { isKept } from '../sources.js';
import { TOLERANCES } from '../tolerances/index.js';
import type { Comparer } from './comparer.js';
import type { Done, Leniency, SerialRuns, Sides } from './comparing.js';
import { Excusing } from './excuses.js';
import { type Leaf, leavesByPath } from './paths.js';
import { statusOf } from './statuses.js';

/** A serial run has the same outcome, apart from these differences. */
export interface Match {
  readonly excuses: readonly Excuse[];
}

/** A serial run has the same state and statuses. */
export interface ResponseMatch extends Match {
  /** `all`: it has the same bodies too. `each`: every body is that of some such run, but not of the same. `none`: a body is that of no such run. */
  readonly bodies: 'all' | 'each' | 'none';
}

const namesOf = (done: Done): string => JSON.stringify(done.map(({ name }) => name).sort());
const statusFacts = (results: readonly Result[]): readonly Fact[] => results.map((one) => [`status ${one.name}`, statusOf(one)]);

function firstMatch<T>(candidates: readonly T[], matchOf: (candidate: T) => Match | undefined): Match | undefined {
  for (const candidate of candidates) {
    const match = matchOf(candidate);
    if (match !== undefined) return match;
  }
  return undefined;
}

export class Judge implements SerialRuns {
  readonly comparer: Comparer;
  readonly baselines: readonly Baseline[];
  #values: ReadonlyMap<string, readonly Leaf[]> | undefined;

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

  valuesByPath(): ReadonlyMap<string, readonly Leaf[]> {
    const serials = this.baselines.flatMap(({ outcomes }) => outcomes);
    this.#values ??= leavesByPath(serials.flatMap(({ state }) => this.comparer.compared(state)));
    return this.#values;
  }

  /** Looks for a serial run of these requests that leaves this state. */
  findMatch(done: Done, state: readonly Fact[], leniency: Leniency = {}): Match | undefined {
    return firstMatch(this.outcomesOf(done), (serial) => this.#compare(state, serial.state, leniency));
  }

  /** Whether a serial run gets these statuses. */
  hasStatuses(results: readonly Result[]): boolean {
    return this.outcomesOf(results).some((serial) => this.comparer.isEqual(statusFacts(results), statusFacts(serial.results)));
  }

  /** Looks for a serial run with this state and these statuses, and compares the bodies. */
  findResponseMatch({ results, state }: Outcome, leniency: Leniency = {}): ResponseMatch | undefined {
    // Bodies are compared together with the state, since an id must be renamed in both.
    const withBodies = (serial: Outcome, own: readonly Result[], theirs: readonly Result[]): Match | undefined =>
      this.#compare(
        [...state, ...statusFacts(results), ...responseFacts(own)],
        [...serial.state, ...statusFacts(serial.results), ...responseFacts(theirs)],
        leniency,
      );
    const serials = this.outcomesOf(results);
    const whole = firstMatch(serials, (serial) => withBodies(serial, results, serial.results));
    if (whole !== undefined) return { ...whole, bodies: 'all' };

    const excuses = serials.map((serial) => withBodies(serial, [], [])?.excuses);
    const alike = serials.filter((_serial, at) => excuses[at] !== undefined);
    if (alike.length === 0) return undefined;
    const alone = results.map((result) =>
      firstMatch(alike, (serial) => firstMatch(serial.results, (one) => withBodies(serial, [result], [one]))),
    );
    const all = [...excuses, ...alone.map((match) => match?.excuses)].flatMap((some) => some ?? []);
    return { excuses: all, bodies: alone.includes(undefined) ? 'none' : 'each' };
  }

  /** The stored sources and files of a state that no serial run changes, not even for a moment. */
  unwrittenIn(state: readonly Fact[]): readonly string[] {
    const serials = this.baselines.flatMap(({ outcomes }) => outcomes);
    const changed = new Set(serials.flatMap((serial) => this.comparer.differing(serials[0]?.state ?? [], serial.state)));
    const { writes } = joined(serials.flatMap(({ results }) => results.flatMap(({ messages }) => messages)));
    return sourcesOf(state).filter((source) => isKept(source) && !changed.has(source) && !writes.has(source));
  }

  /** Both states without the cells that may differ. */
  excused(whole: Sides, leniency: Leniency): Sides & Match {
    const dropped = TOLERANCES.flatMap((tolerance) => tolerance.drops?.(whole, leniency, this.comparer) ?? []);
    const left = new Set(dropped.flatMap(({ facts }) => facts));
    const sides = left.size === 0 ? whole : { ...whole, own: whole.own.filter((fact) => !left.has(fact)) };
    const excuses = dropped.flatMap((one) => one.excuses);

    const allowances = TOLERANCES.flatMap((tolerance) => tolerance.allows?.(sides.own, leniency, this) ?? []);
    if (allowances.length === 0) return { ...sides, excuses };
    const excusing = new Excusing(allowances, this.comparer);
    return { ...excusing.apply(sides), excuses: [...excuses, ...[...excusing.used].map(({ path, why }) => ({ what: path, why }))] };
  }

  #compare(own: readonly Fact[], serial: readonly Fact[], leniency: Leniency): Match | undefined {
    const isCompared = ([source]: Fact): boolean => leniency.isLeftOut?.(source) !== true;
    const rest = this.excused({ own: own.filter(isCompared), serial: serial.filter(isCompared) }, leniency);
    if (!this.comparer.isEqual(rest.own, rest.serial)) return undefined;
    return { excuses: [...rest.excuses, ...TOLERANCES.flatMap((tolerance) => tolerance.excuses?.(rest, this.comparer) ?? [])] };
  }
}
