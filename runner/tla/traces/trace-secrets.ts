/** Puts back the values to which a stored trace refers. Made-up ones are often constants of the spec or the simulation. */
import { readFileSync } from 'node:fs';
import type { Mapping } from '../../../src/core/mapping.js';
import { referencesIn, referencesTo, restored } from '../../../src/core/secrets/references.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { isPackaged } from '../../../src/node/loader/resolution.js';
import { bundledFiles } from '../../cases/bundle.js';

/** Each kind of quote is searched alone, since a string may contain another. The last finds keys and model values. */
const LITERALS = [/(?<=")[^"\n]+(?=")/g, /(?<=')[^'\n]+(?=')/g, /(?<=`)[^`\n]+(?=`)/g, /[\w-]+/g];
const NAMED_MAX = 3;

function sourceOf(path: string): string {
  try {
    return isPackaged(path) ? '' : readFileSync(path, 'utf8');
  } catch {
    // A bundle also has inputs that are no files.
    return '';
  }
}

function literalsOf(mappings: readonly Mapping[]): readonly string[] {
  const models = mappings.flatMap(({ model }) => model ?? []);
  const specs = models.flatMap(({ source, config, others = [] }) => [source, config, ...others.map((other) => other.source)]);
  const texts = [...specs, ...[...bundledFiles()].map(sourceOf)];
  return [...new Set(texts.flatMap((text) => LITERALS.flatMap((literal) => text.match(literal) ?? [])))];
}

export class TraceSecrets {
  readonly #mappings: readonly Mapping[];
  readonly #missing = new Set<string>();
  #literals: ReadonlyMap<string, string> | undefined;

  constructor(mappings: readonly Mapping[]) {
    this.#mappings = mappings;
  }

  restore(event: TraceEvent): TraceEvent {
    if (referencesIn(JSON.stringify(event)).length === 0) return event;
    this.#literals ??= referencesTo(literalsOf(this.#mappings));
    const whole = restored(event, this.#literals);
    for (const reference of referencesIn(JSON.stringify(whole))) this.#missing.add(reference);
    return whole;
  }

  /** For a check that has failed. Undefined if the trace was read whole. */
  caveat(): string | undefined {
    if (this.#missing.size === 0) return undefined;
    const variables = [...this.#missing].flatMap((reference) => /(?<=\{)\w+/.exec(reference) ?? []).slice(0, NAMED_MAX);
    const remedy = variables.length === 0 ? '' : `set ${variables.join(', ')} in the environment or in .env, or `;
    return `the trace has placeholders for credentials that were not saved. If the spec or its mapping needs their values, ${remedy}check a case file of the run instead`;
  }
}
