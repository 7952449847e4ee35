/** Finds the scenarios among what a module exports, and makes them begin with new module state in each run. */
import { basename } from 'node:path';
import type { Scenario } from '../../src/core/scenario.js';
import type { OwnModules } from '../../src/node/loader/own-modules.js';
import { isObject } from '../../src/core/values.js';
import { type Config, CONFIG_OPTIONS, defineConfig, definedConfigs } from './config.js';
import { withRealReads } from './top-level-reads.js';
import { isRaces, type RacesDefinition } from '../../src/races/definition.js';
import { CONFIG_NAMES } from './config-file.js';

const isScenario = (value: unknown): value is Scenario => isObject(value) && 'client' in value && 'budget' in value && 'draw' in value;
/** Modules export other objects with a field such as `events` too. */
const hasOnlyOptions = (value: object): boolean =>
  Object.keys(value).length > 0 && Object.keys(value).every((name) => Object.hasOwn(CONFIG_OPTIONS, name));
export const isConfig = (value: unknown): value is Config =>
  isObject(value) &&
  !isScenario(value) &&
  (definedConfigs.has(value) || 'scenarios' in value || 'faults' in value || 'invariants' in value || hasOnlyOptions(value));

/** The default export of a config file is a config even without `defineConfig`. Throws UsageError for a wrong option of it. */
export function checkConfigModule(path: string, { default: config }: { readonly default?: unknown }): void {
  if (!CONFIG_NAMES.includes(basename(path)) || !isObject(config) || Array.isArray(config) || isScenario(config)) return;
  // In CommonJS, it has the named exports.
  if (!Object.values(config).some((one) => isConfig(one) || isScenario(one))) defineConfig(config);
}

type OfRaces = (definition: RacesDefinition) => readonly Scenario[];

const scenariosOf = (exported: readonly unknown[], ofRaces: OfRaces): readonly Scenario[] => [
  ...[...new Set([...exported, ...exported.filter(isConfig).flatMap((config) => config.scenarios ?? [])])].filter(isScenario),
  ...[...new Set(exported)].filter(isRaces).flatMap(ofRaces),
];

/** @param file the module with these exports */
export async function scenariosIn(exported: readonly unknown[], file: string): Promise<readonly Scenario[]> {
  if (!exported.some(isRaces)) return scenariosOf(exported, () => []);
  // Only now, because its schemas add 70 ms to a start.
  const { racesScenario } = await import('../../src/races/scenario.js');
  return scenariosOf(exported, (definition) => [racesScenario(definition, file)]);
}

/** What a module exports. The named exports of CommonJS are the fields of its default export. */
export function valuesOf(module: { readonly default?: unknown }): readonly unknown[] {
  const own: readonly unknown[] = Object.values(module);
  const isFound = own.some((one) => isConfig(one) || isRaces(one)) || scenariosOf(own, () => []).length > 0;
  return isFound || !isObject(module.default) ? own : Object.values(module.default);
}

/** A scenario whose function can be taken from another evaluation of its module. */
interface OfFunction extends Scenario {
  readonly parts: { readonly program: (...given: readonly unknown[]) => unknown };
}

const isOfFunction = (scenario: Scenario): scenario is OfFunction =>
  isObject(scenario.parts) && 'program' in scenario.parts && typeof scenario.parts.program === 'function';

/** The same simulation, whose function begins with new module state each time. Other scenarios stay as they are. */
export function withOwnModules(simulation: Scenario, modules: OwnModules): Scenario {
  if (!isOfFunction(simulation)) return simulation;
  const ofRaces: OfRaces = (definition) => ('observe' in simulation ? [{ ...simulation, parts: { program: () => definition } }] : []);
  const program = async (...given: readonly unknown[]): Promise<unknown> => {
    const exported = await withRealReads(() => modules.exports());
    // CommonJS may assign it to `module.exports`.
    const found = scenariosOf([...valuesOf(exported), exported], ofRaces).find(({ id }) => id === simulation.id);
    if (found === undefined || !isOfFunction(found)) throw new Error(`the module exports simulation '${simulation.id}' only sometimes`);
    return found.parts.program(...given);
  };
  // Assigned, because a copy would lose what the simulation has learnt of itself.
  return Object.assign(simulation, { parts: { ...simulation.parts, program } });
}
