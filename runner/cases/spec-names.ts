/** Finds the specs that users name: those of the package, and those of the scenarios of their project. */
import { nearest } from '../../src/core/nearest.js';
import { shortName, specsNamed } from '../tla/model-checkers/check-all.js';
import { specOf } from '../tla/model-checkers/model-file.js';
import { readSpecs, type Spec } from '../tla/model-checkers/spec-catalogue.js';
import { UsageError } from '../../src/core/usage-error.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import type { Mapping } from '../../src/core/mapping.js';
import { findProject, loadProject, type Project } from './project.js';

/** The specs with these names, or all specs. Throws UsageError, which suggests similar names, for an unknown one. */
export function specsAsked(names: readonly string[] | undefined, all: readonly Spec[] = readSpecs()): readonly Spec[] {
  const { specs, unknown } = specsNamed(names ?? [], all);
  const [wrong] = unknown;
  if (wrong === undefined) return specs;
  const near = nearest(
    wrong,
    all.flatMap((spec) => [spec.module, spec.folder]),
  );
  throw new UsageError(
    `there is no spec '${wrong}'${near === '' ? '' : `; did you mean ${near}?`}\nThe specs are ${all.map(shortName).join(', ')}`,
  );
}

/** The mappings that check the runs of a scenario. */
export const mappingsOf = ({ specified, mappings = [] }: Catalogue, id: string): readonly Mapping[] => specified?.get(id) ?? mappings;

/** The specs of these mappings, each once. Throws UsageError if there is none. @param ids the scenarios that have the mappings */
export function specsOfMappings(mappings: readonly Mapping[], ids: readonly string[]): readonly Spec[] {
  const own = new Map(mappings.flatMap(({ module, model }) => (model === undefined ? [] : [[module, specOf(model)] as const])));
  const packaged = readSpecs().filter(({ module }) => !own.has(module) && mappings.some((mapping) => mapping.module === module));
  if (own.size + packaged.length > 0) return [...own.values(), ...packaged];
  throw new UsageError(`no spec describes ${ids.join(', ')}; name one in the option specs of the simulation, or in the config`);
}

/**
 * The project of the current directory, with only its scenarios that have a spec of the user. Undefined if it has none, and if `names` are
 * specs of the package.
 */
export async function projectWithSpecs(names: readonly string[]): Promise<Project | undefined> {
  if (names.length > 0 && specsNamed(names).unknown.length === 0) return undefined;
  const place = await findProject(undefined);
  if (place.modules.length === 0) return undefined;
  const project = await loadProject(place);
  const isWanted = ({ module, model }: Mapping): boolean => model !== undefined && (names.length === 0 || names.includes(module));
  const having = (is: (mapping: Mapping) => boolean) => project.scenarios.filter(({ id }) => mappingsOf(project.catalogue, id).some(is));
  // With a misspelt name, the error should list the specs of the project.
  const scenarios = [having(isWanted), having(({ model }) => model !== undefined)].find((some) => some.length > 0);
  return scenarios === undefined ? undefined : { ...project, scenarios };
}
