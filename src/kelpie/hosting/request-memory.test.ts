import { afterEach, expect, test, vi } from 'vitest';
import { getHeapStatistics } from 'node:v8';
import { bytesForActors, defaultWaitingBytes } from './request-memory.js';

afterEach(() => vi.restoreAllMocks());

test('in a small container, actors get a quarter of its memory, and waiting requests a sixteenth', () => {
  vi.spyOn(process, 'constrainedMemory').mockReturnValue(64_000_000);
  expect([bytesForActors(), defaultWaitingBytes()]).toEqual([16_000_000, 4_000_000]);
});

test('without a container, actors get less than half of the heap', () => {
  vi.spyOn(process, 'constrainedMemory').mockReturnValue(0);
  expect(bytesForActors()).toBeLessThan(getHeapStatistics().heap_size_limit / 2);
});
