/**
 * Contract: the service is its own specification. The judge says whether a serial run has the same outcome as a trial. It is pure, and knows
 * no store and no kind of trial.
 */
import { joined } from '../access.js';
import { type Fact, sourcesOf } from '../facts.js';
import type { Outcome, Result } from '../observation.js';
import { isKept, isRead } from '../sources.js';
import type { Serial } from '../trial.js';
import type { Comparer } from './comparer.js';
import { statusOf } from './statuses.js';
import { responseFacts } from './volatile.js';

export interface Baseline {
  readonly serial: Serial;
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
  readonly isLeftOut?: (source: string) => boolean;
}

const namesOf = (done: Done): string => JSON.stringify(done.map(({ name }) => name).sort());
const statusFacts = (results: readonly Result[]): readonly Fact[] => results.map((one) => [`status ${one.name}`, statusOf(one)]);

export class Judge {
  readonly comparer: Comparer;
  readonly baselines: readonly Baseline[];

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

  /** Where journals differ, reads may too, since they can show a journal. */
  #isEqual(own: readonly Fact[], serial: readonly Fact[], { hasAttempts = false, isLeftOut }: Leniency): boolean {
    const { journals } = this.comparer.rules;
    const journalsDiffer = hasAttempts && journals.length > 0 && this.comparer.differing(own, serial).some((one) => journals.includes(one));
    const isExcused = (source: string): boolean => journalsDiffer && (journals.includes(source) || isRead(source));
    const isCompared = ([source]: Fact): boolean => isLeftOut?.(source) !== true && !isExcused(source);
    return this.comparer.isEqual(own.filter(isCompared), serial.filter(isCompared));
  }
}
