/**
 * Contract: a tolerance is one reason for which two outcomes count as equal although they differ. A wrong one is a false pass, so each file opens
 * with a service that needs it and a bug that it must not hide. `tolerances.test.ts` has both for each entry of `index.ts`.
 *
 * All methods are pure, and stand here in the order in which they act. Evidence that takes special runs is read by further functions of the
 * tolerance's file. The study makes those runs, and stores the result in `Rules` or `Habits`.
 */
import type { Excuse, Fact } from '../facts.js';
import type { Habits } from '../habits.js';
import type { EqualRuns, FactComparer, Leniency, SerialRuns, Sides } from '../judge/comparing.js';
import type { Leaf } from '../judge/paths.js';
import type { Allowance, Rules } from '../judge/rules.js';
import type { Baseline, Observation } from '../observation.js';
import type { Call } from '../stores/calls/calls.js';
import type { Trial } from '../trial.js';

export interface Tolerance {
  /** The name of its file. */
  readonly id: string;
  /** Returns an excuse in the place of each call that does not become part of the state. @param writing those that may change something */
  omitsCalls?(writing: readonly Call[], all: readonly Call[]): readonly (Excuse | undefined)[];
  /** Returns an excuse if the file does not become part of the state. */
  omitsFile?(source: string, habits: Habits): Excuse | undefined;
  /** Adds to the rules what runs show that did the same with different seeds. */
  learn?(rules: Rules, runs: EqualRuns): Rules;
  /** Returns the test for facts that no comparison sees. `pattern` is the fact's source with its generated names as ids. */
  skips?(rules: Rules): (fact: Fact, pattern: string) => boolean;
  /** Returns the test for parts of a fact whose value no comparison sees. */
  masks?(rules: Rules): (node: Leaf) => boolean;
  /** Returns the facts of the trial's state that a comparison with this serial run leaves out. */
  drops?(sides: Sides, leniency: Leniency, comparer: FactComparer): Dropped | undefined;
  /** Returns the cells of this state that may differ from those of a serial run. */
  allows?(state: readonly Fact[], leniency: Leniency, serials: SerialRuns): readonly Allowance[];
  /** Returns what it has hidden in two states that have compared as equal. */
  excuses?(sides: Sides, comparer: FactComparer): readonly Excuse[];
  /** Takes data out of a trial that has failed, and out of its serial runs. The trial is then assessed again. */
  narrows?(trial: Trial, observation: Observation, serials: SerialRuns): Narrowed | undefined;
}

export interface Dropped {
  readonly facts: readonly Fact[];
  readonly excuses: readonly Excuse[];
}

export interface Narrowed {
  readonly observation: Observation;
  readonly baselines: readonly Baseline[];
  readonly excuses: readonly Excuse[];
}
