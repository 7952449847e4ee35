/** Makes the catalogue of a project from what its modules export. */
import { dirname, resolve } from 'node:path';
import { faults } from '../../faults/index.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import type { Mapping } from '../../src/core/mapping.js';
import type { Scenario } from '../../src/core/scenario.js';
import { UsageError } from '../../src/core/usage-error.js';
import { isObject } from '../../src/core/values.js';
import { modeOf } from '../../src/core/scenario-mode.js';
import { prepareHere } from '../testing/run-here.js';
import { loadBuiltIn, ownPartsOf } from './built-in.js';
import { applySwitches, type Config } from './config.js';
import { discoveredFor } from './discoveries.js';
import { checkConfigModule, isConfig, scenariosIn, valuesOf, withOwnModules } from './exported-scenarios.js';
import { programModules } from './program-bundle.js';
import { simulationFiles } from './simulation-files.js';

export interface ProjectModules {
  /** Bundled modules, each with its path as the user knows it. */
  readonly modules: readonly {
    readonly url: string;
    readonly path: string;
    /** The module itself, and its bundle with all packages; absent where these cannot be bundled. */
    readonly entry?: string;
    readonly program?: string;
    /** A config whose scenarios the command does not need. */
    readonly withoutScenarios?: boolean;
    /** Ids of the only scenarios that the command needs. Loading runs each once, and another one may hang. */
    readonly only?: readonly string[];
  }[];
  /** Whether the built-in scenarios are needed too. */
  readonly withBuiltIn: boolean;
}

export interface ProjectParts {
  readonly catalogue: Catalogue;
  /** Path of the module of each scenario of the user, by the id of the scenario. */
  readonly pathOf: ReadonlyMap<string, string>;
}

interface ConfigAt extends Config {
  readonly path: string;
}

/** Loads the modules and prepares their scenarios, one after the other: preparing one is a run. Throws UsageError for a module without any. */
async function exportsOf(
  modules: ProjectModules['modules'],
): Promise<{ scenarios: Scenario[]; configs: ConfigAt[]; pathOf: Map<string, string> }> {
  const scenarios: Scenario[] = [];
  const configs: ConfigAt[] = [];
  const pathOf = new Map<string, string>();
  // First, because their switches already hold in the run that prepares a scenario.
  for (const { url, path } of modules) {
    const module = (await import(url)) as object;
    checkConfigModule(path, module);
    configs.push(
      ...valuesOf(module)
        .filter(isConfig)
        .map((config) => ({ ...config, path })),
    );
  }
  for (const { url, path, entry, program, withoutScenarios = false, only } of modules) {
    if (withoutScenarios) continue;
    const exported = valuesOf((await import(url)) as object);
    const own = entry === undefined || program === undefined ? undefined : await programModules(entry, program);
    const found = await scenariosIn(exported, entry ?? resolve(path));
    if (found.length === 0 && !exported.some(isConfig)) {
      throw new UsageError(
        `'${path}' exports no simulation and no scenario; export one, as in: export default simulation('name', async (sim) => { ... })`,
      );
    }
    // The error for an unknown id lists all scenarios.
    const needed = only?.every((id) => found.some((one) => one.id === id)) === true ? only : undefined;
    for (const one of found) {
      if (pathOf.has(one.id)) throw new UsageError(`'${path}' has a second scenario '${one.id}'; give each a name of its own`);
      pathOf.set(one.id, path);
      if (needed?.includes(one.id) === false) continue;
      applySwitches(one, configs);
      // Before it is copied: what a simulation offers and its coverage goals are known only then.
      // Modules that keep their state from run to run must have the same runs behind them in every thread.
      await prepareHere(one, own && discoveredFor(JSON.stringify([modules.map((module) => module.url), one.id])));
      const { mappings, events } = await ownPartsOf(one, resolve(path));
      const loaded = modeOf(one).takesProjectChecks ? await loadedSpecsIn(exported) : [];
      const scenario = Object.assign(Object.create(Object.getPrototypeOf(one) as object) as Scenario, one, {
        mappings: [...mappings, ...loaded],
        events,
      });
      scenarios.push(own === undefined ? scenario : withOwnModules(scenario, own));
    }
  }
  return { scenarios, configs, pathOf };
}

/** A result of `loadSpec` that a module exports describes the simulations of that module. */
async function loadedSpecsIn(exported: readonly unknown[]): Promise<readonly Mapping[]> {
  const candidates = [...new Set(exported)].filter(isObject).filter((value) => 'states' in value && 'run' in value);
  if (candidates.length === 0) return [];
  const { loadedMappings } = await import('../tla/spec-mapping.js');
  return candidates.flatMap((value) => loadedMappings.get(value) ?? []);
}

/** Coverage is added up by module. Throws UsageError if that would mix two state graphs. */
function checkModels(scenarios: readonly Scenario[]): void {
  const first = new Map<string, { readonly id: string; readonly text: string }>();
  for (const { id, mappings = [] } of scenarios) {
    for (const { module, model } of mappings) {
      const own = { id, text: `${model?.source}${model?.config}` };
      const other = first.get(module) ?? own;
      first.set(module, other);
      if (other.text === own.text) continue;
      throw new UsageError(
        `'${other.id}' and '${id}' have different specs or configurations with the name ${module}; use the same for both, or give one a module of its own that extends ${module}`,
      );
    }
  }
}

/** Each spec of the configs, with the ids of its scenarios if it names any. */
async function specsOf(configs: readonly ConfigAt[]): Promise<readonly (readonly [Mapping, ids: readonly string[] | undefined])[]> {
  if (configs.every(({ specs = [] }) => specs.length === 0)) return [];
  const { mappingOf } = await import('../tla/spec-mapping.js');
  return configs.flatMap(({ specs = [], path }) =>
    specs.map(({ scenarios, module, config, ...options }) => {
      const paths = { module: resolve(dirname(path), module), ...(config === undefined ? {} : { config: resolve(dirname(path), config) }) };
      return [mappingOf(`a spec of ${path}`, { ...options, ...paths }), scenarios] as const;
    }),
  );
}

function hasOtherSimulations(configs: readonly Config[], pathOf: ReadonlyMap<string, string>): boolean {
  const loaded = [...pathOf.values()].map((path) => resolve(path));
  return configs.some(({ scenarios }) => scenarios !== undefined) || simulationFiles().some((path) => !loaded.includes(resolve(path)));
}

/** Throws UsageError for a module without a scenario or config, and for a spec that cannot be read or names an unknown scenario. */
export async function partsOf({ modules, withBuiltIn }: ProjectModules): Promise<ProjectParts> {
  const { scenarios, configs, pathOf } = await exportsOf(modules);
  const invariants = configs.flatMap((config) => config.invariants ?? []);
  const events = Object.fromEntries(configs.flatMap((config) => Object.entries(config.events ?? {})));
  const specs = await specsOf(configs);
  const isWhole = modules.every(({ withoutScenarios }) => withoutScenarios !== true);
  for (const [{ module }, ids = []] of specs) {
    const unknown = ids.find((id) => !pathOf.has(id));
    if (isWhole && unknown !== undefined) {
      throw new UsageError(
        `the spec ${module} describes '${unknown}', which is no scenario of the project; use ${[...pathOf.keys()].join(', ')}`,
      );
    }
  }
  // Assigned, because a copy would lose what a simulation has learnt of itself.
  const own = scenarios.map((scenario) =>
    Object.assign(scenario, {
      invariants: modeOf(scenario).takesProjectChecks ? [...new Set([...scenario.invariants, ...invariants])] : scenario.invariants,
      mappings: [
        ...(scenario.mappings ?? []),
        ...specs.filter(([, ids]) => ids?.includes(scenario.id) !== false).map(([mapping]) => mapping),
      ],
      events: { ...events, ...scenario.events },
    }),
  );
  const builtIn = withBuiltIn ? await loadBuiltIn() : undefined;
  const { mappings = [], events: builtInEvents = {} } = builtIn ?? {};
  const all = [...own, ...(builtIn?.scenarios ?? []).map((scenario) => ({ ...scenario, mappings, events: builtInEvents }))];
  checkModels(all);
  const catalogue: Catalogue = {
    scenarios: all,
    builtIn: new Set(all.slice(own.length).map(({ id }) => id)),
    ...(invariants.length > 0 && { isPartial: scenarios.length < pathOf.size || (!isWhole && hasOtherSimulations(configs, pathOf)) }),
    faults: [...faults, ...configs.flatMap((config) => config.faults ?? [])],
    invariants: [...invariants, ...(builtIn?.invariants ?? [])],
    bugs: [...configs.flatMap((config) => config.bugs ?? []), ...(builtIn?.bugs ?? [])],
    mappings: [...new Set(all.flatMap((scenario) => scenario.mappings))],
    specified: new Map(all.map((scenario) => [scenario.id, scenario.mappings])),
  };
  return { catalogue, pathOf };
}
