/** Adds up what the runs of a storm have checked: the runs that exercised each invariant, and the steps of each spec. */
import { ranked, realValuesOf, STATED_CHECKS } from '../../../reports/overview/checks.js';
import type { InvariantFigures, StormReport } from '../../../reports/storm-report.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import type { Scenario } from '../../../src/core/scenario.js';
import type { SeedResult } from './seed-result.js';

/** The names of stated checks may contain values. Beyond this, the last in the alphabet are dropped, whatever the order of the runs. */
const NAMES_MAX = 2_000;

interface Counts {
  exercised: number;
  violated: number;
  first?: Example;
  firstViolating?: Example;
}

type Example = Pick<SeedResult, 'position' | 'scenario' | 'seed'>;

export class CheckTally {
  readonly #invariants = new Map<string, Counts>();
  readonly #specs = new Map<string, { steps: number; runs: number }>();
  #runs = 0;

  add(result: SeedResult): void {
    const { exercised, alsoViolated = [], undecided = [], specSteps = {}, invariant, position, scenario, seed } = result;
    if (exercised === undefined) return;
    this.#runs++;
    const precedes = (other: Example | undefined): boolean =>
      result.case === undefined && position < (other?.position ?? Number.POSITIVE_INFINITY);
    for (const id of undecided) this.#countsOf(id);
    for (const id of exercised) {
      const counts = this.#countsOf(id);
      counts.exercised++;
      const isViolated = id === invariant || alsoViolated.includes(id);
      if (isViolated) counts.violated++;
      if (precedes(counts.first)) counts.first = { position, scenario, seed };
      if (isViolated && precedes(counts.firstViolating)) counts.firstViolating = { position, scenario, seed };
    }
    for (const [module, steps] of Object.entries(specSteps)) {
      const before = this.#specs.get(module) ?? { steps: 0, runs: 0 };
      this.#specs.set(module, { steps: before.steps + steps, runs: before.runs + 1 });
    }
    if (this.#invariants.size > NAMES_MAX)
      for (const id of [...this.#invariants.keys()].sort().slice(NAMES_MAX)) this.#invariants.delete(id);
  }

  /** @param scenarios those of the storm */
  figures(scenarios: readonly Scenario[], { specified, mappings = [] }: Catalogue): Pick<StormReport, 'checks'> {
    if (this.#runs === 0) return {};
    const declared = new Map<string, Pick<InvariantFigures, 'statement' | 'spec'>>();
    for (const invariant of scenarios.flatMap(({ invariants }) => invariants)) {
      declared.set(invariant.id, invariant);
      for (const [id, statement] of Object.entries(invariant.rows?.statements ?? {})) declared.set(id, { statement });
    }
    declared.delete(STATED_CHECKS);
    const ids = [...new Set([...declared.keys(), ...this.#invariants.keys()])].sort();
    const invariants = ids.map((id): InvariantFigures => {
      const { statement, spec } = declared.get(id) ?? {};
      const { exercised = 0, violated = 0, first, firstViolating } = this.#invariants.get(id) ?? {};
      return {
        id,
        ...(statement === undefined ? {} : { statement }),
        ...(spec === undefined ? {} : { spec }),
        runsExercised: exercised,
        runsViolated: violated,
        ...(first === undefined ? {} : { example: { scenario: first.scenario, seed: first.seed } }),
        ...(firstViolating && { violatedBy: { scenario: firstViolating.scenario, seed: firstViolating.seed } }),
      };
    });
    const used = scenarios.flatMap(({ id, withoutSpecs = [] }) =>
      (specified?.get(id) ?? mappings).filter(({ module }) => !withoutSpecs.includes(module)),
    );
    const modules = [...new Set([...used.map(({ module }) => module), ...this.#specs.keys()])].sort();
    const specs = ranked(modules, used).map((module) => ({
      module,
      steps: 0,
      runs: 0,
      ...this.#specs.get(module),
      ...realValuesOf(module, used),
    }));
    return { checks: { runs: this.#runs, invariants, specs } };
  }

  #countsOf(id: string): Counts {
    const counts = this.#invariants.get(id) ?? { exercised: 0, violated: 0 };
    this.#invariants.set(id, counts);
    return counts;
  }
}
