/** What `process` says about its user, its use of the machine and the build of Node. */
import type { RunningProcess } from '../../core/environment.js';
import { unguarded } from '../../sim/guard/gate.js';
import { USER } from '../../sim/disk/attributes.js';
import { wrongType } from '../fs/errors.js';
import { refuse } from '../refusals.js';
import { MEMORY_BYTES, PROCESS_BYTES } from './machine-figures.js';

/** Of the tool's own process: packages choose their features by them. The functions among them are guarded. */
const SHARED = ['allowedNodeEnvironmentFlags', 'features', 'hrtime', 'memoryUsage', 'ref', 'unref', 'version', 'versions'];
const USAGE = [
  'userCPUTime',
  'systemCPUTime',
  'sharedMemorySize',
  'unsharedDataSize',
  'unsharedStackSize',
  'minorPageFault',
  'majorPageFault',
];
const EVENTS = [
  'swappedOut',
  'fsRead',
  'fsWrite',
  'ipcSent',
  'ipcReceived',
  'signalsCount',
  'voluntaryContextSwitches',
  'involuntaryContextSwitches',
];
/** `_getActiveHandles` and `_getActiveRequests` are absent instead, because packages such as prom-client call them if they exist. */
const REFUSED = ['binding', '_linkedBinding', 'dlopen', 'execve'];

/** Node's defaults. A program may change them, and no report is written. */
const REPORT_SETTINGS = {
  ...{ directory: '', filename: '', compact: false, signal: 'SIGUSR2', excludeEnv: false },
  ...{ reportOnFatalError: false, reportOnSignal: false, reportOnUncaughtException: false },
};

/** The process is no superuser, so it can only stay who it is. */
function notPermitted(syscall: string): never {
  throw Object.assign(new Error('EPERM, Operation not permitted'), { errno: 1, code: 'EPERM', syscall });
}

const setId =
  (syscall: string) =>
  (id: unknown): void => {
    if (typeof id !== 'number' && typeof id !== 'string') throw wrongType('id', 'one of type number or string', id);
    if (id !== USER && id !== 'node') notPermitted(syscall);
  };

const cpuUsage =
  (name: string) =>
  (previous?: unknown): NodeJS.CpuUsage => {
    // Node checks the argument.
    if (previous !== undefined) unguarded(() => (Reflect.get(globalThis.process, name) as (given: unknown) => unknown)(previous));
    return { user: 0, system: 0 };
  };

export function figuresOf(running: RunningProcess): object {
  const refused = (name: string) => (): never => refuse(running, `process.${name}`);
  const ids = ['uid', 'euid', 'gid', 'egid'];
  const each = (names: readonly string[], value: (name: string) => unknown): object =>
    Object.fromEntries(names.map((name) => [name, value(name)]));
  const inNode = (names: readonly string[]): string[] => names.filter((name) => name in globalThis.process);
  return {
    ...each(SHARED, (name) => Reflect.get(globalThis.process, name)),
    ...each(inNode(REFUSED), refused),
    ...each(inNode(['cpuUsage', 'threadCpuUsage']), cpuUsage),
    ...each(
      ids.map((id) => `get${id}`),
      () => () => USER,
    ),
    ...each(
      ids.map((id) => `set${id}`),
      setId,
    ),
    getgroups: () => [USER],
    ...each(['initgroups', 'setgroups'], (name) => () => notPermitted(name)),
    moduleLoadList: [],
    availableMemory: () => MEMORY_BYTES / 2,
    constrainedMemory: () => 0,
    resourceUsage: () => ({ ...each([...USAGE, ...EVENTS], () => 0), maxRSS: PROCESS_BYTES / 1_024 }),
    getActiveResourcesInfo: () => running.resources(),
    // Only Windows has `libUrl`.
    release: Object.fromEntries(Object.entries(globalThis.process.release).filter(([name]) => name !== 'libUrl')),
    report: { ...REPORT_SETTINGS, writeReport: refused('report.writeReport') },
  };
}
