import { expect, test } from 'vitest';
import { omissionsOf } from './skips.js';

const moduleOf = (states: Record<string, string>, tags: string[] = []) => ({
  relativeModuleId: 'a.test.ts',
  errors: () => [],
  children: {
    allTests: () => Object.entries(states).map(([fullName, state]) => ({ fullName, tags, result: () => ({ state }) })),
    allSuites: () => [],
  },
});

test('a skipped test is named, unless it is listed', () => {
  const module = moduleOf({ one: 'passed', 'with bubblewrap > runs': 'skipped', 'two (FDB_CLUSTER_FILE is not set)': 'skipped' });
  expect(omissionsOf(module)).toEqual([expect.stringContaining('a.test.ts skipped "with bubblewrap > runs"')]);
});

test.each([
  [[], 'quick'],
  [['slow'], 'slow'],
  [['slow', 'full'], 'full'],
])('a test with the tags %j must run in the tier %s, and when all tests run', (tags, own) => {
  const module = moduleOf({ one: 'skipped' }, tags);
  expect((['quick', 'slow', 'full', undefined] as const).filter((tier) => omissionsOf(module, ...(tier ? [tier] : [])).length > 0)).toEqual(
    [own, undefined],
  );
});
