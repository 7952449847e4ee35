import { expect, onTestFinished, test, vi } from 'vitest';
import { hardMemoryLimit } from '../../real/memory-limit.js';
import { defaultActorBytes, defaultWaitingBytes } from './request-memory.js';

test('actors and requests share the heap of the last flag, whatever soft limit a container has', () => {
  onTestFinished(() => void vi.restoreAllMocks().unstubAllEnvs());
  vi.stubEnv('NODE_OPTIONS', '--max-old-space-size=512 --max_old_space_size=64')
    .spyOn(process, 'constrainedMemory')
    .mockReturnValue(2 ** 24);
  expect([defaultActorBytes(), defaultWaitingBytes()]).toEqual([2 ** 25, 2 ** 23]);
});

test.each([
  ['0::/', { 'memory.max': '500\n', 'memory.high': '100\n' }, 500],
  ['0::/a/b', { 'a/b/memory.max': 'max\n', 'a/memory.max': '700\n' }, 700],
  ['0::/a', { 'a/memory.max': 'max\n', 'a/memory.high': '100\n' }, Infinity],
  ['5:pids:/x\n4:memory:/docker/1', { 'memory/memory.limit_in_bytes': '900\n', 'memory/memory.soft_limit_in_bytes': '100\n' }, 900],
  ['', {}, Infinity],
])('the hard limit of the groups %j with %j is %d', (groups, files, limit) => {
  const read = (path) => (path === '/proc/self/cgroup' ? groups : (files[path.replace('/sys/fs/cgroup/', '')] ?? ''));
  expect(hardMemoryLimit(read)).toBe(limit);
});
