/** What the settings of the pool of sandboxes promise. */
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { SandboxState } from '../../../src/kelpie/events/kelpie-events.js';
import { PerProcess } from '../../shared/processes.js';
import { STORE_DELAYS } from '../alarms/alarm.js';
import { localKey } from '../../shared/event-keys.js';
import { count, deadline, overdue, type Rule, span } from '../../shared/tables/bounds.js';
import { ofFiles } from '../../shared/tables/file-sizes.js';
import type { On, Verdict } from '../../shared/tables/row.js';
import { type Promises, RETIRED } from './promises.js';

interface Slot {
  readonly state: SandboxState;
  readonly actor: string | null;
}

type Pools = PerProcess<Map<number, Slot>>;
const newPools = (): Pools => new PerProcess(() => new Map());

/** Follows the slots of each process in `pools`. `changed` gets them after each change. */
function followingSlots<Result>(pools: Pools, changed: (slots: readonly Slot[], event: TraceEvent) => Result): On<Result | undefined> {
  const set = (event: TraceEvent, number: number, slot: Slot): Result => changed([...pools.of(event).set(number, slot).values()], event);
  return {
    'sandbox.change': ({ slot, to, actor }, event) => set(event, slot, { state: to, actor }),
    'sandbox.assign': ({ slot, actor }, event) => set(event, slot, { state: 'running', actor }),
  };
}

const inUse = (slots: readonly Slot[]): number => slots.filter(({ state }) => state !== 'stopped').length;
const unassigned = (slots: readonly Slot[]): number => slots.filter(({ state, actor }) => actor === null && state === 'running').length;

const keepsSomeReady: Rule = {
  what: 'starts sandboxes in its free slots until enough are ready',
  unit: 'other',
  start(facts, setting) {
    const { settings } = facts;
    const lackingSince = new Map<NodeId, TraceEvent>();
    const note = (slots: readonly Slot[], event: TraceEvent): undefined => {
      const lacks = unassigned(slots) < settings.of(event, setting) && inUse(slots) < settings.of(event, 'sandboxPool.max');
      // Each change restarts the wait, since a busy pool hands its sandboxes out as soon as they are ready.
      if (lacks) lackingSince.set(event.node, event);
      else lackingSince.delete(event.node);
    };
    return {
      on: {
        ...followingSlots(newPools(), note),
        'node.settings': (body, event) => (setting in body.settings ? note([], event) : undefined),
        kill: (_, { node }) => void lackingSince.delete(node),
        exit: (_, { node }) => void lackingSince.delete(node),
      },
      tick: (now) =>
        [...lackingSince.values()]
          .map((begin) => {
            const micros = settings.of(begin, 'sandboxPool.sweepMicros') + 3 * settings.of(begin, 'sandboxPool.stepMicros');
            return overdue(facts, {
              begin,
              now,
              what: this.what,
              isAction: true,
              setting,
              unless: ['sandbox', 'timers'],
              messages: 0,
              micros,
            });
          })
          .find((violation) => violation !== undefined),
    };
  },
};

/** A slot is reserved without an event while its files are read, and it takes some steps to end the sandbox in it. */
const MESSAGES_TO_FILL = 20;
const HANDOVER_MICROS: Micros = 700_000;

const idleSlotsAreUsed: Rule = {
  what: 'gives a waiting actor a free slot or that of an idle sandbox',
  unit: 'other',
  start(facts, setting) {
    const pools = newPools();
    /** By node and actor: the later one of its wait's beginning and the last change of a slot. */
    const waits = new Map<NodeId, Map<string, TraceEvent>>();
    const of = ({ node }: TraceEvent): Map<string, TraceEvent> => waits.getOrInsertComputed(node, () => new Map());
    const restart = (_: readonly Slot[], event: TraceEvent): undefined => {
      for (const actor of of(event).keys()) of(event).set(actor, event);
    };
    const judge = (begin: TraceEvent | undefined, now: TraceEvent): Verdict => {
      const busy = [...pools.of(now).values()].filter(({ state }) => state !== 'stopped' && state !== 'paused');
      if (begin === undefined || !(busy.length < facts.settings.of(now, setting))) return undefined;
      const unless = [...STORE_DELAYS, 'sandbox'] as const;
      return overdue(facts, {
        begin,
        now,
        what: this.what,
        isAction: true,
        setting,
        unless,
        messages: MESSAGES_TO_FILL,
        micros: HANDOVER_MICROS,
      });
    };
    return {
      on: {
        ...followingSlots(pools, restart),
        'sandbox.wait': ({ actor }, event) => void of(event).set(actor, event),
        'sandbox.wait-end': ({ actor }, event) => judge(of(event).get(actor), event),
      },
    };
  },
};

const slotsAreReturned: Rule = {
  what: 'releases a sandbox when the call of its actor has ended',
  unit: 'other',
  start(facts, setting, direction) {
    const busy = new Set<string>();
    // The call of a dropped activation may end while that of the next one has the sandbox.
    const latestTokens = new Map<string, number>();
    return deadline({
      what: this.what,
      isAction: true,
      from: {
        'invoke.end'({ actor, token }, event) {
          const key = localKey(event, actor);
          return busy.has(key) && latestTokens.get(key) === token ? key : undefined;
        },
      },
      until: {
        'invoke.start': ({ actor, token }, event) => void latestTokens.set(localKey(event, actor), token),
        'sandbox.change'({ actor, to }, event) {
          const key = localKey(event, actor ?? '');
          if (to === 'running' || to === 'failed') busy.add(key);
          else busy.delete(key);
          return key;
        },
      },
      unless: ['timers'],
      messages: 0,
      micros: () => 0,
    }).start(facts, setting, direction);
  },
};

export const SANDBOX_PROMISES = {
  'sandboxPool.max': {
    atMost: [count(undefined, 'sandboxes', () => followingSlots(newPools(), inUse))],
    atLeast: [idleSlotsAreUsed, slotsAreReturned],
  },
  'sandboxPool.ready': {
    atMost: [count(undefined, 'sandboxes that wait for a user', () => followingSlots(newPools(), unassigned))],
    atLeast: [keepsSomeReady],
  },
  'sandboxPool.acquireMicros': {
    atMost: [
      deadline({
        what: 'lets an actor wait for a sandbox',
        from: { 'sandbox.wait': ({ actor }, event) => localKey(event, actor) },
        until: { 'sandbox.wait-end': ({ actor }, event) => localKey(event, actor) },
        unless: ['timers', 'sandbox'],
        messages: 0,
        // It may just have begun to end an idle one.
        micros: (setting) => setting('sandboxPool.acquireMicros') + HANDOVER_MICROS,
      }),
    ],
    atLeast: [
      span({
        what: 'lets an actor wait for a sandbox',
        from: { 'sandbox.wait': ({ actor }) => actor },
        to: { 'sandbox.wait-end': ({ actor, outcome }) => (outcome === 'overloaded' ? actor : undefined) },
      }),
    ],
  },
  'sandboxPool.stepMicros': {
    atMost: RETIRED,
    atLeast: [
      span({
        what: 'waits for the host of a sandbox',
        from: {
          'sandbox.change': ({ slot, from, to, sandbox }) =>
            to === 'creating' || from === 'creating' ? (sandbox ?? `${slot} ${to}`) : undefined,
        },
        to: { 'sandbox.timeout': ({ slot, sandbox }) => sandbox ?? `${slot} creating` },
      }),
    ],
  },
  'sandboxPool.sweepMicros': {
    atMost: RETIRED,
    atLeast: RETIRED,
  },
  'sandboxPool.suspendedBytesMax': {
    atMost: [
      count(undefined, 'bytes in the files of suspended sandboxes', (facts) =>
        ofFiles(facts, 'suspended', (files) => ({
          'sandbox.suspend': ({ bytes }, event) => Math.max(bytes, event.incarnation === 1 ? files.total(event) : 0),
        })),
      ),
    ],
    atLeast: RETIRED,
  },
} satisfies Promises;
