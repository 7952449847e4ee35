import { expect, test } from 'vitest';
import { IgnorePatterns } from './ignore-patterns.js';

test('a pattern that lacks only the kind of its data gets that as its remedy', () => {
  const patterns = new IgnorePatterns();
  const survey = { options: { ignore: ['sync:*', 'redis hits', 'zzz'], bestEffort: [] }, collections: [], states: [] };
  const state = ['redis sync:tickets', 'redis hits'].map((source) => [source, 1]);
  patterns.see({ survey, results: [], state } as never);
  expect(patterns.notes()).toEqual([
    "'sync:*' in 'ignore' matched nothing in any run; did you mean redis sync:*?",
    expect.stringMatching(/^'zzz' .* remove it/),
  ]);
});
