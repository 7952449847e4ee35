/** The functions of the library that draw and simulate. They check what users pass in before the simulator gets it. */
import type { Fault } from '../../src/core/fault.js';
import { faults as allFaults } from '../../faults/index.js';
import { DRAWN_STRATEGIES, type DrawOptions, draw as drawCase } from '../cases/draw.js';
import { ownPartsOf } from '../cases/built-in.js';
import { inTurn, specsOf, watched } from '../testing/run-here.js';
import type { Scenario } from '../../src/core/scenario.js';
import { type Case, PROFILES, type Seed } from '../../src/core/run.js';
import { simulate as simulateCase } from '../../src/sim/simulate.js';
import { UsageError } from '../../src/core/usage-error.js';
import { checkOptions, checkShape, knownOptions, type OptionNames } from '../../src/core/options.js';
import type { Simulated, SimulateOptions } from '../../src/sim/simulate-options.js';
import type { Watching } from '../../src/core/watching.js';
import type { DrawableScenario } from '../../src/core/user-scenario.js';

export { defineFault, defineInvariant, defineScenario, type ScenarioInput } from './definitions.js';

/**
 * Every fault of the catalogue.
 * @example
 * const diskFaults = faults.filter(({ id }) => id.startsWith('disk/'));
 */
export const faults: readonly Fault[] = allFaults;

const DRAW_OPTIONS: OptionNames<DrawOptions> = { faults: true, profile: true, only: true, strategy: true, chaosMicros: true, bug: true };
const SIMULATE_OPTIONS: OptionNames<SimulateOptions> = {
  scenario: true,
  faults: true,
  parts: true,
  record: true,
  drain: true,
  macrotask: true,
  hung: true,
  disabled: true,
  onProgress: true,
  redraw: true,
  conformance: true,
  invariantBatch: true,
  explorer: true,
  listeners: true,
  endsAt: true,
  recorder: true,
  prints: true,
  onStep: true,
  keepAlive: true,
};

function checkChoice(option: string, value: string | undefined, choices: readonly string[]): void {
  if (value === undefined || choices.includes(value)) return;
  throw new UsageError(`draw: ${option} must be one of '${choices.join("', '")}', not ${JSON.stringify(value)}`);
}

/** The options of `draw` that the case already fulfils. They are harmless in an object that both functions get. */
function drawnWith(run: Case, options: object): Readonly<Record<string, true>> {
  const { profile, only, strategy, chaosMicros, bug } = (options ?? {}) as Partial<DrawOptions>;
  const fulfilled = {
    profile: profile === run.profile,
    only: Array.isArray(only) && run.faults.every(({ id }) => only.includes(id)),
    strategy: strategy === run.strategy.kind,
    chaosMicros: chaosMicros === run.chaosMicros,
    bug: bug === run.bug,
  };
  return Object.fromEntries(Object.entries(fulfilled).filter((entry): entry is [string, true] => entry[1]));
}

/**
 * Expands a seed into a case. Throws UsageError for options that do not fit the scenario.
 * @example
 * const calmCase = draw(7, scenario, { profile: 'calm' });
 */
export const draw = (
  seed: Seed,
  scenario: DrawableScenario,
  options: Omit<DrawOptions, 'faults'> & { readonly faults?: readonly Fault[] } = {},
): Case => {
  // One object may hold the options of both `draw` and `simulate`.
  checkOptions('draw', options, DRAW_OPTIONS, Reflect.get(options ?? {}, 'scenario') === scenario ? SIMULATE_OPTIONS : {});
  checkChoice('profile', options.profile, PROFILES);
  checkChoice('strategy', options.strategy, DRAWN_STRATEGIES);
  return drawCase(seed, checkedScenario(scenario), { ...options, faults: options.faults ?? allFaults });
};

/**
 * Runs a case. Errors of the program under test are not thrown, they become the verdict. A program that never returns is ended, with
 * verdict `hang`. Throws UsageError for a case that contradicts its scenario.
 * @example
 * await scenario.prepare?.(); // finds the hosts of a simulation, so that the case is that of `run --seed 7`
 * const { run, trace } = await simulate(draw(7, scenario), { scenario, record: true });
 */
export function simulate<Parts>(
  run: Case,
  options: Omit<SimulateOptions<Parts>, 'faults'> & Partial<Pick<SimulateOptions, 'faults'>>,
): Promise<Simulated> {
  checkShape('simulate', options, SIMULATE_OPTIONS);
  checkOptions('simulate', options, SIMULATE_OPTIONS, drawnWith(run, options));
  const scenario = checkedScenario(options.scenario);
  const simulated = (watching: Watching & Pick<SimulateOptions, 'conformance'>): Promise<Simulated> =>
    simulateCase<Parts>(run, { ...watching, ...knownOptions(options, SIMULATE_OPTIONS), faults: options.faults ?? allFaults });
  return inTurn(async () => {
    const hasOwn = 'specs' in scenario && options.conformance === undefined;
    const conformance = hasOwn ? (await specsOf((await ownPartsOf(scenario as Scenario)).mappings, run)).conformance : options.conformance;
    const result = await watched((watching) => simulated({ ...watching, ...(conformance && { conformance }) }));
    return conformance?.conclude === undefined ? result : { ...result, run: await conformance.conclude(result.run) };
  });
}

/** Checks the fields that a run needs. `defineScenario` fills them in. */
function checkedScenario<S extends object>(scenario: S): S {
  for (const [field, kind] of [
    ['budget', 'function'],
    ['client', 'function'],
    ['serve', 'function'],
    ['invariants', 'object'],
  ] as const) {
    const found: unknown = Reflect.get(scenario, field);
    if (typeof found === kind && found !== null) continue;
    const id = String(Reflect.get(scenario, 'id'));
    throw new UsageError(`scenario '${id}' has no ${field}; define it with defineScenario, which fills in usual values`);
  }
  return scenario;
}
