/** What the settings of agents promise. */
import type { TraceEvent } from '../../../src/core/trace.js';
import { STORE_DELAYS } from '../alarms/alarm.js';
import { localKey } from '../../shared/event-keys.js';
import { count, deadline, type Rule, span } from '../../shared/tables/bounds.js';
import { COUNTS, type Promises, WAITS, RETIRED } from './promises.js';

const idOf = (actor: string): string => actor.slice(actor.indexOf(':') + 1);

type Step = { readonly actor: string; readonly incarnation: string; readonly message: number; readonly step: number };

/** As the journal names it. */
export const stepKeyOf = ({ actor, incarnation, message, step }: Step): string => `${idOf(actor)}/${incarnation}/${message}/${step}`;

/** A request to the model may be repeated, and is after these. */
const WORTH_REPEATING = /^(?:refused|reset|timeout|truncated|status-(?:40[89]|429|5\d\d))$/;

const modelCallsAreRepeated: Rule = {
  what: 'attempts for a call of the model that keeps failing',
  unit: 'count',
  start(facts, setting, direction) {
    /** By message. Two nodes may work on one step, and either may end it. */
    const highest = new Map<string, number>();
    const attempts = count(undefined, this.what, () => ({
      'peer.answer'({ service, key, attempt }) {
        const message = key.slice(0, key.lastIndexOf('/'));
        if (service === 'model') highest.set(message, Math.max(attempt, highest.get(message) ?? 0));
        return undefined;
      },
      // No attempt may follow before the time that the model has named.
      'peer.wait': ({ key, isTooLong }) => void (isTooLong && highest.set(key.slice(0, key.lastIndexOf('/')), Number.POSITIVE_INFINITY)),
      'message.end': ({ actor, incarnation, message, code }) =>
        WORTH_REPEATING.test(code?.replace(/^model-/, '') ?? '') ? highest.get(`${idOf(actor)}/${incarnation}/${message}`) : undefined,
    }));
    return attempts.start(facts, setting, direction);
  },
};

/** Those of a sweep of the agents, and of the clean-up after it. */
export const SWEEP_MESSAGES = 100;

const sweepsGoOn = deadline({
  what: 'pauses between two sweeps',
  from: { 'sweep.page': (_, { node }) => node },
  unless: [...STORE_DELAYS, 'disk'],
  messages: SWEEP_MESSAGES,
  micros: (setting) => setting('agents.sweepMicros'),
});

const openStepsFinish: Rule = {
  what: 'waits for a service after a request to stop',
  unit: 'time',
  start({ settings, truth }, setting) {
    const open = new Set<string>();
    const stops = new Map<string, TraceEvent>();
    return {
      on: {
        'peer.call': ({ key }, event) => void open.add(localKey(event, key)),
        'peer.answer': ({ key }, event) => void open.delete(localKey(event, key)),
        stop: (_, event) => void (stops.has(localKey(event)) || stops.set(localKey(event), event)),
        'node.stop'(_, event) {
          const isWaiting = truth.isStopping(event.node) && [...open].some((key) => key.startsWith(localKey(event)));
          return isWaiting ? settings.atLeast(stops.get(localKey(event)), event, openStepsFinish.what, { setting }) : undefined;
        },
      },
    };
  },
};

export const AGENT_PROMISES = {
  'agents.keptMicros': {
    atMost: RETIRED,
    atLeast: [
      span({
        id: WAITS,
        what: 'keeps the keys of a deleted agent',
        across: 'cluster',
        from: { 'agent.delete': ({ actor, incarnation }) => `${actor} ${incarnation}` },
        to: { 'agent.forget': ({ actor, incarnation }) => `${actor} ${incarnation}` },
      }),
    ],
  },
  'agents.sweepMicros': {
    atMost: [sweepsGoOn],
    atLeast: [
      span({
        what: 'pauses between two sweeps',
        from: { 'sweep.page': () => 'sweep' },
        to: { 'sweep.page': () => 'sweep' },
        bound: () => ({ times: 1 / 2 }),
      }),
    ],
  },
  'agents.sweepPage': {
    atMost: [count(undefined, 'agents in a sweep', () => ({ 'sweep.page': ({ agents }) => agents }))],
    atLeast: RETIRED,
  },
  'agents.takeOverMicros': {
    atMost: { checkedBy: 'work-succeeds' },
    atLeast: [
      span({
        id: WAITS,
        what: 'leaves a step to its driver',
        across: 'cluster',
        from: { 'message.step': stepKeyOf },
        to: {
          'drive.takeover': ({ actor, mark }) => `${idOf(actor)}/${mark.split('/', 3).join('/')}`,
          'message.step': (step) => step.takenFrom && stepKeyOf(step),
        },
      }),
    ],
  },
  'agents.modelMicros': {
    atMost: { checkedBy: 'waits-end-under-faults' },
    atLeast: [
      span({
        what: 'waits for the model',
        from: { 'peer.call': ({ key, service }) => (service === 'model' ? key : undefined) },
        to: { 'peer.answer': ({ key, outcome }) => (outcome === 'timeout' ? key : undefined) },
      }),
    ],
  },
  'agents.peerMicros': {
    atMost: { checkedBy: 'waits-end-under-faults' },
    atLeast: [
      span({
        what: 'waits for a service',
        from: { 'peer.call': ({ key, service }) => (service === 'model' ? undefined : key) },
        to: { 'peer.answer': ({ key, outcome }) => (outcome === 'timeout' ? key : undefined) },
      }),
    ],
  },
  'agents.peerTries': {
    atMost: [count(COUNTS, 'attempts for one step', () => ({ 'peer.call': ({ attempt }) => attempt }))],
    atLeast: [modelCallsAreRepeated],
  },
  'agents.conversationBytesMax': {
    atMost: { unchecked: 'No event has the size of a request. A drill checks it.' },
    atLeast: { checkedBy: 'requests-follow-the-model' },
  },
  'agents.askMicros': {
    atMost: { checkedBy: 'work-succeeds' },
    atLeast: [
      span({
        what: 'waits for another agent',
        across: 'cluster',
        from: { 'message.step': stepKeyOf },
        to: { 'ask.timeout': ({ key }) => key },
      }),
    ],
  },
  'agents.drainMicros': {
    atMost: RETIRED,
    atLeast: [openStepsFinish],
  },
} satisfies Promises;
