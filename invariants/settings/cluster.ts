/** What the settings of leases, members, migrations and reminders promise. */
import { violationAt } from '../../src/core/invariant.js';
import type { Micros, NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { STORE_DELAYS } from '../alarms/alarm.js';
import { CalendarTime } from '../bookkeeping/calendar-time.js';
import { localKey } from '../bookkeeping/event-keys.js';
import { count, type Rule, span } from '../tables/bounds.js';
import type { Facts, On } from '../tables/row.js';
import { COOL_DOWN, COUNTS, PERIODS, type Promises, TIMEOUTS, UNDER_LEASE, WAITS } from './promises.js';

interface Term {
  readonly event: TraceEvent;
  /** The event of the term before. An event may come long after its commit, but the next term begins only after it. */
  readonly after: TraceEvent | undefined;
  readonly leaseMicros: number;
}

/** Keeps the latest term of each claim in `terms`, by actor and token. */
function followingTerms({ settings }: Facts, terms: Map<string, Term>): On<undefined> {
  const note = ({ actor, token }: { readonly actor: string; readonly token: number }, event: TraceEvent): undefined => {
    const key = `${actor} ${token}`;
    terms.set(key, { event, after: terms.get(key)?.event, leaseMicros: settings.of(event, 'leaseMicros') });
  };
  return { 'claim.commit': note, 'lease.renew': note };
}

const failedMembersKeepLeases: Rule = {
  id: WAITS,
  what: 'delays releasing an actor of a failed member',
  unit: 'time',
  start(facts, setting) {
    const terms = new Map<string, Term>();
    const on = followingTerms(facts, terms);
    return {
      on: {
        ...on,
        'failover.free': ({ actor, token }, event) => {
          const term = terms.get(`${actor} ${token}`);
          return term && facts.settings.atLeast(term.after, event, this.what, { setting, value: term.leaseMicros });
        },
      },
    };
  },
};

/** A response with a commit needs no such rule, because commits are fenced. */
const answersUnderLease: Rule = {
  id: UNDER_LEASE,
  what: 'responds from the memory of an actor only until its lease ends',
  unit: 'other',
  start: (facts) => ({
    on: {
      'invoke.end'({ outcome, leftMicros, request, actor, token }, event) {
        if (outcome === 'ok' && leftMicros !== undefined) facts.comparisons++;
        if (outcome !== 'ok' || leftMicros === undefined || leftMicros > 0) return undefined;
        const expected = `${event.node} responds to ${request} from the memory of ${actor} only while its lease (token ${token}) is valid`;
        return violationAt(event, expected, `it responds ${Math.abs(leftMicros)} us after the lease expired`);
      },
    },
  }),
};

/** Grace period and skew both shorten the time for which a holder serves, and by no more than their values. */
const servesItsTerm: Rule = {
  what: 'serves an actor until only the grace period and the skew are left of its lease',
  unit: 'other',
  start(facts) {
    const { settings, truth } = facts;
    const terms = new Map<string, Term>();
    const on = followingTerms(facts, terms);
    return {
      on: {
        ...on,
        'lease.expire-local'({ actor, token }, event) {
          const after = terms.get(`${actor} ${token}`)?.after;
          if (after === undefined || truth.untilMicros(['lease/give-up']) >= after.at) return undefined;
          const plus = -settings.of(event, 'leaseGraceMicros') - settings.of(event, 'leaseSkewMicros');
          return settings.atLeast(after, event, 'serves under a lease', { setting: 'leaseMicros', plus });
        },
      },
    };
  },
};

const suspectsWait: Rule = {
  id: WAITS,
  what: 'waits for a suspected member',
  unit: 'time',
  start(facts, _, direction) {
    /** A node that takes the cluster over has not exchanged heartbeats with the members that it fails. */
    const takenOver = new Set<number>();
    const { on } = span({
      what: this.what,
      across: 'cluster',
      from: { 'heartbeat.suspect': ({ member, nodeLife }) => `${member} ${nodeLife}` },
      to: { 'failover.plan': ({ member, nodeLife, term }) => (takenOver.has(term) ? undefined : `${member} ${nodeLife}`) },
      bound: ({ settings }, _from, to) => ({
        times: settings.of(to, 'heartbeatsMissedFailed') - settings.of(to, 'heartbeatsMissedSuspect'),
      }),
    }).start(facts, 'heartbeatMicros', direction);
    return { on: { ...on, 'primary.takeover': ({ term }) => void takenOver.add(term) } };
  },
};

function recordsOfOthers(): On<number | undefined> {
  const names = new Set<string>();
  return { 'node.settings': (_, { node }) => void names.add(node), 'node.forget': () => names.size - 1 };
}

/** Counts only what is certain: nodes that had left without actors before this one started, in a run without lost responses. */
function recordsOfLeftNodes({ truth }: Facts): On<number | undefined> {
  const left = new Map<NodeId, Micros>();
  const newcomers = new Set<NodeId>();
  return {
    boot: (_, { node }) => void left.delete(node),
    'node.leave': ({ recorded, unreleased }, { node, at }) => void (recorded === true && unreleased === 0 && left.set(node, at)),
    'node.forget': ({ member }) => void left.delete(member),
    'node.register': ({ earlier }, { node }) => void (earlier === null && newcomers.add(node)),
    'member.join'(_, { node }) {
      if (!newcomers.delete(node) || truth.had([...STORE_DELAYS, 'kill'])) return undefined;
      return [...left.values()].filter((at) => at < (truth.lastChangeOf(node)?.at ?? 0)).length;
    },
  };
}

/** The clock of the node may be fast, even beyond the fault budget. */
const COUNTED_PERCENT = 90;

/**
 * An actor that is moved again and again serves nobody. The target of a move counts the pause from the message that asks it to start the
 * actor. A call may be faster than that message, so only an activation that began after it is judged.
 */
const movesCoolDown: Rule = {
  id: COOL_DOWN,
  what: 'keeps an actor that was moved to it',
  unit: 'time',
  start({ settings }, setting) {
    const arrivals = new Map<string, { readonly event: TraceEvent; activates?: true; token?: number }>();
    return {
      on: {
        'migrate.start': ({ actor }, event) => void arrivals.set(localKey(event, actor), { event }),
        'activate.start': ({ actor }, event) => void Object.assign(arrivals.get(localKey(event, actor)) ?? {}, { activates: true }),
        'activate.done'({ actor, token }, event) {
          const arrival = arrivals.get(localKey(event, actor));
          if (arrival?.activates === true) arrival.token = token;
          return undefined;
        },
        'migrate.prepare'({ actor, token }, event) {
          const arrival = arrivals.get(localKey(event, actor));
          if (arrival?.token !== token) return undefined;
          const micros = event.at - arrival.event.at;
          const cooldownMicros = settings.of(event, setting);
          settings.comparisons++;
          if (!(100 * micros < COUNTED_PERCENT * cooldownMicros)) return undefined;
          const expected = `${actor} stays on ${event.node} for ${cooldownMicros} us after a move`;
          return violationAt(event, expected, `its next move begins after ${micros} us`, undefined, [arrival.event.index]);
        },
      },
    };
  },
};

/** The commit of a reminder, and the transactions of two searches. */
const MESSAGES_TO_FIND = 40;
/** The clock of reminders is behind by up to one period on the node that sets, and the search comes up to one later. */
const POLLS_TO_FIND = 3;
/** With fewer places, deliveries of reminders wait for each other. */
const MAILBOX_MIN = 100;

interface SetReminder {
  event: TraceEvent;
  readonly afterMicros: Micros;
  readonly skippedMicros: Micros;
  /** How often another node has continued the clock of reminders since. Each loses the time until its next poll. */
  handovers: number;
  /** Absent until it is written. */
  plannedBy?: number | undefined;
}

const remindersAreFound: Rule = {
  id: PERIODS,
  what: 'leaves a reminder waiting',
  unit: 'time',
  start(facts, setting) {
    const { settings, messageMicros = 0 } = facts;
    const calendar = new CalendarTime();
    const unfound = new Map<string, SetReminder>();
    /** The start of the first node after all were down. */
    let restart: TraceEvent | undefined;
    return {
      on: {
        skip: (_, event) => void calendar.of(event),
        'reminder.set': ({ actor, name, afterMicros }, event) =>
          void unfound.set(`${actor} ${name}`, { event, afterMicros, skippedMicros: calendar.skippedMicros, handovers: 0 }),
        // The code of the call may have taken long since it set the reminder.
        'reminder.write': ({ actor, name, after }, event) =>
          void Object.assign(unfound.get(`${actor} ${name}`) ?? {}, { event, plannedBy: after?.plannedBy }),
        'reminder.clock'({ how }, { node }): undefined {
          for (const set of unfound.values()) set.handovers++;
          if (how === 'wall-clock') restart = facts.truth.lastChangeOf(node);
        },
        rollback() {
          unfound.clear();
          return undefined;
        },
        'reminder.find': ({ actor, name, plannedBy }, event) => {
          const set = unfound.get(`${actor} ${name}`);
          // An earlier reminder of this name may still come due.
          if (set?.plannedBy !== plannedBy) return undefined;
          unfound.delete(`${actor} ${name}`);
          if (!facts.isUndisturbed || settings.of(event, 'mailbox') < MAILBOX_MIN) return undefined;
          const plus = set.afterMicros - (calendar.skippedMicros - set.skippedMicros) + MESSAGES_TO_FIND * messageMicros;
          const downMicros = (restart?.at ?? 0) - set.event.at + MESSAGES_TO_FIND * messageMicros;
          const bound = { setting, times: POLLS_TO_FIND + set.handovers, plus: Math.max(plus, downMicros) };
          return settings.atMost(set.event, event, this.what, bound);
        },
      },
    };
  },
};

const REACTIONS = { checkedBy: 'alarms-match-troubles' };
const MARGINS = { checkedBy: 'assertions-hold' };
const missedAtSuspicion = (): On<number> => ({ 'heartbeat.suspect': ({ missed }) => missed });

export const LEASE_PROMISES = {
  leaseMicros: { atMost: [answersUnderLease], atLeast: [failedMembersKeepLeases] },
  leaseRenewMicros: {
    atMost: { checkedBy: 'renewals-are-on-time' },
    atLeast: [
      span({
        id: PERIODS,
        what: 'waits between two renewals',
        from: { 'lease.renew': ({ actor, token }) => `${actor} ${token}` },
        to: { 'lease.renew': ({ actor, token }) => `${actor} ${token}` },
        isOnlyUndisturbed: true,
        // A lease joins a renewal of others up to half a period early.
        bound: () => ({ times: 1 / 2 }),
      }),
    ],
  },
  leaseGraceMicros: { atMost: [servesItsTerm], atLeast: MARGINS },
  leaseSkewMicros: { atMost: [servesItsTerm], atLeast: MARGINS },
  heartbeatMicros: { atMost: REACTIONS, atLeast: [suspectsWait] },
  heartbeatsMissedSuspect: {
    atMost: [count(undefined, 'missed heartbeats when it suspects a member', missedAtSuspicion)],
    atLeast: [count(COUNTS, 'missed heartbeats when it suspects a member', missedAtSuspicion)],
  },
  heartbeatsMissedFailed: { atMost: REACTIONS, atLeast: { checkedBy: WAITS } },
  joinTries: {
    atMost: { unchecked: 'A node goes on trying as long as it cannot tell that the members are alive.' },
    atLeast: [count(COUNTS, 'failed attempts when it gives up joining', () => ({ 'member.join-fail': ({ tries }) => tries }))],
  },
  goneNodesKept: {
    atMost: [count(undefined, 'records of nodes that have left, after it has joined under a new name', recordsOfLeftNodes)],
    atLeast: [count(COUNTS, 'records of other nodes when it removes one', recordsOfOthers)],
  },
  reminderPollMicros: { atMost: [remindersAreFound], atLeast: { unchecked: 'A search that finds nothing has no event.' } },
  migrationCooldownMicros: {
    atMost: [
      span({
        what: 'refuses to move an actor that has moved',
        from: { 'migrate.start': ({ actor }) => actor, 'migrate.redirect': ({ actor }) => actor },
        to: { 'migrate.defer': ({ actor }) => actor },
      }),
    ],
    atLeast: [movesCoolDown],
  },
  migrationStepMicros: {
    atMost: [
      span({
        id: TIMEOUTS,
        what: 'waits for the target of a move',
        from: { 'migrate.stop': ({ migration }) => migration },
        to: {
          'migrate.transfer': ({ migration }) => migration,
          'migrate.abort': ({ migration, step }) => (step === 'transfer' ? migration : undefined),
        },
      }),
    ],
    atLeast: [
      span({
        what: 'waits for the target of a move',
        from: { 'migrate.prepare': ({ migration }) => migration },
        to: { 'migrate.abort': ({ migration, step, code }) => (step === 'transfer' && code === 'timeout' ? migration : undefined) },
        // A target that has restarted says so at once, and the source reports that as a timeout. So does a source that ends its stop.
        bound: ({ truth }, prepared) => (truth.changedMicros < prepared.at && !truth.isStopping(prepared.node) ? {} : undefined),
      }),
    ],
  },
} satisfies Promises;
