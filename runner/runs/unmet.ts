/**
 * Finds what a simulation has asked for, and what has happened in none of its runs. This is the one place that decides whether a test or a storm
 * whose runs all pass has checked enough.
 */
import { CALLS_END } from '../../src/core/call-plan.js';
import type { Asked, Verdict } from '../../src/core/run.js';
import { FAULTS_ACT, FIRST_RUN_PASSES } from '../../src/sim/run/asked.js';
import type { CountedCaveat } from './caveat-counts.js';
import { IdleInvariants, type IdleResult, type Scenarios } from './idle-invariants.js';

/** A check that has something to judge in a third of the runs has nothing in so many only once in 3,000 searches. */
const RUNS_MIN = 20;

interface Result extends IdleResult {
  readonly verdict: Verdict;
  readonly asked?: readonly Asked[] | undefined;
}

/** With the number of runs that have missed it. */
type Counted = Asked & { readonly runs: number };

export interface Search {
  readonly scenarios: Scenarios;
  /** Ids of the invariants that may well concern only simulations outside this search. */
  readonly shared: readonly string[];
  readonly isTest: boolean;
}

export interface Shortfall {
  /** The failures of runs before the seeds that fail the search. */
  readonly failed: readonly string[];
  /** Why the search is undecided, in one sentence each. */
  readonly undecided: readonly string[];
  readonly caveats: readonly CountedCaveat[];
}

/** A run ends at its failure, which says nothing about whether the test awaits its calls. */
const excusedByFailure = (one: Asked): Asked => (one.id.startsWith(CALLS_END) ? { id: one.id } : one);

export class Unmet {
  readonly #byScenario = new Map<string, Map<string, Counted>>();
  readonly #idle = new IdleInvariants();

  add(result: Result): void {
    const { scenario, verdict, asked = [] } = result;
    const known = this.#byScenario.get(scenario) ?? new Map<string, Counted>();
    this.#byScenario.set(scenario, known);
    this.#idle.add(result);
    // A failing seed says more than the run before the seeds.
    for (const one of verdict === 'pass' ? asked : [...asked.map(excusedByFailure), { id: FIRST_RUN_PASSES }]) {
      const before = known.get(one.id);
      if (before === undefined || before.missing !== undefined) known.set(one.id, { ...one, runs: (before?.runs ?? 0) + 1 });
    }
  }

  shortfall({ scenarios, shared, isTest }: Search): Shortfall {
    const failed: string[] = [];
    const undecided: string[] = [];
    const caveats = [...this.#idle.misspelled(scenarios)];
    for (const { invariant, ...caveat } of this.#idle.idle(scenarios)) {
      if (!shared.includes(invariant) && caveat.runs >= RUNS_MIN) undecided.push(caveat.text);
      else if (!shared.includes(invariant) || !isTest) caveats.push(caveat);
    }
    for (const [scenario, asked] of this.#byScenario) {
      for (const { id, missing, runs, isRequired = false, isCheck = false } of asked.values()) {
        if (missing === undefined) continue;
        const named = this.#byScenario.size > 1 ? { id: `${scenario}/${id}`, text: `${scenario}: ${missing}` } : { id, text: missing };
        if (id === FIRST_RUN_PASSES && (isRequired || !asked.has(FAULTS_ACT))) failed.push(named.text);
        else if ((isRequired && isTest) || ((isRequired || isCheck) && runs >= RUNS_MIN)) undecided.push(named.text);
        // Each run has the caveat of a check already.
        else if (!isCheck) caveats.push({ id: `never-happened/${named.id}`, text: named.text, runs });
      }
    }
    return { failed: failed.sort(), undecided: undecided.sort(), caveats };
  }
}
