/** Looks at nodes as their operator would: through their logs, their health and their view of the cluster. */
import type { HostHandle } from '../../src/core/hosts.js';
import type { Clock, Micros } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import type { ClusterView } from '../../src/kelpie/hosting/http-front/cluster-view.js';
import type { HttpFronts } from './http-attempt.js';

const LOOK_MICROS: Micros = SECOND / 2;
const REQUEST_MS = 10_000;
/** Less than a scenario's time to converge, so that the violation can say what is missing. */
const WHOLE_WITHIN_MICROS: Micros = 90 * SECOND;
/** What `kelpie-node` logs before it exits because of a bug. Its supervisor would hide that. */
const BUG_IN_LOG = /"msg":"(?:uncaught error|unhandled rejection)"/;

/**
 * Undefined if the cluster becomes whole, and no node has ever died of an uncaught error. Call it when no fault is active.
 * @param withinBudget if false, the cluster need not become whole.
 */
export async function operatorComplaint(
  clock: Clock,
  fronts: HttpFronts,
  nodes: readonly Pick<HostHandle<unknown>, 'name' | 'logs'>[],
  withinBudget = true,
): Promise<string | undefined> {
  const untilMicros = clock.monotonicMicros() + WHOLE_WITHIN_MICROS;
  let missing = await missingInCluster(fronts);
  while (missing !== undefined && clock.monotonicMicros() < untilMicros) {
    await clock.sleep(LOOK_MICROS);
    missing = await missingInCluster(fronts);
  }
  for (const { name, logs } of nodes) {
    const line = logs.find((one) => BUG_IN_LOG.test(one));
    if (line !== undefined) return `${name} has died of an error: ${line}`;
  }
  if (!withinBudget) return undefined;
  return missing && `the cluster is not whole after ${WHOLE_WITHIN_MICROS / SECOND} s without faults: ${missing}`;
}

/** Undefined if each node is ready, and sees all nodes as active members and a primary. */
async function missingInCluster({ origins, token }: HttpFronts): Promise<string | undefined> {
  for (const origin of origins) {
    const get = (path: string): Promise<Response> =>
      fetch(`${origin}${path}`, { headers: { authorization: `Bearer ${token}` }, signal: AbortSignal.timeout(REQUEST_MS) });
    try {
      const health = await get('/health/ready');
      const status = await health.text();
      if (!health.ok) return `${origin} is not ready: ${status}`;
      const view = await (await get('/v1/cluster')).text();
      const { primary, nodes = [] } = JSON.parse(view) as Partial<ClusterView>;
      const active = nodes.filter(({ member }) => member === 'active');
      if (typeof primary !== 'string' || active.length !== origins.length) return `${origin} sees ${view}`;
    } catch (error) {
      return `${origin} does not respond: ${String(error)}`;
    }
  }
  return undefined;
}
