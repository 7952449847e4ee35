import { expect, test } from 'vitest';
import type { CheckRow } from '../../tla/model-checkers/check-all.js';
import { type Detection, detectionLine, detectionOf } from './detection.js';
import { detectionPage, mediansOf } from './detection-page.js';
import type { BugStorm, Finding } from './known-bug.js';
import type { KnownBug } from '../../../src/core/known-bug.js';

const bug: KnownBug = { id: 'half-done', summary: 'it does half', spec: { module: 'Whole', config: 'Half' }, parts: (correct) => correct };

const finding = (change: Partial<Finding> = {}): Finding => ({
  scenario: 'a',
  seed: 7,
  verdict: 'violation',
  invariant: 'whole',
  checks: ['whole'],
  ...change,
});

const storm = (seeds: number, found: Finding | undefined, seconds = 1): BugStorm => ({
  from: 1,
  seeds,
  runs: 2 * seeds,
  found,
  seconds,
  alsoWithout: [],
});

const check: CheckRow = {
  module: 'Whole',
  config: 'Whole_Half.cfg',
  engine: 'embedded',
  expected: 'violated',
  expectedInvariant: 'Wholeness',
  verdict: 'violated',
  ok: true,
  invariant: 'Wholeness',
  distinctStates: 3,
  depth: 2,
  seconds: 0,
  note: '',
  counterexample: null,
};

test('the median treats a storm that found nothing as the longest', () => {
  const miss = storm(300, undefined);
  const found = (...storms: readonly BugStorm[]): Pick<Detection, 'found' | 'seedsMedian' | 'seeds'> => {
    const { found: isFound, seedsMedian, seeds } = detectionOf(bug, storms, check);
    return { found: isFound, seedsMedian, seeds };
  };
  expect(found(storm(9, finding()), storm(1, finding()), storm(4, finding()))).toEqual({ found: true, seedsMedian: 4, seeds: [9, 1, 4] });
  expect(found(storm(9, finding()), miss, storm(4, finding()))).toEqual({ found: true, seedsMedian: 9, seeds: [9, null, 4] });
  expect(found(miss, storm(4, finding()), miss)).toEqual({ found: false, seedsMedian: null, seeds: [null, 4, null] });
});

test('a row has the most frequent finding and the result of the model checker', () => {
  const storms = [
    storm(1, finding({ verdict: 'liveness', invariant: null, scenario: 'b' })),
    storm(2, finding(), 5),
    storm(3, finding(), 2),
  ];
  expect(detectionOf(bug, storms, check)).toEqual({
    id: 'half-done',
    summary: 'it does half',
    violates: null,
    checks: ['whole'],
    found: true,
    seedsMedian: 2,
    runsMedian: 4,
    seeds: [1, 2, 3],
    seconds: 2,
    invariant: 'whole',
    verdict: 'violation',
    scenarios: ['a', 'b'],
    spec: 'Whole/Half',
    specInvariant: 'Wholeness',
    agrees: true,
    alsoWithout: 0,
  });
  expect(detectionOf(bug, storms, { ...check, ok: false })).toMatchObject({ agrees: false });
  const { spec: _, ...unspecified } = bug;
  expect(detectionOf(unspecified, storms.slice(0, 1), undefined)).toMatchObject({
    spec: null,
    agrees: null,
    invariant: null,
    verdict: 'liveness',
  });
});

test('the gate reads from the page how many seeds and runs each bug needed', () => {
  const rows = [
    detectionOf(bug, [storm(12, finding())], check),
    detectionOf({ ...bug, id: 'not-at-all' }, [storm(300, undefined)], check),
    detectionOf({ ...bug, id: 'at-once' }, [storm(1, finding({ verdict: 'hang', invariant: null }))], check),
  ];
  const page = detectionPage(rows, { scenarios: ['a', 'b'], seeds: 300, bases: [1], invariants: [], untried: ['too-late'] });
  expect([...mediansOf(page)]).toEqual([
    ['half-done', { seeds: 12, runs: 24 }],
    ['at-once', { seeds: 1, runs: 2 }],
  ]);
  expect(page).toContain('2 of 3 bugs are found');
  expect(page).toContain('Not found: `not-at-all`.');
  expect(page).toContain('Not tried because of an interruption: `too-late`.');
  expect(page).toContain('| `at-once` | it does half | 1 | 2 | 1 | 1.0 | hang | a | Whole/Half (Wholeness) | yes |');
});

test('the page gives the result of each storm, and the checks that fire for each bug', () => {
  const named = { ...bug, violates: 'whole' };
  const rows = [
    detectionOf(named, [storm(3, finding({ checks: ['whole', 'timely'] })), storm(5, finding({ checks: ['whole', 'Whole'] }))], check),
    detectionOf({ ...named, id: 'rare' }, [storm(1000, undefined), storm(7, finding())], check),
  ];
  const invariants = ['whole', 'timely', 'tidy'];
  const page = detectionPage(rows, { scenarios: ['a', 'b'], mix: [1, 3], seeds: 1000, bases: [70, 80], invariants, untried: [] });
  expect(page).toContain('`storm --seeds 1000 --bug ID`');
  expect(page).toContain('- The storm from 70 finds 1 of 2, and misses `rare`.\n- The storm from 80 finds 2 of 2.');
  expect(page).toContain('| `half-done` | whole | Whole, timely |\n| `rare` | whole | - |');
  expect(page).toContain('Of 3 invariants, 1 fired in none of these runs: tidy.');
  expect([...mediansOf(page).keys()]).toEqual(['half-done', 'rare']);
});

test('the lines at the terminal have aligned columns', () => {
  const lines = [
    detectionOf(bug, [storm(12, finding())], check),
    detectionOf({ ...bug, id: 'not-at-all' }, [storm(300, undefined)], check),
  ].map((row) => detectionLine(row));
  expect(lines.map((line) => line.indexOf('Whole/Half'))).toEqual(Array(2).fill(lines[0]?.indexOf('Whole/Half')));
});
