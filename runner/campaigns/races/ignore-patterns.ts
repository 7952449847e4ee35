/** Finds the patterns of `ignore` that match nothing in any run, which are probably typos. */
import { nearest } from '../../../src/core/nearest.js';
import type { Fact } from '../../../src/races/facts.js';
import { matcherOf, pathsIn } from '../../../src/races/judge/comparer.js';
import { responseFacts } from '../../../src/races/judge/volatile.js';
import type { Observation } from '../../../src/races/observation.js';

export class IgnorePatterns {
  #unmatched: readonly string[] = [];
  readonly #paths = new Set<string>();

  /** The first observation has the survey, and with it the patterns. */
  see(observation: Observation): void {
    const { survey, retry } = observation;
    if (survey !== undefined) this.#unmatched = survey.options.ignore;
    if (this.#unmatched.length === 0) return;
    const facts: readonly Fact[] = [
      ...(survey?.collections.map((table): Fact => [table, null]) ?? []),
      ...(survey?.states.flat() ?? []),
      ...[observation, ...(retry === undefined ? [] : [retry])].flatMap((outcome) => [...outcome.state, ...responseFacts(outcome.results)]),
    ];
    const paths = [...new Set(facts.flatMap(([source, value]) => pathsIn(value, source)))].filter((path) => !this.#paths.has(path));
    for (const path of paths) this.#paths.add(path);
    this.#unmatched = this.#unmatched.filter((pattern) => !paths.some(matcherOf([pattern])));
  }

  get unmatched(): readonly string[] {
    return this.#unmatched;
  }

  notes(): readonly string[] {
    return this.#unmatched.map((pattern) => {
      const near = nearest(pattern, [...this.#paths]);
      const remedy = near === '' ? 'remove it, or write it as findings print it' : `did you mean ${near}?`;
      return `'${pattern}' in 'ignore' matched nothing in any run; ${remedy}`;
    });
  }
}
