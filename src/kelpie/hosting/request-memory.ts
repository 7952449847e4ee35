/** How much memory a node gives to waiting requests, unless its configuration says, and to active actors. */
import { getHeapStatistics } from 'node:v8';

/** V8 counts its young generation into the limit of the heap, although nothing stays there. */
const YOUNG_BYTES_MAX = 192 * 2 ** 20;
/** The gateway and the runtime each hold a copy of an argument, and so does each depth of calls that passes it on. */
const SHARE_OF_REQUESTS = 1 / 8;
const SHARE_OF_ACTORS = 1 / 2;

export const defaultWaitingBytes = (): number => bytesOf(SHARE_OF_REQUESTS);
export const bytesForActors = (): number => bytesOf(SHARE_OF_ACTORS);

function bytesOf(share: number): number {
  const heapBytes = getHeapStatistics().heap_size_limit;
  const oldBytes = Math.max(heapBytes - YOUNG_BYTES_MAX, heapBytes / 4);
  // The limit of a container. Without one, Node returns 0 or undefined.
  const containerBytes = process.constrainedMemory() || Number.POSITIVE_INFINITY;
  return Math.floor(share * Math.min(oldBytes, containerBytes / 2));
}
