/** How a node that is no member finds one that admits it. */
import type { NodeId } from '../../core/ports.js';
import type { Rpc } from '../calls/rpc.js';
import type { Runtime } from '../runtime.js';
import { JOIN, wasAccepted } from './messages.js';

/**
 * Asks seed nodes for admission, in this order. Returns the one that admitted this node.
 *
 * A seed that does not answer within the time of a heartbeat holds up nobody: the next one is asked too.
 */
export async function askSeeds(
  { config, emitter, node, incarnation, platform }: Runtime,
  rpc: Rpc,
  seeds: readonly NodeId[],
  stopped: () => boolean,
): Promise<NodeId | undefined> {
  emitter.assert(!seeds.includes(node) && new Set(seeds).size === seeds.length, 'a node asks each other seed once');
  let admittedBy: NodeId | undefined;
  let admit = (): void => {};
  const admitted = new Promise<void>((resolve) => {
    admit = resolve;
  });
  const ask = async (seed: NodeId): Promise<void> => {
    emitter.assert(admittedBy === undefined && !stopped(), 'a node that is admitted or stopping asks no further seed');
    const reply = await rpc.request(seed, JOIN, { life: incarnation }, config.forwardMicros);
    if (reply.kind !== 'reply' || !wasAccepted(reply.body)) return;
    admittedBy ??= seed;
    emitter.assert(seeds.includes(admittedBy), 'a seed has admitted the node');
    admit();
  };
  const asked: Promise<void>[] = [];
  for (const seed of seeds) {
    if (stopped() || admittedBy !== undefined) return admittedBy;
    const answered = ask(seed);
    asked.push(answered);
    await Promise.race([answered, admitted, platform.clock.sleep(config.heartbeatMicros)]);
  }
  await Promise.race([admitted, Promise.all(asked)]);
  return admittedBy;
}
