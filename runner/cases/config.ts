/** What `kelpie-dst.config.ts` exports. */
import type { EventDescriptions } from '../../src/core/event-descriptions.js';
import type { Fault } from '../../src/core/fault.js';
import type { Invariant } from '../../src/core/invariant.js';
import type { KnownBug } from '../../src/core/known-bug.js';
import { checkTestOptions, type OptionNames, SWITCHES, type Switches } from '../../src/core/options.js';
import type { Scenario } from '../../src/core/user-scenario.js';
import type { LoggedSpec, SpecOptions } from '../../src/core/mapping.js';

/** A spec of the project. Its paths are relative to the config file. */
export interface ConfigSpec extends SpecOptions {
  /** Ids of the scenarios that it describes; all of the project by default. */
  readonly scenarios?: readonly string[];
}

/** The same for a spec that needs no mapping. */
export interface LoggedConfigSpec extends LoggedSpec, Pick<ConfigSpec, 'scenarios'> {}

/** The catalogue of a project. `check` and `simTest` apply its switches, invariants and specs. */
export interface Config {
  /** Simulations and scenarios, or paths of modules that export them. A path with `*` or `**` selects among the `*.sim.*` files. */
  readonly scenarios?: readonly (Scenario | string)[];
  /** Added to the faults of the package. */
  readonly faults?: readonly Fault[];
  /** Commands and tests check them in every `simulation()`. A scenario from `defineScenario` names its own. */
  readonly invariants?: readonly Invariant[];
  /** Runs are checked against them. */
  readonly specs?: readonly (ConfigSpec | LoggedConfigSpec)[];
  /** For `--bug` and `bugs`. Each replaces `parts` of a scenario. */
  readonly bugs?: readonly KnownBug[];
  /** Describes the events of the project for reports. */
  readonly events?: EventDescriptions;
  /** If false, a host may die of an uncaught error and restart. Like the following switches, it applies where a simulation does not set it. */
  readonly failsOnCrash?: boolean;
  /** If false, reading a clock takes no time. */
  readonly timeInCallbacks?: boolean;
  /** If false, a storm may pass although every run of a simulation has an accepted failure. */
  readonly needsPassingRun?: boolean;
  /** If false, an operation of an actor that runs again with other calls is only a caveat. */
  readonly failsOnCallMismatch?: boolean;
  /** If false, the stored results of actors do not expire in the time that a long `sleep` skips. */
  readonly expiresResults?: boolean;
}

export const CONFIG_OPTIONS: OptionNames<Config> = {
  scenarios: true,
  faults: true,
  invariants: true,
  specs: true,
  bugs: true,
  events: true,
  failsOnCrash: true,
  timeInCallbacks: true,
  needsPassingRun: true,
  failsOnCallMismatch: true,
  expiresResults: true,
};

/** The results of `defineConfig`, which are configs whatever fields they have. */
export const definedConfigs = new WeakSet<object>();

/**
 * The config of a project, with its type checked. Throws UsageError for an unknown option.
 * @example
 * export default defineConfig({ scenarios: ['./sim/bank.sim.ts'] });
 */
export function defineConfig(config: Config): Config {
  checkTestOptions('defineConfig', config, CONFIG_OPTIONS);
  definedConfigs.add(config);
  return config;
}

/** Gives a scenario the switches of its configs that it does not set itself. */
export function applySwitches(scenario: Scenario, configs: readonly Config[]): void {
  const own: Switches = scenario;
  for (const name of SWITCHES) {
    const given = configs.flatMap((config) => config[name] ?? []);
    if (own[name] === undefined && given.length > 0) Reflect.set(scenario, name, given.includes(true));
  }
}
