/** What the settings of calls and activations promise. */
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { AcceptedCalls, ByTicket } from '../../shared/tickets.js';
import { localKey } from '../../shared/event-keys.js';
import { count, type Rule, span } from '../../shared/tables/bounds.js';
import type { Facts, On } from '../../shared/tables/row.js';
import { COUNTS, QUEUES, type Promises, TIMEOUTS, WAITS, RETIRED } from './promises.js';

interface Call {
  readonly actor: string;
  readonly depth?: number | undefined;
}

/** Follows the open calls of each process. `counted` gets them when one is accepted, or refused as overloaded. */
function ofOpenCalls(
  at: 'request.accept' | 'request.refuse',
  counted: (open: readonly Call[], call: Call, event: TraceEvent) => number | undefined,
): On<number | undefined> {
  const calls = new AcceptedCalls();
  return {
    'request.accept': (call, event) => (calls.observe(event) && at === call.type ? counted(calls.openAt(event), call, event) : undefined),
    'request.refuse': (call, event) =>
      at === call.type && call.code === 'overloaded' ? counted(calls.openAt(event), call, event) : undefined,
    'request.answer': (_, event) => void calls.observe(event),
  };
}

const ofActor = (open: readonly Call[], { actor }: Call): number => open.filter((other) => other.actor === actor).length;
const ofDepth = (open: readonly Call[], { depth }: Call): number => open.filter((other) => other.depth === depth).length;

/** A node that refuses calls below its limits has lost places, and will lose all. Either limit is a reason, so this serves both settings. */
const refusesOnlyWhenFull = count(COUNTS, 'open calls when it refuses one', ({ settings }) => {
  const lackingMemory = new Set<string>();
  return {
    'node.memory-full': (_, { node }) => void lackingMemory.add(node),
    ...ofOpenCalls('request.refuse', (open, call, event) => {
      // Only other calls can have taken the memory.
      if (lackingMemory.delete(event.node) && ofActor(open, call) + ofDepth(open, call) > 0) return undefined;
      return ofActor(open, call) >= settings.of(event, 'pendingPerActor') ? undefined : ofDepth(open, call);
    }),
  };
});

function callsOfOneActor(): On<number | undefined> {
  const calling = new Map<string, number>();
  const add = (event: TraceEvent, actor: string, change: number): number => {
    const calls = Math.max(0, (calling.get(localKey(event, actor)) ?? 0) + change);
    calling.set(localKey(event, actor), calls);
    return calls;
  };
  return {
    'activate.load': ({ actor }, event) => void calling.delete(localKey(event, actor)),
    'call.start': ({ actor, inFlight }, event) => Math.max(add(event, actor, 1), inFlight),
    'call.end': ({ actor }, event) => void add(event, actor, -1),
  };
}

/** `idle-timeout-respected` takes the time from the runtime's word. This takes it from the settings. */
const idleActorsStay: Rule = {
  id: WAITS,
  what: 'keeps an actor without calls',
  unit: 'time',
  start({ settings, truth }, setting) {
    const uses = new Map<string, { last: TraceEvent; readonly idleMicros?: Micros | undefined }>();
    return {
      on: {
        'activate.done': ({ actor, idleMicros }, last) => void uses.set(localKey(last, actor), { last, idleMicros }),
        'invoke.start': ({ actor }, last) => void Object.assign(uses.get(localKey(last, actor)) ?? {}, { last }),
        'deactivate.start': ({ actor, reason }, event) => {
          const used = uses.get(localKey(event, actor));
          if (used === undefined || reason !== 'idle' || truth.untilMicros(['actor/idle-now']) >= used.last.at) return undefined;
          return settings.atLeast(used.last, event, this.what, {
            setting,
            ...(used.idleMicros !== undefined && { value: used.idleMicros }),
          });
        },
      },
    };
  },
};

const silentForwards: Rule = {
  id: TIMEOUTS,
  what: 'waits for a silent node',
  unit: 'time',
  start(facts: Facts, setting, direction) {
    /** A node that has accepted a call says that it works on it, which extends the wait. */
    const accepted = new Set<string>();
    const { on } = span({
      what: this.what,
      from: { forward: ({ request }) => request },
      to: { 'forward.fail': ({ request, to }) => (accepted.has(`${to} ${request}`) ? undefined : request) },
      // A sender that learns the incarnation of the receiver sends again and waits once more.
      bound: () => ({ times: 2 }),
    }).start(facts, setting, direction);
    return { on: { ...on, 'request.accept': ({ request }, { node }) => void accepted.add(`${node} ${request}`) } };
  },
};

const forwardsWait: Rule = {
  what: 'waits for a silent node',
  unit: 'time',
  start({ settings, truth }, setting) {
    const forwards = new ByTicket<{ readonly event: TraceEvent; readonly value: Micros }>();
    /** A node that says that it has ended is not silent. */
    const departures = new Map<string, Micros>();
    /** Nor is one whose replacement responds in its name, which it does even before it registers. */
    const replaced = new Set<string>();
    return {
      on: {
        forward: ({ leftMicros = Number.POSITIVE_INFINITY }, event) =>
          void forwards.set(event, { event, value: Math.min(leftMicros, settings.of(event, setting)) }),
        'node.hear-stop': ({ member }, event) => void departures.set(localKey(event, member), event.at),
        'probe.replaces': ({ name }) => void replaced.add(name),
        'forward.fail'({ to, why }, event) {
          if (replaced.has(to) || departures.get(localKey(event, to)) === event.at) return undefined;
          const first = forwards.get(event);
          // A node that has restarted says so at once, and the sender reports that as a timeout. So does a sender that stops.
          if (first === undefined || why !== 'timeout' || truth.lastChangeOf(to)?.incarnation !== 1 || truth.isStopping(event.node))
            return undefined;
          return settings.atLeast(first.event, event, forwardsWait.what, { setting, value: first.value });
        },
      },
    };
  },
};

/** A stopping node waits until it has no open call. It may give up sooner on those that it accepts afterwards, such as the calls of hooks. */
const acceptedCallsMayFinish: Rule = {
  id: WAITS,
  what: 'lets accepted calls run',
  unit: 'time',
  start({ settings }, setting) {
    const stops = new Map<string, { readonly begin: TraceEvent; open: number; acceptedLater: number }>();
    const stopOf = (event: TraceEvent) => stops.get(localKey(event));
    return {
      on: {
        'node.stop': ({ pending }, begin) => void stops.set(localKey(begin), { begin, open: pending, acceptedLater: 0 }),
        'request.accept'(_, event) {
          const stop = stopOf(event);
          if (stop !== undefined) stop[stop.open > 0 ? 'open' : 'acceptedLater']++;
          return undefined;
        },
        'request.answer'(_, event) {
          const stop = stopOf(event);
          if (stop !== undefined && stop.open > 0) stop.open--;
          return undefined;
        },
        'node.leave'({ abandoned }, event) {
          const stop = stopOf(event);
          if (stop === undefined || abandoned <= stop.acceptedLater) return undefined;
          return settings.atLeast(stop.begin, event, acceptedCallsMayFinish.what, { setting });
        },
      },
    };
  },
};

export const CALL_PROMISES = {
  invocationMicros: {
    atMost: [
      span({
        id: TIMEOUTS,
        what: 'works on a call',
        from: { 'request.accept': ({ request }) => request },
        to: {
          'invoke.start': ({ request }) => request,
          'commit.start': ({ request }) => request ?? undefined,
          forward: ({ request }) => request,
        },
        cancel: { 'operation.resume': ({ request }) => request },
      }),
    ],
    atLeast: { checkedBy: 'calls-take-their-time' },
  },
  finishMicros: { atMost: { checkedBy: 'work-succeeds' }, atLeast: { checkedBy: 'answers-fit-requests' } },
  idleMicros: { atMost: { checkedBy: 'idle-timeout-respected' }, atLeast: [idleActorsStay] },
  pendingPerActor: {
    atMost: [count(QUEUES, 'open calls of one actor', () => ofOpenCalls('request.accept', ofActor))],
    atLeast: { checkedBy: COUNTS },
  },
  mailbox: {
    atMost: [count(COUNTS, 'open calls of one depth', () => ofOpenCalls('request.accept', ofDepth))],
    atLeast: [refusesOnlyWhenFull],
  },
  forwardMicros: { atMost: [silentForwards], atLeast: [forwardsWait] },
  hops: {
    atMost: [count(QUEUES, 'hops in a call', () => ({ forward: ({ hops }) => hops }))],
    atLeast: { checkedBy: 'errors-tell-the-truth' },
  },
  callDepth: {
    atMost: [count(QUEUES, 'calls in a chain', () => ({ 'call.start': ({ depth }) => depth }))],
    atLeast: { checkedBy: 'actors-follow-the-model' },
  },
  callsInFlight: {
    atMost: [count(QUEUES, 'open calls from one actor', callsOfOneActor)],
    atLeast: { checkedBy: 'calls-take-their-time' },
  },
  drainMicros: { atMost: RETIRED, atLeast: [acceptedCallsMayFinish] },
  storeMicros: {
    atMost: { checkedBy: 'waits-end-under-faults' },
    atLeast: [
      span({
        id: WAITS,
        what: 'keeps the transaction in which a call reads',
        from: { 'invoke.start': ({ actor, token }) => `${actor} ${token}` },
        to: {
          'commit.start': ({ actor, token, renewed, request }) => (renewed === true && request !== null ? `${actor} ${token}` : undefined),
        },
        bound: () => ({ times: 1 / 2 }),
      }),
    ],
  },
  outcomeKeptMicros: {
    atMost: { checkedBy: 'store-holds-commits' },
    atLeast: { checkedBy: 'exactly-once' },
  },
} satisfies Promises;
