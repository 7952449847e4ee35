/** Completes and checks what the `budget` of a user's scenario returns. */
import { checkFields, type OptionNames } from '../../src/core/options.js';
import type { Micros } from '../../src/core/ports.js';
import type { Workload } from '../../src/core/run.js';
import { serverIds } from '../../src/core/scenario.js';
import type { Budget } from '../../src/core/seams.js';
import { UsageError } from '../../src/core/usage-error.js';
import { isObject } from '../../src/core/values.js';

const FIELDS: OptionNames<Budget> = {
  nodes: true,
  clients: true,
  clientHosts: true,
  outside: true,
  usesDatabase: true,
  downMax: true,
  lyingDisksMax: true,
  lyingDisks: true,
  clockSkewMicrosMax: true,
  clockDriftPpmMax: true,
  steps: true,
  chaosMicros: true,
};

/** Throws UsageError, naming the field. */
export function completeBudget(id: string, given: Partial<Budget>, workload: Workload, chaosMicros: Micros): Budget {
  const owner = `the budget of scenario '${id}'`;
  if (!isObject(given) || Array.isArray(given) || given instanceof Promise)
    throw new UsageError(`${owner} must return an object and not be async, as in budget: () => ({ downMax: 1 })`);
  const nodes = given.nodes ?? serverIds(workload);
  if (!Array.isArray(nodes)) throw new UsageError(`${owner}: nodes must be an array such as ['n1']; leave it out for all servers`);
  const numberOf = (field: keyof Budget, absent = 0): number => {
    const value = given[field] ?? absent;
    if (typeof value === 'number' && value >= 0) return value;
    throw new UsageError(`${owner}: ${field} must be a number from 0, not ${typeof value === 'number' ? value : JSON.stringify(value)}`);
  };
  checkFields(owner, given, FIELDS);
  return {
    ...given,
    nodes,
    downMax: numberOf('downMax'),
    lyingDisksMax: numberOf('lyingDisksMax'),
    clockSkewMicrosMax: numberOf('clockSkewMicrosMax'),
    clockDriftPpmMax: numberOf('clockDriftPpmMax'),
    chaosMicros: numberOf('chaosMicros', chaosMicros),
  };
}
