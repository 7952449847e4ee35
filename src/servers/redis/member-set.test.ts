/** Compares a `MemberSet` with a plain `Set` that is copied for each `SPOP`. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { seededRandom } from './lua/libraries.js';
import { MemberSet } from './member-set.js';
import { sample } from './sample.js';

const steps = fc.array(fc.tuple(fc.constantFrom('add', 'add', 'add', 'delete', 'pop', 'clear'), fc.nat(8)), { size: 'medium' });

test('it keeps the order of a Set, and pops the members that a copy would give', () => {
  fc.assert(
    fc.property(steps, fc.nat(), (changes, seed) => {
      const set = new MemberSet(['a', 'b']);
      const plain = new Set(['a', 'b']);
      const random = seededRandom(seed);
      const sameRandom = seededRandom(seed);
      for (const [change, number] of changes) {
        if (change === 'pop') {
          const expected = sample([...plain], number % 3, sameRandom);
          for (const member of expected) plain.delete(member);
          expect(set.pop(number % 3, random)).toEqual(expected);
        } else for (const one of [set, plain]) one[change](`${number}`);
        expect([set.inOrder, [...set]]).toEqual([[...plain], [...plain]]);
      }
    }),
  );
});
