/** Finds the invariants that got no event in any run, as with a misspelled type in `eventTypes`. In a single run of many that is normal. */
import type { RunnableScenario } from '../../src/core/scenario.js';
import type { CountedCaveat } from './caveat-counts.js';

export class IdleInvariants {
  readonly #byScenario = new Map<string, { readonly runs: number; readonly idle: readonly string[] }>();

  add({ scenario, idleInvariants = [] }: { readonly scenario: string; readonly idleInvariants?: readonly string[] | undefined }): void {
    const { runs, idle } = this.#byScenario.get(scenario) ?? { runs: 0, idle: idleInvariants };
    this.#byScenario.set(scenario, { runs: runs + 1, idle: idle.filter((id) => idleInvariants.includes(id)) });
  }

  /** An invariant that several scenarios share needs events in only one of them. */
  caveats(scenarios: readonly Pick<RunnableScenario, 'id' | 'invariants'>[]): readonly CountedCaveat[] {
    const ids = new Set([...this.#byScenario.values()].flatMap(({ idle }) => idle));
    return [...ids].sort().flatMap((id) => {
      const owners = scenarios.filter(({ invariants }) => invariants.some((one) => one.id === id));
      const results = owners.flatMap((owner) => this.#byScenario.get(owner.id) ?? []);
      const types = owners[0]?.invariants.find((one) => one.id === id)?.eventTypes;
      if (types === undefined || !results.every(({ idle }) => idle.includes(id))) return [];
      return {
        id: `idle-invariant/${id}`,
        text: `Invariant '${id}' got no event, because none had a type of [${types.join(', ')}]. Correct its eventTypes, or set allowsNoEvents if that is expected.`,
        runs: results.reduce((sum, { runs }) => sum + runs, 0),
      };
    });
  }
}
