/**
 * Libraries that mock HTTP extend `Request` when they are imported, and an object of one copy of `fetch` is nothing to another. So beside them, host
 * functions use the `fetch` of the thread. Its dispatcher still gives each process its own connections.
 */
import net from 'node:net';
import { DISPATCHER_KEYS } from '../../sim/guard/dispatchers.js';
import { isStandIn, unguarded } from '../../sim/guard/gate.js';

/** `MockAgent` of undici. */
export const isMockAgent = (dispatcher: unknown): boolean =>
  typeof dispatcher === 'object' && dispatcher !== null && 'isMockActive' in dispatcher;

/** Until its first use, the `fetch` of the thread has no dispatcher that the guard could have replaced. */
export function isHttpMocked(): boolean {
  const dispatchers = DISPATCHER_KEYS.map((key): unknown => Reflect.get(globalThis, key));
  const isPatched = !isStandIn(globalThis.fetch) || !isStandIn(Reflect.get(net.Socket.prototype, 'connect'));
  return dispatchers.some((one) => isMockAgent(one) || (isPatched && one !== undefined));
}

/** @param original the `fetch` of the thread */
export function fetchOfThread(original: unknown): { readonly fetch: typeof fetch } {
  // Node keeps the times of requests for the whole thread, and sets an immediate in whichever run fills that buffer.
  unguarded(() => performance.clearResourceTimings());
  return { fetch: original as typeof fetch };
}
