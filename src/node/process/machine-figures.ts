/** What `os` and `process` say about a simulated machine: the same everywhere, so that a program behaves in the same way on every real one. */
import type { CpuInfo, NetworkInterfaceInfo, UserInfo } from 'node:os';
import { createHistogram, type EventLoopUtilization } from 'node:perf_hooks';
import type { RunningProcess } from '../../core/environment.js';
import { localeOf } from '../../sim/guard/zones.js';
import { USER } from '../../sim/disk/attributes.js';

const CPUS = 4;
export const MEMORY_BYTES = 8 * 1024 ** 3;
export const PROCESS_BYTES = 64 * 1024 ** 2;

const cpu = (): CpuInfo => ({ model: 'simulated', speed: 2_000, times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 } });

const utilization = (): EventLoopUtilization => ({ idle: 0, active: 0, utilization: 0 });

const networkInterface = (address: string, internal: boolean): NetworkInterfaceInfo => ({
  address,
  netmask: internal ? '255.0.0.0' : '255.255.0.0',
  family: 'IPv4',
  mac: '00:00:00:00:00:00',
  internal,
  cidr: `${address}/${internal ? 8 : 16}`,
});

/** Over an empty histogram, whose own figures would be NaN or the largest number. */
const NO_DELAY = {
  ...{ min: 0, minBigInt: 0n, mean: 0, stddev: 0 },
  ...{ enable: () => true, disable: () => true, [Symbol.dispose]: () => undefined },
};

/** By the names of the refusals that they replace. */
export const FIGURES: Readonly<Record<string, (process: RunningProcess) => unknown>> = {
  'os.availableParallelism': () => CPUS,
  'navigator.hardwareConcurrency': () => CPUS,
  'navigator.language': ({ ambient }) => localeOf(ambient),
  'navigator.languages': ({ ambient }) => Object.freeze([localeOf(ambient)]),
  'os.cpus': () => Array.from({ length: CPUS }, cpu),
  'os.freemem': () => MEMORY_BYTES / 2,
  'os.totalmem': () => MEMORY_BYTES,
  'os.loadavg': () => [0, 0, 0],
  'os.networkInterfaces': ({ names, node }) => ({
    lo: [networkInterface('127.0.0.1', true)],
    eth0: [networkInterface(names.addressOf(node), false)],
  }),
  'os.userInfo': (): UserInfo<string> => ({ username: 'node', uid: USER, gid: USER, shell: '/bin/sh', homedir: '/home/node' }),
  'process.memoryUsage': () => ({
    rss: PROCESS_BYTES,
    heapTotal: PROCESS_BYTES / 2,
    heapUsed: PROCESS_BYTES / 4,
    external: 0,
    arrayBuffers: 0,
  }),
  'process.memoryUsage.rss': () => PROCESS_BYTES,
  'process.cpuUsage': () => ({ user: 0, system: 0 }),
  'v8.getHeapStatistics': () => ({
    total_heap_size: PROCESS_BYTES / 2,
    used_heap_size: PROCESS_BYTES / 4,
    heap_size_limit: MEMORY_BYTES / 2,
    total_available_size: MEMORY_BYTES / 2 - PROCESS_BYTES / 4,
  }),
  'v8.getHeapSpaceStatistics': () => [
    {
      space_name: 'old_space',
      space_size: PROCESS_BYTES / 2,
      space_used_size: PROCESS_BYTES / 4,
      space_available_size: PROCESS_BYTES / 4,
      physical_space_size: PROCESS_BYTES / 2,
    },
  ],
  // Only loops on the clock take simulated time, so the event loop counts as never late.
  'performance.eventLoopUtilization': utilization,
  'perf_hooks.eventLoopUtilization': utilization,
  'perf_hooks.monitorEventLoopDelay': () => Object.defineProperties(createHistogram(), Object.getOwnPropertyDescriptors(NO_DELAY)),
};
