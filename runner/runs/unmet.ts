/** Finds what a simulation has asked for, and what has happened in none of its runs. */
import type { Asked, Verdict } from '../../src/core/run.js';
import { FIRST_RUN_PASSES, noteAsked } from '../../src/sim/run/asked.js';
import type { CountedCaveat } from './caveat-counts.js';

interface Result {
  readonly scenario: string;
  readonly verdict: Verdict;
  readonly asked?: readonly Asked[] | undefined;
}

export class Unmet {
  readonly #byScenario = new Map<string, { runs: number; readonly asked: Map<string, Asked> }>();

  add({ scenario, verdict, asked = [] }: Result): void {
    const known = this.#byScenario.get(scenario) ?? { runs: 0, asked: new Map<string, Asked>() };
    this.#byScenario.set(scenario, known);
    known.runs++;
    if (verdict !== 'pass') known.asked.set(FIRST_RUN_PASSES, { id: FIRST_RUN_PASSES });
    for (const one of asked) noteAsked(known.asked, one);
  }

  caveats(): readonly (CountedCaveat & Pick<Asked, 'isRequired'>)[] {
    const isNamed = this.#byScenario.size > 1;
    return [...this.#byScenario].flatMap(([scenario, { runs, asked }]) =>
      [...asked.values()].flatMap(({ id, missing, isRequired }) => {
        if (missing === undefined) return [];
        const named = isNamed ? { id: `${scenario}/${id}`, text: `${scenario}: ${missing}` } : { id, text: missing };
        return { id: `never-happened/${named.id}`, text: named.text, runs, ...(isRequired && { isRequired }) };
      }),
    );
  }
}
