import { expect, test } from 'vitest';
import { addedLog } from './plain-log.js';
import type { Story } from './story/story.js';

const storyOf = (indices: readonly number[], waiting: readonly string[] = []): Story => ({
  lines: indices.map((index) => ({ index, at: 1_000 * index, host: 'n1', words: `event ${index}`, request: 1 })),
  bars: [],
  waiting,
});

test('prints only what the reruns have added to a story', () => {
  const printed = storyOf([1, 3], ['n1 waits']);
  expect(addedLog(storyOf([3], ['n1 waits']), printed, [], false)).toEqual([]);
  expect(addedLog(storyOf([1, 2, 3], ['n1 waits']), printed, [], false)).toEqual([
    '',
    'The reruns add these events:',
    '      2.0 ms  n1  event 2',
  ]);
  const parting = { change: 'without a kill', isOnlyDifferences: false, failing: [], passing: [] };
  expect(addedLog({ ...printed, parting }, printed, [], false)[1]).toMatch(/^It passes without a kill/);
});
