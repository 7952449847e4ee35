/** Finds the patterns of `ignore` and `bestEffort` that match nothing in any run, which are probably typos. */
import { nearest } from '../../src/core/nearest.js';
import type { Fact } from '../../src/races/facts.js';
import { matcherOf, nodesIn } from '../../src/races/judge/paths.js';
import { type Observation, responseFacts, type Survey } from '../../src/races/observation.js';

/** Users write `sync:*` for what reports call `redis sync:*`. */
function withKind(pattern: string, paths: readonly string[]): string | undefined {
  const kinds = new Set(paths.flatMap((path) => /^\w+ /.exec(path) ?? []));
  return [...kinds].map((kind) => kind + pattern).find((candidate) => paths.some(matcherOf([candidate])));
}

export class IgnorePatterns {
  #unmatched: readonly string[] = [];
  #options: Survey['options'] | undefined;
  readonly #paths = new Set<string>();

  /** The first observation has the survey, and with it the patterns. */
  see(observation: Observation): void {
    const { survey, retry } = observation;
    if (survey !== undefined && this.#options === undefined) {
      this.#options = survey.options;
      this.#unmatched = [...survey.options.ignore, ...survey.options.bestEffort];
    }
    if (this.#unmatched.length === 0) return;
    const unseen = observation.results.flatMap(({ messages }) => messages).filter(({ leavesNoState }) => leavesNoState === true);
    const facts: readonly Fact[] = [
      ...(survey?.collections.map((table): Fact => [table, null]) ?? []),
      ...(survey?.states.flat() ?? []),
      ...unseen.map(({ text }): Fact => [text, null]),
      ...[observation, ...(retry === undefined ? [] : [retry])].flatMap((outcome) => [...outcome.state, ...responseFacts(outcome.results)]),
    ];
    const paths = [...new Set(nodesIn(facts).map(({ path }) => path))].filter((path) => !this.#paths.has(path));
    for (const path of paths) this.#paths.add(path);
    this.#unmatched = this.#unmatched.filter((pattern) => !paths.some(matcherOf([pattern])));
  }

  /** Drops those that have matched on another machine. */
  keepUnmatched(isUnmatched: (pattern: string) => boolean): void {
    this.#unmatched = this.#unmatched.filter(isUnmatched);
  }

  get unmatched(): readonly string[] {
    return this.#unmatched;
  }

  notes(): readonly string[] {
    return this.#unmatched.map((pattern) => {
      const paths = [...this.#paths];
      const near = withKind(pattern, paths) ?? nearest(pattern, paths);
      const remedy = near === '' ? 'remove it, or write it as findings print it' : `did you mean ${near}?`;
      const option = this.#options?.ignore.includes(pattern) === true ? 'ignore' : 'bestEffort';
      return `'${pattern}' in '${option}' matched nothing in any run; ${remedy}`;
    });
  }
}
