/** A new node dies at one of the steps of its start, and never returns. Nobody but the other nodes can finish or undo what it has begun. */
import type { Micros, NodeId } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { KelpieEvent } from '../../../src/kelpie/events/kelpie-events.js';
import type { TroublePart } from '../parts.js';

/** A start has about this many moments at which the node emits an event, or another one names it. */
const MOMENTS = 7;
/** Faults may keep the node from getting that far. */
const START_MICROS_MAX: Micros = 3 * SECOND;

export const failedStarts: TroublePart<{ readonly moment: number }> = {
  name: 'failed starts',
  share: 3,
  draw: (random) => ({ moment: random.between(1, MOMENTS) }),
  changeRoster: ({ nodes, named }) => ({ nodes, named: named + 1 }),
  async perform({ cluster, clock, begin }, { moment }) {
    const node = `n${cluster.roster.named}`;
    let reach = (): void => undefined;
    const reached = new Promise<void>((resolve) => void (reach = resolve));
    let moments = 0;
    let isCounting = false;
    const watch = (event: KelpieEvent, emitter: NodeId): void => {
      if (isCounting || (emitter !== node && !Object.values(event).includes(node))) return;
      isCounting = true;
      // The timer moves from the process of the node to that of the operator.
      clock.after(0, () => {
        isCounting = false;
        if (++moments === moment) reach();
      });
    };
    begin(`adds ${node}, which dies while it starts and never returns`);
    cluster.eventWatchers.add(watch);
    cluster.add(node);
    cluster.host(node).restart();
    const limit = clock.after(START_MICROS_MAX, reach);
    await reached;
    limit.cancel();
    cluster.eventWatchers.delete(watch);
    cluster.retire(node);
  },
};
