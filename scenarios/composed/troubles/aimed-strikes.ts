/**
 * Ends or pauses a node right after an event, and may leave it dead. The seed picks types of events, and each has the same chance however rare it is. So the moments
 * of a migration, a failover or a start are hit as often as those of a call, which faults at random times never manage.
 */
import type { Micros, NodeId } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { KelpieEvent } from '../../../src/kelpie/events/kelpie-events.js';
import type { Operator, TroublePart } from '../parts.js';
import { DOWN_MICROS, NODES_MIN } from './operators.js';

/** A round has about fifty types of events. */
const TYPES_ONE_IN = 16;
const STRIKES_MAX = 3;
const VERBS = { crash: 'kills', stop: 'stops', pause: 'pauses', lose: 'loses' } as const;

type Strikes = { readonly how: keyof typeof VERBS; readonly downMicros: Micros; readonly watchMicros: Micros };

async function strike(operator: Operator, node: NodeId, act: Strikes): Promise<void> {
  const { cluster, clock } = operator;
  const { how, downMicros } = act;
  if (how === 'lose') {
    const others = cluster.roster.nodes.filter((other) => other !== node);
    if (others.length < NODES_MIN) return strike(operator, node, { ...act, how: 'crash' });
    cluster.roster = { ...cluster.roster, nodes: others };
    return cluster.retire(node);
  }
  if (how === 'pause') cluster.host(node).pause();
  else await cluster.end(node, how);
  await clock.sleep(downMicros);
  if (how === 'pause') cluster.host(node).resume();
  else await cluster.bringUp(clock, [node], 0);
}

export const aimedStrikes: TroublePart<Strikes> = {
  name: 'aimed strikes',
  share: 4,
  draw: (random, _, chaosMicros) => ({
    how: random.pick(['crash', 'crash', 'stop', 'stop', 'pause', 'lose'] as const),
    downMicros: random.chance(2, 3) ? random.int(SECOND) : random.pick(DOWN_MICROS),
    watchMicros: chaosMicros,
  }),
  async perform(operator, act) {
    const { cluster, clock, random, begin } = operator;
    const strikes: Promise<void>[] = [];
    /** By type: how many more events pass before the strike. Negative for a type that is not picked. */
    const waits = new Map<string, number>();
    const watch = (event: KelpieEvent, emitter: NodeId): void => {
      const wait = waits.get(event.type) ?? (random.chance(1, TYPES_ONE_IN) ? random.pick([0, 0, 1, 2]) : -1);
      waits.set(event.type, wait - 1);
      if (wait !== 0 || strikes.length >= STRIKES_MAX) return;
      const named = Object.values(event).filter((value): value is NodeId => cluster.roster.nodes.some((node) => node === value));
      const node = random.pick([emitter, ...named]);
      strikes.push(
        new Promise((resolve) => {
          // The timer moves from the process of the node to that of the operator.
          clock.after(0, () => {
            if (!cluster.roster.nodes.includes(node)) return resolve();
            begin(`${VERBS[act.how]} ${node} after the event ${event.type} of ${emitter}`);
            resolve(strike(operator, node, act));
          });
        }),
      );
    };
    cluster.eventWatchers.add(watch);
    await clock.sleep(act.watchMicros);
    cluster.eventWatchers.delete(watch);
    await Promise.all(strikes);
  },
};
