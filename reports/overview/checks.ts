/** Sorts the invariants of a run by their specs, and says of each whether it had something to check. */
import type { Invariant } from '../../src/core/invariant.js';
import type { Mapping } from '../../src/core/mapping.js';
import type { Run } from '../../src/core/run.js';
import type { CheckedInvariant, CheckedSpec, Checks } from './overview.js';

/** Reports the failures of the checks that a simulation states. Those are listed in its place. */
export const STATED_CHECKS = 'stated-checks';

type Judged = Pick<Run, 'judgements' | 'unexercised' | 'statedChecks' | 'violations'>;

/** The result of each invariant of the run, and of each check that it stated. */
export function resultsOf({ judgements, unexercised = [], statedChecks = {}, violations }: Judged): readonly CheckedInvariant[] {
  const violated = new Set(violations.map(({ invariant }) => invariant));
  const given = Object.entries(judgements)
    .filter(([id]) => id !== STATED_CHECKS)
    .map(
      ([id, judgement]): CheckedInvariant => ({
        id,
        result: unexercised.includes(id) ? 'unexercised' : judgement,
      }),
    );
  const stated = Object.entries(statedChecks).map(([id, times]): CheckedInvariant => {
    if (violated.has(id)) return { id, result: 'violated', times };
    return { id, result: times === 0 ? 'unexercised' : 'holds', times };
  });
  return [...stated, ...given];
}

/** The modules in the order in which reports name them. */
export function ranked(modules: readonly string[], mappings: readonly Pick<Mapping, 'module' | 'rank'>[]): readonly string[] {
  const rankOf = (name: string): number => mappings.find(({ module }) => module === name)?.rank ?? Number.MAX_SAFE_INTEGER;
  return modules.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/** The state graph of a user's spec gets the values that the program logs. */
export function realValuesOf(name: string, mappings: readonly Mapping[]): Pick<CheckedSpec, 'realValues'> {
  const mapping = mappings.find(({ module }) => module === name);
  return mapping === undefined || mapping.model !== undefined
    ? {}
    : { realValues: mapping.withValues === undefined ? 'never' : 'with-tlc' };
}

export function checksOf(run: Run, invariants: readonly Invariant[], mappings: readonly Mapping[]): Checks {
  const all = resultsOf(run).map((checked) => {
    const [module = '', operator] = invariants.find(({ id }) => id === checked.id)?.spec?.split('!') ?? [];
    return Object.hasOwn(run.spec, module) && operator !== undefined
      ? { module, checked: { ...checked, operator } }
      : { module: '', checked };
  });
  const invariantsOf = (name: string): readonly CheckedInvariant[] =>
    all.filter(({ module }) => module === name).map(({ checked }) => checked);
  const tlcInvariantsOf = (name: string): Pick<CheckedSpec, 'tlcInvariants'> => {
    const tlcInvariants = mappings.find(({ module }) => module === name)?.invariants ?? [];
    const isChecked = run.caveats?.some(({ id }) => id === `spec/${name}/properties`) !== true;
    return isChecked || tlcInvariants.length === 0 ? {} : { tlcInvariants };
  };
  const hasValues = (name: string): boolean => run.spec[name]?.tlc !== undefined && !run.spec[name].tlc.isPath;
  return {
    specs: ranked(Object.keys(run.spec), mappings).map((module) => ({
      module,
      steps: run.spec[module]?.tlc?.actions ?? run.spec[module]?.steps ?? 0,
      ...(run.spec[module]?.tlc === undefined && realValuesOf(module, mappings)),
      instancesLeft: Object.values((hasValues(module) ? run.spec[module]?.tlc?.left : run.spec[module]?.left) ?? {}).reduce(
        (sum, count) => sum + count,
        0,
      ),
      invariants: invariantsOf(module),
      ...tlcInvariantsOf(module),
    })),
    invariants: invariantsOf(''),
  };
}
