import { expect, test } from 'vitest';
import { SortedSet } from './sorted-set.js';

/** Enough for several blocks. */
const MEMBERS = 3_000;

test('a set of several blocks agrees with a sorted array while it grows and empties', () => {
  const set = new SortedSet();
  const scores = new Map<string, number>();
  function compare(): void {
    const sorted = [...scores].sort(([a, first], [b, second]) => first - second || (a < b ? -1 : 1)).map(([member]) => member);
    expect(set.members).toEqual(sorted);
    expect(set.slice(500, 1_100)).toEqual(sorted.slice(500, 1_100));
    expect(sorted.map((member) => set.rank(member))).toEqual([...sorted.keys()]);
    expect(set.countWhile(({ score }) => score <= 40)).toBe([...scores.values()].filter((score) => score <= 40).length);
  }

  // The second pass gives each member another score.
  for (let step = 0; step < 2 * MEMBERS; step++) {
    const member = `m${(step * 7) % MEMBERS}`;
    set.set(member, step % 101);
    scores.set(member, step % 101);
    if (step % 500 === 0) compare();
  }
  for (const [step, member] of set.members.entries()) {
    expect(set.delete(member)).toBe(scores.delete(member));
    if (step % 250 === 0) compare();
  }
  compare();
});
