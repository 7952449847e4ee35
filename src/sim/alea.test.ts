import fc from 'fast-check';
import alea from 'seedrandom/lib/alea.js';
import { expect, it } from 'vitest';
import { Alea } from './alea.js';

it('gives the numbers of seedrandom for every seed', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary', maxLength: 80 }), (seed) => {
      const [own, theirs] = [new Alea(seed), alea(seed)];
      expect(Array.from({ length: 200 }, () => own.word())).toEqual(Array.from({ length: 200 }, () => theirs.int32()));
    }),
    { seed: 1, numRuns: 1_000 },
  );
});
