/** Nodes die as soon as the cluster has stored that they leave or join, so that others must finish each change, or nobody is left to. */
import type { Micros, NodeId } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { KelpieEvent } from '../../../src/kelpie/events/kelpie-events.js';
import type { Operator, TroublePart } from '../parts.js';
import { DOWN_MICROS, type Some, someOf } from './operators.js';

/** Faults may keep a node from getting that far. */
const CHANGE_MICROS_MAX: Micros = 3 * SECOND;

async function killAt({ cluster, clock }: Operator, node: NodeId, state: 'leaving' | 'joining'): Promise<void> {
  const { promise: reached, resolve: reach } = Promise.withResolvers<void>();
  const watch = (event: KelpieEvent): void => {
    // The timer moves from the process of the node to that of the operator.
    if (event.type === 'member.state' && event.member === node && event.to === state) clock.after(0, reach);
  };
  cluster.eventWatchers.add(watch);
  const limit = clock.after(CHANGE_MICROS_MAX, reach);
  await reached;
  limit.cancel();
  cluster.eventWatchers.delete(watch);
  await cluster.end(node, 'crash');
}

/** The nodes are down for `downMicros` before the start that is interrupted, and for `laterMicros` after it. */
type Interruption = Some & { readonly how: 'stop' | 'crash'; readonly downMicros: Micros; readonly laterMicros: Micros };

export const interruptedChanges: TroublePart<Interruption> = {
  name: 'interrupted changes',
  share: 0,
  draw: (random, nodes) => ({
    place: random.int(nodes),
    count: random.pick([1, nodes]),
    how: random.pick(['stop', 'crash'] as const),
    downMicros: random.pick(DOWN_MICROS),
    laterMicros: random.pick(DOWN_MICROS),
  }),
  async perform(operator, act) {
    const { cluster, clock, nodes, begin } = operator;
    const some = someOf(nodes, act);
    const isStop = act.how === 'stop';
    begin(`${isStop ? 'stops' : 'kills'} ${some.join(', ')}, and interrupts each ${isStop ? 'departure and ' : ''}return with a kill`);
    await Promise.all(some.flatMap((node) => [...(isStop ? [killAt(operator, node, 'leaving')] : []), cluster.end(node, act.how)]));
    await clock.sleep(act.downMicros);
    await Promise.all([...some.map((node) => killAt(operator, node, 'joining')), cluster.bringUp(clock, some, 0)]);
    await clock.sleep(act.laterMicros);
    await cluster.bringUp(clock, some, 0);
  },
};
