/** What the settings of leases, members, migrations and reminders promise. */
import { violationAt } from '../../../src/core/invariant.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { localKey } from '../../shared/event-keys.js';
import { count, type Rule, span } from '../../shared/tables/bounds.js';
import type { On } from '../../shared/tables/row.js';
import { COOL_DOWN, COUNTS, type Promises, TIMEOUTS, UNDER_LEASE, WAITS, RETIRED } from './promises.js';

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
        // The primary also acts on the reports of other members.
        value: settings.least('heartbeatMicros'),
        times: settings.of(to, 'heartbeatsMissedFailed') - settings.of(to, 'heartbeatsMissedSuspect'),
      }),
    }).start(facts, 'heartbeatMicros', direction);
    return { on: { ...on, 'primary.takeover': ({ term }) => void takenOver.add(term) } };
  },
};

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

const REACTIONS = { checkedBy: 'alarms-match-troubles' };
const MARGINS = { checkedBy: 'assertions-hold' };
const missedAtSuspicion = (): On<number> => ({ 'heartbeat.suspect': ({ missed }) => missed });

/** The report of another member counts for as many rounds as that member has waited. */
const missedAtFailure = count(COUNTS, 'missed heartbeats when it fails a member that no other has just reported', ({ settings }) => {
  const reportRounds = new Map<string, number>();
  return {
    'heartbeat.report': ({ member, nodeLife, round }, event) => void reportRounds.set(localKey(event, member, nodeLife), round),
    'heartbeat.give-up'({ member, nodeLife, missed, round }, event) {
      const age = round - (reportRounds.get(localKey(event, member, nodeLife)) ?? Number.NEGATIVE_INFINITY);
      return age <= settings.of(event, 'heartbeatsMissedFailed') ? undefined : missed;
    },
  };
});

export const LEASE_PROMISES = {
  leaseMicros: { atMost: [answersUnderLease], atLeast: { checkedBy: 'lease-exclusivity' } },
  leaseRenewMicros: {
    atMost: REACTIONS,
    atLeast: RETIRED,
  },
  leaseGraceMicros: { atMost: REACTIONS, atLeast: MARGINS },
  leaseSkewMicros: { atMost: REACTIONS, atLeast: MARGINS },
  heartbeatMicros: { atMost: REACTIONS, atLeast: [suspectsWait] },
  heartbeatsMissedSuspect: {
    atMost: [count(undefined, 'missed heartbeats when it suspects a member', missedAtSuspicion)],
    atLeast: [count(COUNTS, 'missed heartbeats when it suspects a member', missedAtSuspicion)],
  },
  heartbeatsMissedFailed: { atMost: REACTIONS, atLeast: [missedAtFailure] },
  joinTries: {
    atMost: { unchecked: 'A node goes on trying as long as it cannot tell that the members are alive.' },
    atLeast: [count(COUNTS, 'failed attempts when it gives up joining', () => ({ 'member.join-fail': ({ tries }) => tries }))],
  },
  goneNodesKept: {
    atMost: RETIRED,
    atLeast: RETIRED,
  },
  reminderPollMicros: {
    atMost: { checkedBy: 'reminders-are-not-late' },
    atLeast: { unchecked: 'A search that finds nothing has no event.' },
  },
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
    atLeast: RETIRED,
  },
} satisfies Promises;
