import fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../fixtures/effort.js';
import { ConflictWindow, type WrittenKeys } from './commit-log.js';
import { compareKeys, keyAfter, type KeyRange, mergeRanges } from './key-order.js';

const key = fc.uint8Array({ maxLength: 2, max: 3 });
const range = fc.tuple(key, key).map(([begin, end]): KeyRange => ({ begin, end }));
const read = fc.oneof(
  key.map((begin): KeyRange => ({ begin, end: keyAfter(begin) })),
  range,
);
const write = fc.oneof({ weight: 3, arbitrary: key.map((begin): WrittenKeys => ({ begin })) }, { weight: 1, arbitrary: range });

const overlaps = (one: KeyRange, { begin, end = keyAfter(begin) }: WrittenKeys): boolean =>
  compareKeys(begin, end) < 0 && compareKeys(one.begin, end) < 0 && compareKeys(begin, one.end) < 0;

test('a commit conflicts exactly with the later writes of the keys that it read', () => {
  fc.assert(
    fc.property(
      fc.array(fc.array(write, { maxLength: 4 }), { maxLength: 12 }),
      fc.array(read, { maxLength: 4 }),
      fc.nat(12),
      fc.nat(12),
      (commits, ranges, readAt, forgotten) => {
        const window = new ConflictWindow(0);
        commits.forEach((writes, i) => window.add({ version: i + 1, wallMicros: 0, writes }));
        // A transaction that is older than the forgotten commits is refused before this.
        const readVersion = Math.max(readAt, forgotten);
        window.dropThrough(forgotten);
        const reads = mergeRanges(ranges);
        const expected = commits.slice(readVersion).some((writes) => writes.some((one) => reads.some((wanted) => overlaps(wanted, one))));
        expect(window.conflicts(readVersion, reads)).toBe(expected);
      },
    ),
    { numRuns: scaled(2_000) },
  );
});
