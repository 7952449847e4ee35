/** Gives `simTest` the members of Vitest's `test`, which does their work. */
import type { Callable } from '../../../src/core/ambient.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { type Declarer, declareTest } from './declare-test.js';
import { fixturesInRuns } from './run-fixtures.js';
import type { SimTest } from './sim-test-types.js';

const MODIFIERS = ['skip', 'only', 'todo', 'fails', 'concurrent', 'sequential'];

function memberOf(test: Callable, name: string): Callable {
  const member = Reflect.get(test, name) as Callable | undefined;
  if (member === undefined)
    throw new UsageError(`this version of Vitest has no test.${name}, so simTest has none; see Vitest's migration guide`);
  return member;
}

const call = (test: Callable, name: string, args: readonly unknown[]): Callable =>
  Reflect.apply(memberOf(test, name), test, args) as Callable;

/** As in Vitest, rows are spread if all are arrays. `sim` follows the longest row, and fills no optional or rest parameter. */
function spreading(rows: readonly unknown[]): Declarer['argumentsOf'] {
  const areArrays = rows.every((row) => Array.isArray(row));
  const width = areArrays ? Math.max(...rows.map(({ length }) => length)) : 1;
  return (row, sim, body) => {
    const values = areArrays ? (row as readonly unknown[]) : [row];
    return body.length > width ? [...Array.from({ length: width }, (_, at) => values[at]), sim] : values;
  };
}

export function simTestOn(test: Callable, hasFixtures = false): SimTest {
  const declaring =
    (declare: Callable, argumentsOf: Declarer['argumentsOf'], readsFixtures = hasFixtures) =>
    (first: unknown, second?: unknown, third?: unknown): void =>
      declareTest({ declare, readsFixtures, argumentsOf }, first, second, third);
  const overriding =
    (name: string) =>
    (...args: readonly unknown[]): SimTest => {
      if (!hasFixtures) throw new UsageError(`simTest has no fixtures for ${name}; call it on the result of simTest.extend`);
      call(test, name, fixturesInRuns(args));
      return simTestOn(test, hasFixtures);
    };
  // Vitest lets a fixture depend only on fixtures. Each run puts its own `sim` into the context.
  const withSim = (): Callable => (hasFixtures ? test : call(test, 'extend', [{ sim: undefined }]));
  const members = {
    each: (...table: readonly unknown[]) => declaring(call(test, 'for', table), spreading(table[0] as readonly unknown[]), false),
    for: (...table: readonly unknown[]) => declaring(call(test, 'for', table), (row, sim) => [row, sim]),
    skipIf: (condition: unknown) => simTestOn(call(test, 'skipIf', [condition]), hasFixtures),
    runIf: (condition: unknown) => simTestOn(call(test, 'runIf', [condition]), hasFixtures),
    extend: (...args: readonly unknown[]) => simTestOn(call(withSim(), 'extend', fixturesInRuns(args)), true),
    override: overriding('override'),
    scoped: overriding('scoped'),
  };
  const simTest = Object.assign(
    declaring(test, (_row, sim) => [sim]),
    test,
    members,
  );
  for (const name of MODIFIERS) Object.defineProperty(simTest, name, { get: () => simTestOn(memberOf(test, name), hasFixtures) });
  return Object.defineProperty(simTest, 'name', { value: 'simTest' }) as unknown as SimTest;
}
