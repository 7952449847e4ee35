import { expect, test } from 'vitest';
import type { Run } from '../../../src/core/run.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import { faultImpacts } from './fault-impacts.js';

const faults = ['crash/kill#1', 'crash/kill#2', 'network/loss#1', 'disk/slow#1'].map((label) => ({ id: label.split('#')[0], label }));
const run = {
  case: { faults } as unknown as Case,
  faults: [
    { id: 'crash/kill', drawn: 2, fired: 1 },
    { id: 'network/loss', drawn: 1, fired: 3 },
    { id: 'disk/slow', drawn: 1, fired: 0 },
  ],
} as unknown as Run;
const failed: CaseVerdict = { verdict: 'violation', invariant: 'durability', signature: '', traceHash: '', events: 0, effects: 'same' };

test('tries the run without each fault that fired, and without any', async () => {
  const judge = (disabled: readonly string[]): Promise<CaseVerdict> =>
    Promise.resolve(disabled.includes('crash/kill#2') ? { ...failed, verdict: 'pass', invariant: null, effects: 'other' } : failed);
  expect(await faultImpacts(run, judge)).toEqual({
    faultEffects: [
      { id: 'crash/kill', effect: 'verdict', verdict: 'pass', invariant: null },
      { id: 'network/loss', effect: 'none', verdict: 'violation', invariant: 'durability' },
    ],
    failsWithoutFaults: false,
  });
});

test('says so when no fault is needed', async () => {
  const impacts = await faultImpacts(run, () => Promise.resolve(failed));
  expect(impacts.failsWithoutFaults).toBe(true);
});

test('says nothing when one of the runs has no verdict', async () => {
  expect(await faultImpacts(run, (disabled) => Promise.resolve(disabled.length === 1 ? undefined : failed))).toEqual({});
});
