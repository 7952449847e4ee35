import { expect, onTestFinished, test, vi } from 'vitest';
import { defaultActorBytes, defaultWaitingBytes } from './request-memory.js';

test.each([
  [64_000_000, '', 32_000_000],
  [0, '--max-old-space-size=512 --max_old_space_size=64', 64 * 2 ** 20],
])('with a container of %d bytes and the flags "%s", actors and requests share a heap of %d', (container, flags, heap) => {
  onTestFinished(() => void vi.restoreAllMocks().unstubAllEnvs());
  vi.stubEnv('NODE_OPTIONS', flags).spyOn(process, 'constrainedMemory').mockReturnValue(container);
  expect([defaultActorBytes(), defaultWaitingBytes()]).toEqual([heap / 2, heap / 8]);
});
