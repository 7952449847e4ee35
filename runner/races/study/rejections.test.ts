import { expect, test } from 'vitest';
import { messagesOf } from '../../../src/races/fixtures/messages.js';
import { Comparer } from '../../../src/races/judge/comparer.js';
import { runsWithoutWork } from './rejections.js';

const comparer = new Comparer({ volatile: [], names: [], ignored: [] });
const resultOf = (...texts: string[]) => ({ name: 'visit', status: 200, body: '', durationMs: 1, messages: messagesOf(texts) });
const counts = resultOf('INCR visits');
const countsAndSets = resultOf('INCR visits', 'SET other');

/** The first study has seen a second write only the first time. A further run has these results. */
async function repeatedIn(results) {
  const observation = { results, previous: [['redis visits', 1]], state: [['redis visits', 2]] };
  const studying = { habits: {}, run: () => Promise.resolve({ observation }) };
  const runs = await runsWithoutWork(studying as never, countsAndSets, counts, comparer);
  return runs.filter(({ cause }) => cause === 'repeated');
}

test('a request that does less the second time has a run without work', async () => {
  expect(await repeatedIn([countsAndSets, counts])).toMatchObject([{ changes: [{ source: 'redis visits' }] }]);
});

test('the write of a job in one run is no work that the request declines later', async () => {
  expect(await repeatedIn([counts, counts])).toEqual([]);
});
