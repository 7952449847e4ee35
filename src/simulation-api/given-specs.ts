/** The option `specs` of a simulation. Its files are read outside of the pure layers, when a run needs them. */
import type { LoggedSpec, SpecMapping, SpecOptions } from '../core/mapping.js';
import { checkFields, checkOptions, checkShape, type OptionNames } from '../core/options.js';
import { UsageError } from '../core/usage-error.js';

const SPEC_OPTIONS: OptionNames<SpecOptions> = { module: true, config: true, mapping: true, allowEmptyRuns: true };
const LOGGED_OPTIONS: OptionNames<LoggedSpec> = { ...SPEC_OPTIONS, hidden: true };
const MAPPING_FIELDS: OptionNames<SpecMapping> = { hidden: true, eventTypes: true, start: true };

type Spec = SpecOptions | LoggedSpec;

/** Throws UsageError for a missing or unknown option. */
export function checkSpec(owner: string, spec: Spec): void {
  checkShape(owner, spec, SPEC_OPTIONS);
  checkOptions(owner, spec, spec.mapping === undefined ? LOGGED_OPTIONS : SPEC_OPTIONS);
  if (typeof spec.module !== 'string' || !spec.module.endsWith('.tla'))
    throw new UsageError(`${owner}: module must be the path of a TLA+ module, such as './Lock.tla', not ${JSON.stringify(spec.module)}`);
  if (spec.mapping === undefined) {
    const { hidden = [] } = spec;
    if (Array.isArray(hidden) && hidden.every((name) => typeof name === 'string')) return;
    throw new UsageError(`${owner}: hidden must be an array of names of actions, such as ['Timeout'], not ${JSON.stringify(hidden)}`);
  }
  checkFields(`the mapping of ${owner}`, spec.mapping, MAPPING_FIELDS);
  if (typeof spec.mapping.start !== 'function')
    throw new UsageError(`the mapping of ${owner} needs a function start, as in start: (instances) => ({ observe(event) { ... } })`);
}

/** Adds the given specs to those of a scenario. Throws UsageError for anything else. */
export function withSpecs(owner: string, own: readonly Spec[], given: readonly Spec[]): readonly Spec[] {
  if (!Array.isArray(given)) throw new UsageError(`${owner}: specs must be an array, such as [{ module: './Lock.tla', mapping }]`);
  const added = given as readonly Spec[];
  for (const spec of added) checkSpec(`a spec of ${owner}`, spec);
  return [...own, ...added];
}
