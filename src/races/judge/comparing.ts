/** What the judge and the tolerances hand each other. */
import type { Fact } from '../facts.js';
import type { Baseline, Outcome } from '../observation.js';
import type { MaskedFact } from './masked.js';
import type { Leaf } from './paths.js';
import type { Rules } from './rules.js';
import type { Time } from './time-values.js';

export interface Forms extends MaskedFact {
  /** With generated names as ids. */
  readonly general: Fact;
  /** Equal for facts that differ only in ids, masked values and the time of day. */
  readonly shape: string;
  readonly isCompared: boolean;
}

/** The state of a trial beside that of a serial run. */
export interface Sides {
  readonly own: readonly Fact[];
  readonly serial: readonly Fact[];
}

/** The methods of `Comparer`, which itself depends on the tolerances. */
export interface FactComparer {
  readonly rules: Rules;
  formsOf(fact: Fact): Forms;
  shapeOf(leaf: Leaf): string;
  compared(facts: readonly Fact[]): readonly Fact[];
  otherTimes(fact: Fact, other: Fact): readonly Time[];
  isEqual(left: readonly Fact[], right: readonly Fact[]): boolean;
  minus(all: readonly Fact[], others: readonly Fact[]): readonly Fact[];
  differing(left: readonly Fact[], right: readonly Fact[]): readonly string[];
}

/** Requests, in any order. */
export type Done = readonly { readonly name: string }[];

/** The serial runs with which one trial is compared. */
export interface SerialRuns {
  readonly comparer: FactComparer;
  readonly baselines: readonly Baseline[];
  outcomesOf(done: Done): readonly Outcome[];
  /** The values of all their states, by path. */
  valuesByPath(): ReadonlyMap<string, readonly Leaf[]>;
}

/** The facts of two runs that did the same with different seeds. */
export type Pair = readonly [readonly Fact[], readonly Fact[]];

export interface EqualRuns {
  /** The state and the responses of each run. */
  readonly facts: readonly (readonly Fact[])[];
  readonly pairs: readonly Pair[];
  comparerOf(rules: Rules): FactComparer;
}

/** What has happened in a trial. Each field lets one tolerance apply. */
export interface Leniency {
  /** Whether a request was rejected or interrupted. */
  readonly hasAttempts?: boolean;
  /** `first` is the outcome of an interrupted request, and `state` should now be that of the requests `done`. */
  readonly interruption?: { readonly first: Outcome; readonly state: readonly Fact[]; readonly done: Done };
  /** A periodic job was killed, and has run again. */
  readonly isJobKilled?: boolean;
  /** Webhooks were repeated or delayed in `outcome`, and not in `serial`. */
  readonly delivery?: { readonly outcome: Outcome; readonly serial: Outcome; readonly isLate: boolean; readonly allowsDoubtful: boolean };
  /** The paths of ids that two competing starts may have used up. */
  readonly idPaths?: readonly string[];
  /** Sources about which this comparison says nothing. */
  readonly isLeftOut?: (source: string) => boolean;
}
