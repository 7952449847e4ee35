/**
 * Coverage of the means: what the runs of a storm have tried, whatever they reached with it. A run names what it tried as `knob NAME`,
 * `api NAME` and `FAMILY SUBSYSTEM`.
 */
import { FAMILIES } from '../../../src/core/fault.js';
import type { Untried } from '../../../reports/storm-report.js';
import type { Scenario } from '../../../src/core/scenario.js';
import type { Run } from '../../../src/core/run.js';
import type { TraceListener, WorldEvent } from '../../../src/core/trace.js';

type Described = Pick<Scenario, 'means' | 'knobs'>;

const API_COUNTER = 'api.';

/** Follows one run. */
export class MeansWatch {
  readonly #scenario: Described;
  readonly #subsystemOf: ReadonlyMap<string, string>;
  /** The subsystems that were at work during each episode, by its label. */
  readonly #met = new Map<string, { readonly fault: string; readonly subsystems: Set<string> }>();
  readonly #active = new Map<string, Set<string>>();

  constructor(scenario: Described) {
    this.#scenario = scenario;
    const subsystems = Object.entries(scenario.means?.subsystems ?? {});
    this.#subsystemOf = new Map(subsystems.flatMap(([name, types]) => types.map((type) => [type, name])));
  }

  readonly listener: TraceListener = (event) => {
    const body = event.body as WorldEvent;
    // Healing ends every episode.
    if (body.type === 'phase') this.#active.clear();
    if (body.type === 'fault' && body.action === 'heals') this.#active.delete(body.label);
    if (body.type === 'fault' && body.action === 'begins') {
      const subsystems = new Set<string>();
      this.#met.set(body.label, { fault: body.fault, subsystems });
      this.#active.set(body.label, subsystems);
    }
    const subsystem = this.#active.size === 0 ? undefined : this.#subsystemOf.get(body.type);
    if (subsystem !== undefined) for (const subsystems of this.#active.values()) subsystems.add(subsystem);
  };

  /** A fault that never fired has met nothing. */
  tried({ faults, counts, case: { knobs } }: Run): readonly string[] {
    const fired = new Set(faults.filter((fault) => fault.fired > 0).map(({ id }) => id));
    const met = [...this.#met.values()].filter(({ fault }) => fired.has(fault));
    return [
      ...Object.entries(knobs).flatMap(([name, value]) => (value === this.#scenario.knobs?.[name]?.normal ? [] : [`knob ${name}`])),
      ...Object.keys(counts).flatMap((name) => (name.startsWith(API_COUNTER) ? [`api ${name.slice(API_COUNTER.length)}`] : [])),
      ...new Set(met.flatMap(({ fault, subsystems }) => [...subsystems].map((name) => `${fault.split('/')[0]} ${name}`))),
    ];
  }
}

/** Undefined if the scenarios have neither knobs nor means. */
export function untriedOf(scenarios: readonly Described[], tried: ReadonlySet<string>): Untried | undefined {
  const all = (of: (scenario: Described) => readonly string[]): string[] => [...new Set(scenarios.flatMap(of))].sort();
  const knobs = all((scenario) => [...Object.keys(scenario.knobs ?? {}), ...(scenario.means?.settings ?? [])]);
  if (knobs.length === 0 && scenarios.every(({ means }) => means === undefined)) return undefined;
  const subsystems = all(({ means }) => Object.keys(means?.subsystems ?? {}));
  const unmet = FAMILIES.map((family) => [family, subsystems.filter((name) => !tried.has(`${family} ${name}`))] as const);
  return {
    knobs: knobs.filter((name) => !tried.has(`knob ${name}`)),
    pairs: Object.fromEntries(unmet.filter(([, names]) => names.length > 0)),
    api: all(({ means }) => means?.api ?? []).filter((name) => !tried.has(`api ${name}`)),
  };
}
