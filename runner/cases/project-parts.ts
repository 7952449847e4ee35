/** Finds the scenarios, faults and invariants that a user's modules export. */
import type { Fault } from '../../src/core/fault.js';
import type { Invariant } from '../../src/core/invariant.js';
import type { Scenario } from '../../src/core/scenario.js';
import { currentScenario } from '../entries/former-names.js';
import { UsageError } from '../../src/core/usage-error.js';
import { isConfig, scenariosIn, withOwnModules } from './exported-scenarios.js';
import { programModules } from './program-bundle.js';
import { prepareHere } from '../testing/run-here.js';
import { checkOptions, type OptionNames } from '../../src/core/options.js';

export interface ProjectModules {
  /** Bundled modules, each with its path as the user knows it. */
  readonly modules: readonly {
    readonly url: string;
    readonly path: string;
    /** The module itself, and its bundle with all packages; absent where these cannot be bundled. */
    readonly entry?: string;
    readonly program?: string;
  }[];
  /** Whether the scenarios of Kelpie are needed too. */
  readonly withKelpie: boolean;
}

export interface ProjectParts {
  readonly scenarios: readonly Scenario[];
  readonly faults: readonly Fault[];
  readonly invariants: readonly Invariant[];
  /** Path of the module of each scenario, by the id of the scenario. */
  readonly pathOf: ReadonlyMap<string, string>;
}

/** What `kelpie-dst.config.ts` exports as default. */
export interface Config {
  /** Simulations and scenarios, or paths of modules that export them. A path with `*` or `**` selects among the `*.sim.*` files. */
  readonly scenarios?: readonly (Scenario | string)[];
  readonly faults?: readonly Fault[];
  readonly invariants?: readonly Invariant[];
}

const CONFIG_OPTIONS: OptionNames<Config> = { scenarios: true, faults: true, invariants: true };

/** The config of a project, with its type checked. Throws UsageError for an unknown option. */
export function defineConfig(config: Config): Config {
  checkOptions('defineConfig', config, CONFIG_OPTIONS);
  return config;
}

/** Loads the modules and prepares their scenarios, one after the other: preparing one is a run. Throws UsageError for a module without any. */
export async function partsOf({ modules }: Pick<ProjectModules, 'modules'>): Promise<ProjectParts> {
  const scenarios = new Map<string, Scenario>();
  const faults: Fault[] = [];
  const invariants: Invariant[] = [];
  const pathOf = new Map<string, string>();
  for (const { url, path, entry, program } of modules) {
    const own = entry === undefined || program === undefined ? undefined : await programModules(entry, program);
    const exported = Object.values((await import(url)) as Readonly<Record<string, unknown>>);
    const configs = exported.filter(isConfig);
    const found = scenariosIn(exported);
    faults.push(...configs.flatMap((config) => config.faults ?? []));
    invariants.push(...configs.flatMap((config) => config.invariants ?? []));
    if (found.length === 0 && configs.length === 0) {
      throw new UsageError(
        `'${path}' exports no simulation and no scenario; export one, as in: export default simulation('name', async (sim) => { ... })`,
      );
    }
    for (const one of found) {
      if (scenarios.has(one.id)) throw new UsageError(`'${path}' has a second scenario '${one.id}'; give each a name of its own`);
      // Before it is translated: what a simulation offers and its coverage goals are known only then.
      await prepareHere(one);
      const scenario = currentScenario<Scenario>(one);
      scenarios.set(scenario.id, own === undefined ? scenario : withOwnModules(scenario, own));
      pathOf.set(scenario.id, path);
    }
  }
  return { scenarios: [...scenarios.values()], faults, invariants, pathOf };
}
