/** How much memory a node gives to waiting requests and to active actors, unless its configuration says. */
import { getHeapStatistics } from 'node:v8';
import { hardMemoryLimit } from '../../real/memory-limit.js';

/** The gateway and the runtime each hold a copy of an argument, and so does each depth of calls that passes it on. */
export const defaultWaitingBytes = (): number => Math.floor(heapBytes() / 8);
export const defaultActorBytes = (): number => Math.floor(heapBytes() / 2);

/** V8 reports the limit together with the young generation, where nothing stays, and which may exceed a small `--max-old-space-size`. */
function heapBytes(): number {
  const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  const oldMegabytes = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]);
  const limits = [getHeapStatistics().heap_size_limit, oldMegabytes * 2 ** 20, hardMemoryLimit() / 2];
  return Math.min(...limits.filter((bytes) => bytes > 0));
}
