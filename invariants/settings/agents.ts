/** What the settings of agents and their journal promise. */
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { getOrInsert, localKey } from '../bookkeeping/event-keys.js';
import { count, deadline, overdue, type Rule, span } from '../tables/bounds.js';
import type { Facts, Verdict } from '../tables/row.js';
import { COUNTS, type Promises, TIMEOUTS, WAITS } from './promises.js';

const idOf = (actor: string): string => actor.slice(actor.indexOf(':') + 1);

type Step = { readonly actor: string; readonly incarnation: string; readonly message: number; readonly step: number };

/** As the journal names it. */
const keyOf = ({ actor, incarnation, message, step }: Step): string => `${idOf(actor)}/${incarnation}/${message}/${step}`;

/** The servers of the storage scenarios have a log with a setting of their own. */
const keptSettingOf = ({ settings }: Facts, event: TraceEvent): string =>
  Number.isNaN(settings.of(event, 'walKeptMicros')) ? 'agents.journalKeptMicros' : 'walKeptMicros';

const entriesStay: Rule = {
  id: WAITS,
  what: 'keeps an entry in its log',
  unit: 'time',
  start(facts) {
    /** By the key of an entry, which names a step of an agent or a put of a storage scenario. */
    const first = new Map<string, TraceEvent>();
    const note = (key: string, event: TraceEvent): undefined => void (first.has(key) || first.set(key, event));
    return {
      on: {
        'message.step': (step, event) => note(keyOf(step), event),
        'op.invoke': ({ kind, op }, event) => (kind === 'put' ? note(op, event) : undefined),
        'wal.cleanup': ({ keys }, event) =>
          keys
            .map((key) =>
              facts.settings.atLeast(first.get(key), event, `keeps ${key} in its log`, { setting: keptSettingOf(facts, event) }),
            )
            .find((violation) => violation !== undefined),
      },
    };
  },
};

const SEGMENT_FILE = /(\d+)\.wal$/;
/** Those of a sweep of the agents, and of the clean-up after it. */
const SWEEP_MESSAGES = 100;

/** The files of one process's log. */
interface Log {
  /** The one that was synced last. */
  newest: number;
  /** The append that was the first of a later file, for each file with entries that is still there. */
  readonly closedBy: Map<number, TraceEvent | undefined>;
}

/** Only whole files are removed, and never the newest. All entries of a file are older than the first one of the next. */
const filesGo: Rule = {
  what: 'keeps a file of its log after it has begun the next one',
  unit: 'time',
  start(facts) {
    const logs = new Map<NodeId, Log>();
    const logOf = ({ node }: TraceEvent): Log => getOrInsert(logs, node, () => ({ newest: 0, closedBy: new Map() }));
    const judge = (begin: TraceEvent, now: TraceEvent): Verdict => {
      const setting = keptSettingOf(facts, begin);
      const of = (name: string): number => facts.settings.of(begin, name);
      // A clean-up may meet an entry that is just ending, and leaves its file to the next one.
      const micros = of(setting) + 3 * of(setting === 'walKeptMicros' ? 'walCleanupMicros' : 'agents.sweepMicros');
      const unless = ['disk', 'timers', 'network', 'database'] as const;
      return overdue(facts, { begin, now, what: this.what, setting, unless, messages: SWEEP_MESSAGES, micros });
    };
    return {
      on: {
        boot: (_, { node }) => void logs.delete(node),
        'journal.unusable': (_, { node }) => void logs.delete(node),
        disk({ operation, path }, event) {
          const index = operation === 'sync' ? SEGMENT_FILE.exec(path)?.[1] : undefined;
          if (index !== undefined) logOf(event).newest = Number(index);
          return undefined;
        },
        'wal.append'(_, event) {
          const { newest, closedBy } = logOf(event);
          for (const [index, closing] of closedBy) if (index < newest) closedBy.set(index, closing ?? event);
          closedBy.set(newest, undefined);
          return undefined;
        },
        'wal.cleanup': ({ segment }, event) => void logOf(event).closedBy.delete(segment),
      },
      tick(now) {
        for (const { closedBy } of logs.values()) {
          const [oldest] = closedBy.values();
          const violation = oldest && judge(oldest, now);
          if (violation !== undefined) return violation;
        }
        return undefined;
      },
    };
  },
};

/** A request to the model may be repeated, and is after these. */
const WORTH_REPEATING = /^(?:refused|reset|timeout|status-(?:429|5\d\d))$/;

const modelCallsAreRepeated: Rule = {
  what: 'attempts for a call of the model that keeps failing',
  unit: 'count',
  start(facts, setting, direction) {
    /** The latest attempt of each process for each agent, if it is worth repeating. */
    const failed = new Map<string, { readonly key: string; readonly attempt: number }>();
    const attempts = count(undefined, this.what, () => ({
      'peer.answer'({ actor, service, key, attempt, outcome }) {
        if (service === 'model' && WORTH_REPEATING.test(outcome)) failed.set(actor, { key, attempt });
        else failed.delete(actor);
        return undefined;
      },
      'message.end'({ actor, incarnation, message, code }) {
        const last = failed.get(actor);
        const isOfThis = last?.key.startsWith(`${idOf(actor)}/${incarnation}/${message}/`) === true;
        return isOfThis && WORTH_REPEATING.test(code?.replace(/^model-/, '') ?? '') ? last.attempt : undefined;
      },
    }));
    return attempts.start(facts, setting, direction);
  },
};

const NO_EVENT_OF_SWEEPS = { unchecked: 'A sweep that finds nothing has no event.' };
const NO_SIZES = { unchecked: 'Events do not have the sizes of files.' };

export const AGENT_PROMISES = {
  'agents.keptMicros': {
    atMost: { unchecked: 'Keys are deleted by a sweep, which pages through all deleted agents.' },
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
  'agents.sweepMicros': { atMost: { checkedBy: 'settings-are-kept' }, atLeast: NO_EVENT_OF_SWEEPS },
  'agents.sweepPage': { atMost: NO_EVENT_OF_SWEEPS, atLeast: NO_EVENT_OF_SWEEPS },
  'agents.takeOverMicros': {
    atMost: { checkedBy: 'work-succeeds' },
    atLeast: [
      span({
        id: WAITS,
        what: 'leaves a step to its driver',
        across: 'cluster',
        from: { 'message.step': keyOf },
        to: { 'drive.takeover': ({ actor, mark }) => `${idOf(actor)}/${mark.split('/', 3).join('/')}` },
      }),
    ],
  },
  'agents.peerMicros': {
    atMost: [
      deadline({
        what: 'leaves a request to a service without a result',
        from: { 'peer.call': ({ key }, event) => localKey(event, key) },
        until: { 'peer.answer': ({ key }, event) => localKey(event, key) },
        unless: ['timers'],
        messages: 0,
        micros: (setting) => setting('agents.peerMicros'),
      }),
      span({ id: TIMEOUTS, what: 'waits for a service', from: { 'peer.call': ({ key }) => key }, to: { 'peer.answer': ({ key }) => key } }),
    ],
    atLeast: [
      span({
        what: 'waits for a service',
        from: { 'peer.call': ({ key }) => key },
        to: { 'peer.answer': ({ key, outcome }) => (outcome === 'timeout' ? key : undefined) },
      }),
    ],
  },
  'agents.peerTries': {
    atMost: [count(COUNTS, 'attempts for one step', () => ({ 'peer.call': ({ attempt }) => attempt }))],
    atLeast: [modelCallsAreRepeated],
  },
  'agents.askMicros': {
    atMost: { checkedBy: 'work-succeeds' },
    atLeast: { unchecked: 'Only the model hears that the wait has ended.' },
  },
  'agents.drainMicros': {
    atMost: [
      span({
        what: 'works on steps after a request to stop',
        from: { stop: () => 'stop' },
        to: { 'node.stop': () => 'stop' },
        // It then tries for 5 s to give them back.
        bound: () => ({ plus: 5_000_000 }),
      }),
    ],
    atLeast: { unchecked: 'A step that has failed is given back sooner.' },
  },
  'agents.journalKeptMicros': { atMost: [filesGo], atLeast: [entriesStay] },
  'agents.journalSegmentBytes': { atMost: NO_SIZES, atLeast: NO_SIZES },
  'agents.journalBytesMax': { atMost: NO_SIZES, atLeast: { checkedBy: 'untouched-journals-are-usable' } },
} satisfies Promises;
