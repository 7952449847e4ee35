/** What `kelpie-dst.config.ts` exports. */
import type { EventDescriptions } from '../../src/core/event-descriptions.js';
import type { Fault } from '../../src/core/fault.js';
import type { Invariant } from '../../src/core/invariant.js';
import type { KnownBug } from '../../src/core/known-bug.js';
import { checkOptions, type OptionNames } from '../../src/core/options.js';
import type { Scenario } from '../../src/core/scenario.js';
import type { SpecOptions } from '../../src/core/mapping.js';

/** A spec of the project. Its paths are relative to the config file. */
export interface ConfigSpec extends SpecOptions {
  /** Ids of the scenarios that it describes; all of the project by default. */
  readonly scenarios?: readonly string[];
}

/** The catalogue of a project, for commands. `check` and `simTest` do not read it. */
export interface Config {
  /** Simulations and scenarios, or paths of modules that export them. A path with `*` or `**` selects among the `*.sim.*` files. */
  readonly scenarios?: readonly (Scenario | string)[];
  /** Added to the faults of the package. */
  readonly faults?: readonly Fault[];
  /** Commands check them in every `simulation()`. A scenario from `defineScenario` names its own. */
  readonly invariants?: readonly Invariant[];
  /** Runs are checked against them. */
  readonly specs?: readonly ConfigSpec[];
  /** For `--bug` and `bugs`. Each replaces `parts` of a scenario. */
  readonly bugs?: readonly KnownBug[];
  /** Describes the events of the project for reports. */
  readonly events?: EventDescriptions;
}

export const CONFIG_OPTIONS: OptionNames<Config> = {
  scenarios: true,
  faults: true,
  invariants: true,
  specs: true,
  bugs: true,
  events: true,
};

/**
 * The config of a project, with its type checked. Throws UsageError for an unknown option.
 * @example
 * export default defineConfig({ scenarios: ['./sim/bank.sim.ts'] });
 */
export function defineConfig(config: Config): Config {
  checkOptions('defineConfig', config, CONFIG_OPTIONS);
  return config;
}
