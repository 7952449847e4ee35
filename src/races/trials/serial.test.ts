import { expect, test } from 'vitest';
import { serialOf } from '../trial.js';
import { serialKind } from './serial.js';

test.each([
  ['after the response', 20, 0],
  ['only before the response', 5, 1],
])('the later readings end with a known write that comes %s', async (_when, atMs, readings) => {
  const result = { durationMs: 10, messages: [{ signature: 'incrby views:#', atMs }] };
  const stage = {
    service: { state: async () => [] },
    tap: { longTimers: { due: [] } },
    open: async () => undefined,
    start: () => ({ result }),
    outcomeOf: async () => ({}),
  };
  const { later } = await serialKind.play({ ...serialOf(['view']), readsAtMs: [0], endsWith: ['incrby views:#'] }, stage as never);
  expect(later).toHaveLength(readings);
});
