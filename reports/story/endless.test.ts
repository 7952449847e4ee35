import { expect, test } from 'vitest';
import { endlessLines, endlessWork } from './endless.js';

const SECOND = 1_000_000;

function traceOf(...events: readonly (readonly [seconds: number, words: string, link: string, trait: string])[]) {
  return events
    .toSorted(([a], [b]) => a - b)
    .map(([seconds, words, link, trait], index) => ({
      index,
      at: seconds * SECOND,
      node: 'n1',
      cause: index - 1,
      body: { type: words },
      words,
      meaning: { links: [link], traits: [trait] },
    }));
}

const turns = (link: string, seconds: readonly number[]) =>
  seconds.flatMap((at) => [[at, `runs ${link}`, link, 'begins-work'] as const, [at + 1, `undoes ${link}`, link, 'retries'] as const]);

test('work that is started again until the end is named with its call and its last turn, and work that has ended is not', () => {
  const trace = traceOf([0, 'calls a', 'a', 'begins-call'], ...turns('a', [1, 300, 600, 890]), ...turns('b', [5, 10, 15]));
  const [endless, ...others] = endlessWork(trace);
  expect([endless.call.words, others]).toEqual(['calls a', []]);
  expect(endlessLines(endless)).toEqual(['n1 runs a: 4 times for one operation since 1.0000 s', '  then n1 undoes a']);
});
