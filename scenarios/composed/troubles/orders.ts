/**
 * An operator retries and drops unfinished operations while their clients go on. An order goes through any node, and may be so late that the
 * operation has ended or moved. Only generated actors lose operations, since the owners of the others expect each to finish.
 */
import { ACTOR_TYPES, typeOf } from '../../../invariants/clients/programs/program.js';
import type { Micros } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { KelpieEvent } from '../../../src/kelpie/events/kelpie-events.js';
import { type StalledName, type StalledOperations, stalledOperations } from '../../../src/kelpie/repeats/stalled-operations.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import type { Operator, TroublePart } from '../parts.js';

const DELAYS_MICROS: readonly Micros[] = [0, 0, 20_000, 200_000, SECOND];
/** A retry may fail at once, and so cause the next order. */
const ORDERS_MAX = 20;

type Orders = { readonly dropPercent: number; readonly watchMicros: Micros };

/** Nobody waits for the result, since the node may die. The timer of a dead process never fires. */
function throughAnyNode({ cluster, random }: Operator, use: (stalled: StalledOperations) => Promise<unknown>): void {
  const access = cluster.accesses.get(random.pick(cluster.entries));
  access?.runtime.platform.clock.after(0, () => {
    use(stalledOperations(access)).catch((error: unknown) => {
      if (!(error instanceof KelpieError)) throw error;
    });
  });
}

/** Each page begins after the first item of the one before, so that a short list has several. */
async function retryListed(stalled: StalledOperations): Promise<void> {
  for (let [next] = await stalled.list(); next !== undefined; [next] = await stalled.list(next)) await stalled.retry(next);
}

export const orders: TroublePart<Orders> = {
  name: 'orders',
  share: 4,
  draw: (random, _, chaosMicros) => ({ dropPercent: random.pick([0, 30, 70]), watchMicros: chaosMicros }),
  async perform(operator, { dropPercent, watchMicros }) {
    const { cluster, clock, random, begin } = operator;
    const given: Promise<void>[] = [];
    const give = async (operation: StalledName): Promise<void> => {
      await clock.sleep(random.pick(DELAYS_MICROS));
      const order = ACTOR_TYPES.includes(typeOf(operation.actor)) && random.chance(dropPercent, 100) ? 'drop' : 'retry';
      throughAnyNode(operator, (stalled) => stalled[order](operation));
    };
    const watch = (event: KelpieEvent): void => {
      const isFailing = event.type === 'operation.stall' || (event.type === 'operation.interrupt' && random.chance(1, 2));
      if (!isFailing || given.length >= ORDERS_MAX) return;
      // The timer moves from the process of the node to that of the operator.
      given.push(new Promise((resolve) => void clock.after(0, () => resolve(give({ actor: event.actor, request: event.request })))));
    };
    begin('begins to retry and drop unfinished operations');
    cluster.eventWatchers.add(watch);
    await clock.sleep(watchMicros);
    cluster.eventWatchers.delete(watch);
    throughAnyNode(operator, retryListed);
    await Promise.all(given);
  },
};
