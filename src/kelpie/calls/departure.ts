/**
 * A node that stops gracefully says so, when it begins and when it ends. Otherwise its peers would go on sending calls to it by their cached
 * routes and lists, and each such call would wait for a timeout. A lost notice only costs that time.
 */
import type { NodeId } from '../../core/ports.js';
import { CLOSED, type Rpc } from './rpc.js';

export const STOPPING = 'stopping';

/** Call it before `rpc.listen`. The listener gets both notices, with the node's incarnation in the registry. */
export function onDeparture(rpc: Rpc, listener: (node: NodeId, incarnation: number) => void): void {
  for (const kind of [STOPPING, CLOSED]) {
    rpc.handle(kind, (incarnation, { from }) => {
      if (typeof incarnation === 'number') listener(from, incarnation);
      return undefined;
    });
  }
}
