import { expect, test } from 'vitest';
import { walRecovery } from '../../../scenarios/wal/wal-recovery.js';
import { smallCase } from './small-case.js';

test('a scenario without a small case is refused, also where no other one has any', () => {
  const { small: _, ...scenario } = walRecovery;
  expect(() => smallCase(scenario, [scenario], { faults: 1 })).toThrow(
    "no small case to explore; explore takes scenarios with a 'small' case",
  );
  const other = {
    ...scenario,
    id: 'other',
    small: () => ({ workload: { nodes: 1, clients: 1, operations: [] }, chaosMicros: 1, readyMicros: 0, seed: 0 }),
  };
  expect(() => smallCase(scenario, [scenario, other], { faults: 1 })).toThrow('no small case to explore; choose one of other');
});
