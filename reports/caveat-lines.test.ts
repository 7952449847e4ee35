import { expect, test } from 'vitest';
import { joinedCaveats } from './caveat-lines.js';

const died = (host: string, error = 'Error: (no) $1') => ({
  id: `uncaught/${host}/${error}`,
  text: `A program of '${host}' has died: ${error}.`,
});
const texts = (caveats: Parameters<typeof joinedCaveats>[0]) => joinedCaveats(caveats).map(({ text }) => text);

test('joins caveats that differ only in their host', () => {
  expect(texts([died('a'), died('a', 'TypeError'), died('b'), died('db.1')])).toEqual([
    `${died('a').text} Likewise for 'b', 'db.1'.`,
    died('a', 'TypeError').text,
  ]);
});

test('keeps the number of runs of each host', () => {
  const caveats = ['a', 'b', 'c'].map((host) => ({ ...died(host), runs: host === 'c' ? 1 : 5 }));
  expect(joinedCaveats(caveats)).toMatchObject([{ runs: 5, text: `${died('a').text} Likewise for 'b', 'c' (1 run).` }]);
});

test('keeps caveats apart that differ in more, or are of another kind', () => {
  const caveats = [died('a'), { ...died('b'), text: `${died('b').text} Handle it.` }, { ...died('c'), id: 'other/c' }];
  expect(joinedCaveats(caveats)).toEqual(caveats);
});
