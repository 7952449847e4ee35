/** What `kelpie-dst.config.ts` exports. */
import type { EventDescriptions } from '../../src/core/event-descriptions.js';
import type { Fault } from '../../src/core/fault.js';
import type { Invariant } from '../../src/core/invariant.js';
import type { KnownBug } from '../../src/core/known-bug.js';
import { checkShape, type OptionNames, unknownOptions } from '../../src/core/options.js';
import type { Scenario } from '../../src/core/scenario.js';
import type { LoggedSpec, SpecOptions } from '../../src/core/mapping.js';
import { ignoredIn, isOn, keepIgnored, refuseIfStrict } from '../../src/core/ignored-input.js';
import { ignoredInSpec } from '../../src/simulation-api/given-specs.js';
import {
  type Defaults,
  defaultsIn,
  ignoredDefaults,
  optionOf,
  RELEASES,
  SWITCHES,
  type Switches,
  switchesIn,
} from '../../src/core/defaults.js';

/** A spec of the project. Its paths are relative to the config file. */
export interface ConfigSpec extends SpecOptions {
  /** Ids of the scenarios that it describes; all of the project by default. */
  readonly scenarios?: readonly string[];
}

/** The same for a spec that needs no mapping. */
export interface LoggedConfigSpec extends LoggedSpec, Pick<ConfigSpec, 'scenarios'> {}

/** The catalogue of a project, for commands. `check` and `simTest` apply only `defaults` and its options, and name the checks that they leave out. */
export interface Config {
  /** Simulations and scenarios, or paths of modules that export them. A path with `*` or `**` selects among the `*.sim.*` files. */
  readonly scenarios?: readonly (Scenario | string)[];
  /** Added to the faults of the package. */
  readonly faults?: readonly Fault[];
  /** Commands check them in every `simulation()`. A scenario from `defineScenario` names its own. */
  readonly invariants?: readonly Invariant[];
  /** Runs are checked against them. */
  readonly specs?: readonly (ConfigSpec | LoggedConfigSpec)[];
  /** For `--bug` and `bugs`. Each replaces `parts` of a scenario. */
  readonly bugs?: readonly KnownBug[];
  /** Describes the events of the project for reports. */
  readonly events?: EventDescriptions;
  /** Turns on the stricter defaults of a release, such as `strict` with `'0.7'`. A single option overrides it. */
  readonly defaults?: Defaults;
  /** Makes an unknown or unused option an error instead of a caveat, in every simulation that does not set `strict` itself. */
  readonly strict?: boolean;
  /** Fails a run in which a host dies of an uncaught error and restarts, in every simulation that does not set `failsOnCrash` itself. */
  readonly failsOnCrash?: boolean;
  /** Fails a run in which an assertion throws inside `host.handle`. Otherwise its client gets an error, and the run a caveat. */
  readonly failsOnHandlerAssertion?: boolean;
  /** `sim.eventually` tries again after a failed `expect` or `node:assert`, and reports the last one. */
  readonly retriesAssertions?: boolean;
  /** In `simTest`, each run calls `beforeEach`, `afterEach` and cleanups, and has its own mocks and snapshots. */
  readonly hooksInRuns?: boolean;
  /** In most seeds, each read of a clock takes a few microseconds, so two reads in one callback differ. */
  readonly timeInCallbacks?: boolean;
  /** Makes a storm undecided if no run of the simulation has passed, even if all failures are accepted. */
  readonly needsPassingRun?: boolean;
  /** No name of a route, table or field excuses an outcome of `races`. Only a protocol or a declaration does. */
  readonly ignoresNames?: boolean;
}

export const CONFIG_OPTIONS: OptionNames<Config> = {
  scenarios: true,
  faults: true,
  invariants: true,
  specs: true,
  bugs: true,
  events: true,
  defaults: true,
  strict: true,
  failsOnCrash: true,
  failsOnHandlerAssertion: true,
  retriesAssertions: true,
  hooksInRuns: true,
  timeInCallbacks: true,
  needsPassingRun: true,
  ignoresNames: true,
};

/** The results of `defineConfig`, which are configs whatever fields they have. */
export const definedConfigs = new WeakSet<object>();

/**
 * The config of a project, with its type checked. Throws UsageError for an unknown option if `strict` is set.
 * @example
 * export default defineConfig({ defaults: '0.10', scenarios: ['./sim/bank.sim.ts'] });
 */
export function defineConfig(config: Config): Config {
  checkShape('defineConfig', config, CONFIG_OPTIONS);
  const ignored = [...unknownOptions('defineConfig', config, CONFIG_OPTIONS), ...ignoredDefaults('defineConfig', config)];
  refuseIfStrict(optionOf(config, 'strict'), ignored);
  definedConfigs.add(config);
  return keepIgnored(config, ignored);
}

/** Gives a scenario the defaults, the options that it lacks and the ignored fields of its configs. Throws UsageError if it is strict and has ignored input. */
export function applyStrictness(scenario: Scenario, configs: readonly Config[]): void {
  const own: Switches = scenario;
  const defaults = RELEASES.findLast((release) => configs.some((config) => defaultsIn(config).defaults === release));
  if (own.defaults === undefined && defaults !== undefined) Reflect.set(scenario, 'defaults', defaults);
  for (const name of SWITCHES) {
    const given = configs.flatMap((config) => switchesIn(config, CONFIG_OPTIONS)[name] ?? []);
    if (own[name] === undefined && given.length > 0) Reflect.set(scenario, name, given.some(isOn));
  }
  const specs = configs.flatMap((config) => config.specs ?? []);
  const inSpecs = specs.flatMap(({ scenarios: _scenarios, ...spec }) => ignoredInSpec('a spec of the config', spec));
  keepIgnored(scenario, [...ignoredIn(...configs), ...inSpecs]);
  const parts = configs.flatMap(({ invariants = [], faults = [] }) => [...invariants, ...faults]);
  refuseIfStrict(optionOf(scenario, 'strict'), ignoredIn(scenario, ...(scenario.invariants ?? []), ...parts));
}
