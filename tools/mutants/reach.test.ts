import { expect, test } from 'vitest';
import { reachOf, reachReport, verdictOn } from './reach.js';

const branches = ['both', 'drill', 'none', 'generated'].map((source, counter) => ({
  file: 'a.ts',
  line: counter + 1,
  kind: 'true',
  source,
  counter,
}));
const run = (scenario, hits, failed = []) => ({ seed: 1, scenario, hits: Uint8Array.from(hits), failed, reason: 'it is late' });
const storm = [run('generated', [1, 0, 0, 2]), run('script', [1, 1, 0, 0])];
const reach = reachOf(storm, branches, ['script']);

test('the list separates the branches of drills from those of no seed, and the share counts both', () => {
  expect(reachReport(reach).split('\n')).toEqual([
    'Branches that no seed reaches',
    '  a.ts:3 never true: none',
    '',
    'Branches that only drills reach',
    '  a.ts:2 never true: drill (except in script)',
    '',
    '2 seeds leave 1 of 4 branches unreached: 25.0 %.',
    'Without drills, they leave 2 of 4 branches unreached: 50.0 %.',
  ]);
});

test('only more branches than recorded fail, and fewer ask for a lower number', () => {
  expect([1, 2, 3].map((recorded) => verdictOn(reach, recorded).passes)).toEqual([false, true, true]);
  expect(verdictOn(reach, 3).message).toContain('lower');
});

test('a failing seed is listed, and fails the comparison', () => {
  const spoilt = reachOf([...storm, run('generated', [1, 1, 1, 1], ['a-check'])], branches, ['script']);
  expect(reachReport(spoilt)).toContain('  1 (generated), a-check: it is late');
  expect(verdictOn(spoilt, 2).passes).toBe(false);
});
