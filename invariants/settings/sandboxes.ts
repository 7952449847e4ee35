/** What the settings of the pool of sandboxes promise. */
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { SandboxState } from '../../src/kelpie/events/kelpie-events.js';
import { getOrInsert, localKey } from '../bookkeeping/event-keys.js';
import { count, deadline, overdue, type Rule } from '../tables/bounds.js';
import type { On } from '../tables/row.js';
import type { Promises } from './promises.js';

interface Slot {
  readonly state: SandboxState;
  readonly actor: string | null;
}

type Pools = Map<NodeId, Map<number, Slot>>;

/** Follows the slots of each process in `pools`. `changed` gets them after each change. */
function followingSlots<Result>(pools: Pools, changed: (slots: readonly Slot[], event: TraceEvent) => Result): On<Result | undefined> {
  const set = (event: TraceEvent, number: number, slot: Slot): Result =>
    changed(
      [
        ...getOrInsert(pools, event.node, () => new Map())
          .set(number, slot)
          .values(),
      ],
      event,
    );
  return {
    boot: (_, { node }) => void pools.delete(node),
    'sandbox.change': ({ slot, to, actor }, event) => set(event, slot, { state: to, actor }),
    'sandbox.assign': ({ slot, actor }, event) => set(event, slot, { state: 'running', actor }),
  };
}

const inUse = (slots: readonly Slot[]): number => slots.filter(({ state }) => state !== 'stopped').length;
const unassigned = (slots: readonly Slot[]): number => slots.filter(({ state, actor }) => actor === null && state === 'running').length;

const keepsSomeReady: Rule = {
  what: 'has fewer sandboxes ready although it has free slots',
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
        ...followingSlots(new Map(), note),
        'node.settings': (body, event) => (setting in body.settings ? note([], event) : undefined),
        kill: (_, { node }) => void lackingSince.delete(node),
        exit: (_, { node }) => void lackingSince.delete(node),
      },
      tick: (now) =>
        [...lackingSince.values()]
          .map((begin) => {
            const micros = settings.of(begin, 'sandboxPool.sweepMicros') + 3 * settings.of(begin, 'sandboxPool.stepMicros');
            return overdue(facts, { begin, now, what: this.what, setting, unless: ['sandbox', 'timers'], messages: 0, micros });
          })
          .find((violation) => violation !== undefined),
    };
  },
};

const NO_EVENT_OF_WAITS = { unchecked: 'A wait for a sandbox has no event.' };
const NO_EVENT_OF_REMOVAL = { unchecked: 'Suspended files that make room for others have no event.' };

export const SANDBOX_PROMISES = {
  'sandboxPool.max': {
    atMost: [count(undefined, 'sandboxes', () => followingSlots(new Map(), inUse))],
    atLeast: { checkedBy: 'work-succeeds' },
  },
  'sandboxPool.ready': {
    atMost: [count(undefined, 'sandboxes that wait for a user', () => followingSlots(new Map(), unassigned))],
    atLeast: [keepsSomeReady],
  },
  'sandboxPool.acquireMicros': { atMost: NO_EVENT_OF_WAITS, atLeast: NO_EVENT_OF_WAITS },
  'sandboxPool.stepMicros': {
    atMost: [
      deadline({
        what: 'waits for a sandbox to start or end',
        from: { 'sandbox.change': ({ slot, to }, event) => (to === 'creating' || to === 'destroying' ? localKey(event, slot) : undefined) },
        until: { 'sandbox.change': ({ slot }, event) => localKey(event, slot) },
        unless: ['timers'],
        messages: 0,
        // A start has two steps: the host makes the sandbox, and unpacks its files.
        micros: (setting) => 2 * setting('sandboxPool.stepMicros'),
      }),
    ],
    atLeast: { unchecked: 'A step that is given up does not say why.' },
  },
  'sandboxPool.sweepMicros': {
    atMost: { checkedBy: 'no-sandbox-is-left' },
    atLeast: { unchecked: 'A sweep that finds nothing has no event.' },
  },
  'sandboxPool.suspendedBytesMax': {
    atMost: [count(undefined, 'bytes in the files of one suspended sandbox', () => ({ 'sandbox.suspend': ({ bytes }) => bytes }))],
    atLeast: NO_EVENT_OF_REMOVAL,
  },
} satisfies Promises;
