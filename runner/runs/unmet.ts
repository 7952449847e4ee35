/** Finds what a simulation has asked for, and what has happened in none of its runs. */
import type { Asked } from '../../src/core/run.js';
import { noteAsked } from '../../src/sim/run/asked.js';
import type { CountedCaveat } from './caveat-counts.js';

interface Result {
  readonly scenario: string;
  readonly asked?: readonly Asked[] | undefined;
}

export class Unmet {
  readonly #byScenario = new Map<string, { runs: number; readonly asked: Map<string, Asked> }>();

  add({ scenario, asked = [] }: Result): void {
    const known = this.#byScenario.get(scenario) ?? { runs: 0, asked: new Map<string, Asked>() };
    this.#byScenario.set(scenario, known);
    known.runs++;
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
