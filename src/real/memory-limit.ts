/** The memory at which Linux kills this process. `process.constrainedMemory()` also reports soft limits, such as Docker's `--memory-reservation`. */
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';

const ROOT = '/sys/fs/cgroup';

/** Empty if the file does not exist, as on other systems. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/** The lowest hard limit of its control group and of those above, in version 1 or 2. Infinity if there is none. */
export function hardMemoryLimit(read: (path: string) => string = textOf): number {
  const limits: number[] = [];
  for (const [, controller, own = '/'] of read('/proc/self/cgroup').matchAll(/^\d+:(memory)?:(\/.*)$/gm)) {
    // A container sees its own group as the root.
    for (let group = own, isLast = false; !isLast; group = posix.dirname(group)) {
      isLast = group === '/';
      const file = controller === undefined ? [group, 'memory.max'] : ['memory', group, 'memory.limit_in_bytes'];
      limits.push(Number(read(posix.join(ROOT, ...file))));
    }
  }
  return Math.min(...limits.filter((bytes) => bytes > 0));
}
