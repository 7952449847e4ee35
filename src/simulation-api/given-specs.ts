/** The option `specs` of a simulation. Its files are read outside of the pure layers, when a run needs them. */
import type { SpecMapping, SpecOptions } from '../core/mapping.js';
import { checkShape, misspelledFields, type OptionNames, unknownOptions } from '../core/options.js';
import { UsageError } from '../core/usage-error.js';
import type { Ignored } from '../core/ignored-input.js';

const SPEC_OPTIONS: OptionNames<SpecOptions> = { module: true, config: true, mapping: true, allowEmptyRuns: true };
const MAPPING_FIELDS: OptionNames<SpecMapping> = { hidden: true, eventTypes: true, start: true };

/** Throws UsageError for a missing option. */
export function checkSpec(owner: string, spec: SpecOptions): void {
  checkShape(owner, spec, SPEC_OPTIONS);
  if (typeof spec.module !== 'string' || !spec.module.endsWith('.tla'))
    throw new UsageError(`${owner}: module must be the path of a TLA+ module, such as './Lock.tla', not ${JSON.stringify(spec.module)}`);
  checkShape(`the mapping of ${owner}`, spec.mapping, MAPPING_FIELDS);
  if (typeof spec.mapping.start !== 'function')
    throw new UsageError(`the mapping of ${owner} needs a function start, as in start: (instances) => ({ observe(event) { ... } })`);
}

export const ignoredInSpec = (owner: string, spec: SpecOptions): readonly Ignored[] => [
  ...unknownOptions(owner, spec, SPEC_OPTIONS),
  ...misspelledFields(`the mapping of ${owner}`, spec.mapping ?? {}, MAPPING_FIELDS),
];

/** Adds the given specs to those of a scenario. Throws UsageError for anything else. */
export function withSpecs(owner: string, own: readonly SpecOptions[], given: readonly SpecOptions[]): readonly SpecOptions[] {
  if (!Array.isArray(given)) throw new UsageError(`${owner}: specs must be an array, such as [{ module: './Lock.tla', mapping }]`);
  const added = given as readonly SpecOptions[];
  for (const spec of added) checkSpec(`a spec of ${owner}`, spec);
  return [...own, ...added];
}
