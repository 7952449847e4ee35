/** How invariants judge a drill. Each step has a new store and new processes, so it gets new checkers. */
import { invariants } from '../../../invariants/index.js';
import { type Checker, type Invariant, invariantsWith, type ViolationDetails } from '../../../src/core/invariant.js';
import type { DrillStep } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf } from '../../../src/kelpie/events/kelpie-events.js';
import { expectations } from './expectations.js';

class StepChecker implements Checker {
  readonly exercisedRows = new Set<string>();
  readonly #invariant: Invariant;
  readonly #given: Parameters<Invariant['start']>;
  #comparedBefore = 0;
  /** Undefined between two steps, and in one that breaks the invariant. */
  #current: { readonly checker: Checker; readonly step: DrillStep } | undefined;

  constructor(invariant: Invariant, given: Parameters<Invariant['start']>) {
    this.#invariant = invariant;
    this.#given = given;
  }

  get comparisons(): number {
    return this.#comparedBefore + (this.#current?.checker.comparisons ?? 0);
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    if (body.type === 'drill.step') {
      const [kept] = body.breaks.length === 0 ? [this.#invariant] : invariantsWith([this.#invariant], (id) => !body.breaks.includes(id));
      this.#current = kept && { checker: kept.start(...this.#given), step: { drill: body.drill, name: body.step } };
      return undefined;
    }
    if (this.#current === undefined) return undefined;
    const { checker, step } = this.#current;
    const result = body.type === 'drill.end' ? this.#finish(checker) : checker.observe(event);
    if (typeof result !== 'object') return undefined;
    const finding = result.finding === undefined ? {} : { finding: `${step.drill}: ${step.name}: ${result.finding}` };
    return { ...result, ...finding, step: { ...result.step, ...step } };
  }

  #finish(checker: Checker): ReturnType<NonNullable<Checker['finish']>> {
    const result = checker.finish?.();
    this.#comparedBefore = this.comparisons;
    for (const id of checker.exercisedRows ?? []) this.exercisedRows.add(id);
    this.#current = undefined;
    return result;
  }
}

function forEachStep(invariant: Invariant): Invariant {
  const { eventTypes, rows } = invariant;
  return {
    ...invariant,
    ...(eventTypes && { eventTypes: [...eventTypes, 'drill.step', 'drill.end'] }),
    ...(rows && { rows: { ...rows, only: (keeps) => forEachStep(rows.only(keeps)) } }),
    start: (...given) => new StepChecker(invariant, given),
  };
}

export const STEP_INVARIANTS: readonly Invariant[] = invariants.map((one) => forEachStep(one.id === expectations.id ? expectations : one));
