/**
 * Ends or pauses a node right after an event, and may leave it dead. The seed picks types of events, and each has the same chance however rare it is. So the moments
 * of a migration, a failover or a start are hit as often as those of a call, which faults at random times never manage.
 */
import type { Micros, NodeId, Random } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { KelpieEvent } from '../../../src/kelpie/events/kelpie-events.js';
import type { Operator, TroublePart } from '../parts.js';
import { DOWN_MICROS, NODES_MIN } from './operators.js';

/** A round has about fifty types of events. */
const TYPES_ONE_IN = 16;
const STRIKES_MAX = 3;
const VERBS = { crash: 'kills', stop: 'stops', pause: 'pauses', lose: 'loses' } as const;

/** Shorter than a message on a steady network, so that the node ends before the next step of the work. */
const AIMED_MICROS_MAX: Micros = 3_000;

/** Returns the nodes to strike after the event. */
type Aim = (event: KelpieEvent, emitter: NodeId, nodes: readonly NodeId[]) => readonly NodeId[];

const isResponseOf = (event: KelpieEvent, namespace: string): boolean =>
  event.type === 'request.answer' && event.actor.startsWith(`${namespace}:`);

const AIMS = {
  move: (event) => (event.type === 'migrate.move' ? [event.to] : []),
  step: (event, emitter) => (event.type === 'peer.call' ? [emitter] : []),
  key: (event, emitter) => (isResponseOf(event, 'agents') ? [emitter] : []),
  // No node is left that has seen the clock of reminders run.
  reminder: (event, _emitter, nodes) => (isResponseOf(event, 'alarm') ? nodes : []),
  sandbox: (event, emitter) => (isResponseOf(event, 'sandboxes') ? [emitter] : []),
} satisfies Readonly<Record<string, Aim>>;

export type Strikes = {
  readonly how: keyof typeof VERBS;
  readonly downMicros: Micros;
  readonly watchMicros: Micros;
  /** Strikes once, at this moment, instead of after types of events that the seed picks. */
  readonly aim?: keyof typeof AIMS;
};

function randomAim(random: Random): Aim {
  /** By type: how many more events pass before the strike. Negative for a type that is not picked. */
  const waits = new Map<string, number>();
  let strikes = 0;
  return (event, emitter, nodes) => {
    const wait = waits.get(event.type) ?? (random.chance(1, TYPES_ONE_IN) ? random.pick([0, 0, 1, 2]) : -1);
    waits.set(event.type, wait - 1);
    if (wait !== 0 || strikes++ >= STRIKES_MAX) return [];
    const named = Object.values(event).filter((value): value is NodeId => nodes.some((node) => node === value));
    return [random.pick([emitter, ...named])];
  };
}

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
    const aim: Aim = act.aim === undefined ? randomAim(random) : AIMS[act.aim];
    const delayMicros = act.aim === undefined ? 0 : random.int(AIMED_MICROS_MAX);
    const watch = (event: KelpieEvent, emitter: NodeId): void => {
      if (act.aim !== undefined && strikes.length > 0) return;
      for (const node of aim(event, emitter, cluster.roster.nodes)) {
        const { promise, resolve } = Promise.withResolvers<void>();
        strikes.push(promise);
        // The timer moves from the process of the node to that of the operator.
        clock.after(delayMicros, () => {
          if (!cluster.roster.nodes.includes(node)) return resolve();
          begin(`${VERBS[act.how]} ${node} after the event ${event.type} of ${emitter}`);
          resolve(strike(operator, node, act));
        });
      }
    };
    cluster.eventWatchers.add(watch);
    await clock.sleep(act.watchMicros);
    cluster.eventWatchers.delete(watch);
    await Promise.all(strikes);
  },
};
