import { expect, test } from 'vitest';
import { omissionsOf } from './skips.js';

const moduleOf = (states: Record<string, string>) => ({
  relativeModuleId: 'a.test.ts',
  errors: () => [],
  children: {
    allTests: () => Object.entries(states).map(([fullName, state]) => ({ fullName, result: () => ({ state }) })),
    allSuites: () => [],
  },
});

test('a skipped test is named, unless it is listed', () => {
  const module = moduleOf({ one: 'passed', 'with bubblewrap > runs': 'skipped', 'two (FDB_CLUSTER_FILE is not set)': 'skipped' });
  expect(omissionsOf(module)).toEqual([expect.stringContaining('a.test.ts skipped "with bubblewrap > runs"')]);
});

test('a sample may leave out other tests, but must run its own', () => {
  const module = moduleOf({ 'a storm > ends': 'passed', 'a page > opens': 'skipped' });
  expect(omissionsOf(module, /storm ends/)).toEqual([]);
  expect(omissionsOf(module, /page/)).toEqual([expect.stringContaining('skipped')]);
  expect(omissionsOf(module, /renamed/)).toEqual([expect.stringContaining('ran no test')]);
});
