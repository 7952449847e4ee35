import { expect, test } from 'vitest';
import { noSplitBrain } from './no-split-brain.js';

test.each([
  ['within one period after the last sign of life is no sign', 17_254_792, undefined],
  ['after that shows that the member is alive', 18_000_000, 'n3 leaves the cluster to n2, which is alive'],
])('a renewal %s', (_, version, expected) => {
  const checker = noSplitBrain.start({ leaseRenewMicros: 800_000 });
  const observe = (index, node, body) => checker.observe({ index, at: index, node, incarnation: 1, life: 1, cause: -1, body });
  const members = [{ node: 'n2', nodeLife: 1 }];
  observe(0, 'n3', { type: 'primary.takeover', term: 3, nodeLife: 1, members, silentSince: 17_084_154, version: 21_830_510 });
  expect(observe(1, 'n2', { type: 'lease.renew', actor: 'notebook:b2', token: 2, version })?.expected).toBe(expected);
});
