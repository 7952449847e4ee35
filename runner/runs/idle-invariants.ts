/** Finds the invariants that got no event in any run, as with a misspelled type in `eventTypes`. In a single run of many that is normal. */
import { nearest } from '../../src/core/nearest.js';
import type { RunnableScenario } from '../../src/core/scenario.js';
import { WORLD_SENTENCES } from '../../src/core/trace.js';
import type { CountedCaveat } from './caveat-counts.js';

export type Scenarios = readonly Pick<RunnableScenario, 'id' | 'invariants'>[];

export interface IdleResult {
  readonly scenario: string;
  readonly idleInvariants?: readonly string[] | undefined;
  readonly eventTypes?: readonly string[] | undefined;
}

export class IdleInvariants {
  readonly #byScenario = new Map<string, { readonly runs: number; readonly idle: readonly string[] }>();
  readonly #seenTypes = new Set<string>();

  add({ scenario, idleInvariants = [], eventTypes = [] }: IdleResult): void {
    for (const type of eventTypes) this.#seenTypes.add(type);
    const { runs, idle } = this.#byScenario.get(scenario) ?? { runs: 0, idle: idleInvariants };
    this.#byScenario.set(scenario, { runs: runs + 1, idle: idle.filter((id) => idleInvariants.includes(id)) });
  }

  /** A type that never occurred may only be rare. It is suspect if a similar one occurred that the invariant does not read. */
  misspelled(scenarios: Scenarios): readonly CountedCaveat[] {
    const caveats = new Map<string, CountedCaveat>();
    for (const scenario of scenarios) {
      const { runs, idle } = this.#byScenario.get(scenario.id) ?? { runs: 0, idle: [] as readonly string[] };
      for (const { id: name, eventTypes = [], allowsNoEvents } of scenario.invariants) {
        if (runs === 0 || allowsNoEvents === true || eventTypes.length < 2 || idle.includes(name)) continue;
        const unread = [...this.#seenTypes].filter((type) => !eventTypes.includes(type));
        for (const type of eventTypes.filter((one) => !this.#seenTypes.has(one) && !(one in WORLD_SENTENCES))) {
          const near = nearest(type, unread);
          if (near === '') continue;
          const id = `unseen-event-type/${name}/${type}`;
          const text = `Invariant '${name}' got no event of the type '${type}'; did you mean ${near}? Correct its eventTypes, or set allowsNoEvents if that is expected.`;
          caveats.set(id, { id, text, runs: runs + (caveats.get(id)?.runs ?? 0) });
        }
      }
    }
    return [...caveats.values()];
  }

  /** An invariant that several scenarios share needs events in only one of them. */
  idle(scenarios: Scenarios): readonly (CountedCaveat & { readonly invariant: string })[] {
    const ids = new Set([...this.#byScenario.values()].flatMap(({ idle }) => idle));
    return [...ids].sort().flatMap((id) => {
      const owners = scenarios.filter(({ invariants }) => invariants.some((one) => one.id === id));
      const results = owners.flatMap((owner) => this.#byScenario.get(owner.id) ?? []);
      const types = owners[0]?.invariants.find((one) => one.id === id)?.eventTypes;
      if (types === undefined || !results.every(({ idle }) => idle.includes(id))) return [];
      return {
        invariant: id,
        id: `idle-invariant/${id}`,
        text: `Invariant '${id}' got no event, because none had a type of [${types.join(', ')}]. Correct its eventTypes, or set allowsNoEvents if that is expected.`,
        runs: results.reduce((sum, { runs }) => sum + runs, 0),
      };
    });
  }
}
