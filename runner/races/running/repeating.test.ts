import { expect, test } from 'vitest';
import { Repeating } from './repeating.js';

/** Each play has the next of these lists as its writes between requests. Returns the number of the play that counts. */
async function playsOf(repeating: Repeating, writes: string[][], { occasional = [], isStuck = false } = {}) {
  let plays = 0;
  const play = async () => ({ strayWrites: writes[plays++], isStuck, nth: plays });
  const { nth } = await repeating.untilUndisturbed({ habits: { occasional } } as never, play as never);
  return nth;
}

test('a trial is played again each time that a job falls into it', async () => {
  const repeating = new Repeating();
  expect(await playsOf(repeating, [[]])).toBe(1);
  expect(await playsOf(repeating, [['job'], []])).toBe(2);
  expect(await playsOf(repeating, [['job'], ['other job'], []])).toBe(3);
  expect(await playsOf(repeating, [['a'], ['b'], ['c'], ['d']])).toBe(3);
});

test('what a request writes after each response costs one more play, also for other lanes', async () => {
  const repeating = new Repeating();
  expect(await playsOf(repeating, [['audit'], ['audit']])).toBe(2);
  const other = new Repeating();
  other.learnFrom(repeating);
  expect(await playsOf(other, [['audit']])).toBe(1);
});

test('a rare job stays a job, even if it comes twice in a row', async () => {
  expect(await playsOf(new Repeating(), [['job'], ['job'], []], { occasional: ['job'] })).toBe(3);
});

test('a run whose data cannot be restored gets no further play', async () => {
  expect(await playsOf(new Repeating(), [['job']], { isStuck: true })).toBe(1);
});
