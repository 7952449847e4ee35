/**
 * Stack traces of a program, without the simulator's frames. Those depend on how the run was started, and programs send stacks to other hosts,
 * as job queues do for a failed job.
 */
import { withSeenPaths } from '../../sim/hosts/stack-paths.js';
import { authorOf, PLATFORM, SINGLE_MODULE } from '../call-sites.js';
import type { Places } from '../loader/places.js';
import type { Patches } from './patches.js';

const FRAMES_SHOWN = 10;
/** Enough that the frames left out never push out one that is shown. */
const FRAMES_CAPTURED = 30;

const isOfNode = (site: NodeJS.CallSite): boolean => !/^(?:file:|\/|[a-z]:\\)/i.test(site.getFileName() ?? '');

function shown(sites: readonly NodeJS.CallSite[]): NodeJS.CallSite[] {
  const isPlatform = sites.map((site) => authorOf(site) === PLATFORM && !SINGLE_MODULE.test(site.getFileName() ?? ''));
  // Below the outermost call of the program lies what has called it.
  const outermost = sites.findLastIndex((site, at) => isPlatform[at] === false && !site.isAsync());
  const kept = sites.filter((site, at) => isPlatform[at] === false || (isOfNode(site) && at < outermost));
  return Error.stackTraceLimit === FRAMES_CAPTURED ? kept.slice(0, FRAMES_SHOWN) : kept;
}

export function hideSimulatorFrames(patches: Patches, places: Places): void {
  const format = Reflect.get(Error, 'prepareStackTrace') as ((error: Error, sites: NodeJS.CallSite[]) => unknown) | undefined;
  if (format === undefined) return;
  const prepare = (error: Error, sites: readonly NodeJS.CallSite[]): unknown => {
    const stack = format(error, shown(sites));
    return typeof stack === 'string' ? withSeenPaths(stack, (real) => (places.isNear(real) ? places.seen(real) : undefined)) : stack;
  };
  patches.set(Error, 'prepareStackTrace', { value: prepare, writable: true, configurable: true });
  patches.set(Error, 'stackTraceLimit', { value: FRAMES_CAPTURED, writable: true, enumerable: true, configurable: true });
}
