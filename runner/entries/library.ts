/** The functions of the library that draw and simulate. They translate former names, and check what users pass in before the simulator gets it. */
import type { Fault } from '../../src/core/fault.js';
import { faults as allFaults } from '../../faults/index.js';
import { type DrawableScenario, type DrawOptions, draw as drawCase } from '../cases/draw.js';
import { guardingEscapes, inTurn, watched } from '../testing/run-here.js';
import type { RunnableScenario } from '../../src/core/scenario.js';
import {
  type AcceptedFault,
  type AcceptedOptions,
  currentExplorer,
  currentFault,
  currentScenario,
  type FormerScenarioFields,
  renamed,
  withFormerNames,
} from './former-names.js';
import type { Case, Seed } from '../../src/core/run.js';
import { type Simulated, simulate as simulateCase, type Watching } from '../../src/sim/simulate.js';
import { UsageError } from '../../src/core/usage-error.js';

export { defineFault, defineInvariant, defineScenario, type ScenarioInput } from './definitions.js';

/** Every fault of the catalogue. */
export const faults: readonly Fault[] = allFaults.map(withFormerNames);

/** Expands a seed into a case. Throws UsageError for options that do not fit the scenario. */
export const draw = (
  seed: Seed,
  scenario: DrawableScenario & FormerScenarioFields,
  options: Omit<DrawOptions, 'faults'> & { readonly faults?: readonly AcceptedFault[] } = {},
): Case => {
  const known = (options.faults ?? allFaults).map(currentFault);
  return drawCase(seed, renamed(checkedScenario(scenario), { choices: 'buggify' }), { ...options, faults: known });
};

/**
 * Runs a case. Errors of the program under test are not thrown, they become the verdict. A program that never returns is ended, with
 * verdict `hang`. Throws UsageError for a case that contradicts its scenario.
 */
export function simulate<Parts>(run: Case, options: AcceptedOptions<Parts>): Promise<Simulated> {
  const { muted, keeper, explorer, scenario, faults: known = allFaults, ...current } = options;
  const complete = currentScenario<RunnableScenario<Parts>>(checkedScenario(scenario));
  const simulated = (watching: Watching): Promise<Simulated> =>
    simulateCase<Parts>(run, {
      ...watching,
      ...(muted === undefined ? {} : { disabled: muted }),
      ...(keeper === undefined ? {} : { keepAlive: keeper }),
      ...current,
      ...(explorer === undefined ? {} : { explorer: currentExplorer(explorer) }),
      scenario: complete,
      faults: known.map((fault) => currentFault(fault)),
    });
  return inTurn(() => watched((watching) => guardingEscapes(watching, simulated)));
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
