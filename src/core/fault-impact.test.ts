import { expect, test } from 'vitest';
import { impactIn, impactOf } from './fault-impact.js';

const ANYTHING = ['network', 'disk', 'database', 'service', 'sandbox', 'processes', 'timers'];

test.each([
  ['what it needs', { needs: ['redis', 'database', 'process', 'cluster'] }, ['database', 'processes']],
  ['only what it declares', { needs: ['disk', 'process'], disturbs: ['processes'] }, ['processes']],
  ['nothing, if it says so', { needs: ['schedule'], disturbs: [] }, []],
  ['anything, if it names no part of the world', { needs: ['cluster'] }, ANYTHING],
] as const)('a fault disturbs %s', (_what, fault, disturbs) => expect(impactOf(fault).disturbs).toEqual(disturbs));

test('an event without details has the impact of a fault that declares nothing', () => {
  expect(impactIn({} as never)).toEqual(impactOf({}));
});
