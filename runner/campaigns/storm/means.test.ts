import { expect, test } from 'vitest';
import { FAMILIES } from '../../../src/core/fault.js';
import { KELPIE_MEANS } from '../../../scenarios/shared/builders/kelpie-means.js';
import type { Run } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { catalogue } from '../../../scenarios/kelpie-catalogue.js';
import { MeansWatch, untriedOf } from './means.js';

const range = { min: 1, max: 3, normal: 2 };
const scenario = {
  knobs: { turned: range, left: range },
  means: { settings: ['turned', 'no knob'], subsystems: { log: ['append'], cache: ['hit'] }, api: ['get', 'clear'] },
};
const episode = (fault: string, action: string) => ({ type: 'fault', fault, label: `${fault}#1`, action });

test('a run has tried the knobs that it turned, the API that it counted, and what worked during a fault that fired', () => {
  const watch = new MeansWatch(scenario);
  const bodies = [
    episode('disk/slow', 'begins'),
    episode('clock/skew', 'begins'),
    { type: 'append' },
    episode('disk/slow', 'heals'),
    { type: 'hit' },
  ];
  for (const body of bodies) watch.listener({ body } as TraceEvent);
  const faults = [
    { id: 'disk/slow', fired: 1 },
    { id: 'clock/skew', fired: 0 },
  ];
  const tried = watch.tried({ faults, counts: { 'api.get': 2, commits: 1 }, case: { knobs: { turned: 3, left: 2 } } } as unknown as Run);
  expect(tried).toEqual(['knob turned', 'api get', 'disk log']);
  const untried = untriedOf([scenario], new Set(tried));
  expect(untried).toMatchObject({ knobs: ['left', 'no knob'], api: ['clear'] });
  expect(untried?.pairs).toEqual({ ...Object.fromEntries(FAMILIES.map((family) => [family, ['cache', 'log']])), disk: ['cache'] });
});

test('a scenario without knobs and means has nothing to report', () => {
  expect(untriedOf([{}], new Set())).toBeUndefined();
});

test('some scenario can draw each setting of Kelpie', () => {
  const drawn = catalogue.scenarios.flatMap(({ knobs = {} }) =>
    Object.entries(knobs).flatMap(([name, { min, max }]) => (min < max ? [name] : [])),
  );
  expect(KELPIE_MEANS.settings.filter((name) => !drawn.includes(name))).toEqual([]);
});
