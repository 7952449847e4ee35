import { expect, test } from 'vitest';
import { changedLines } from './changed-lines.js';

test('a diff gives the added and changed lines of each file, and those around a deletion', () => {
  const diff = [
    '+++ b/a.ts',
    '@@ -3 +3 @@ class A {',
    '+x',
    '@@ -9,0 +10,3 @@',
    '+++ b/b.ts',
    '@@ -5,2 +4,0 @@',
    '+++ /dev/null',
    '@@ -1,7 +0,0 @@',
  ];
  expect([...changedLines(diff.join('\n'))].map(([file, lines]) => [file, [...lines]])).toEqual([
    ['a.ts', [3, 10, 11, 12]],
    ['b.ts', [4, 5]],
  ]);
});
