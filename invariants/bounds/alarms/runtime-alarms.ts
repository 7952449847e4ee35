/**
 * An alarm is an event in which a node reports a problem, such as a lost lease. Reporting one never breaks safety, so no other invariant notices
 * a false one. These rules require a recent fault for each alarm about leases, calls, the database, the disk and sandboxes. `troubles` lists the
 * kinds of fault that count, and `chosen` the buggify points.
 */
import { localKey } from '../../shared/event-keys.js';
import { recoveryMicros } from '../../shared/recovery-time.js';
import { violationAt } from '../../../src/core/invariant.js';
import { databaseErrorCode, type Micros, type NodeId } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { Facts, Row } from '../../shared/tables/row.js';
import { alarm, type Causes, STORE_DELAYS } from './alarm.js';

const LOSSES = 'losses-have-a-cause';
const JOURNALS = 'untouched-journals-are-usable';
const BLAME = 'no-blame-for-outages';

/** The faults that explain a failed or late transaction on the node of the event. */
const storeCauses = ({ settings }: Facts, event: TraceEvent, does: string, moreMicros: Micros = 0): Causes => ({
  does,
  withinMicros: 2 * settings.of(event, 'storeMicros') + moreMicros,
  troubles: STORE_DELAYS,
  absent: [event.node],
  isNormalIfSlow: true,
});

/** The cause of a problem that a node finds in a message is at most one recovery time old, unless the node was paused meanwhile. */
const recentCauses = ({ knobs, truth }: Facts, { at, node }: TraceEvent, does: string): Causes => ({
  does,
  withinMicros: truth.untilMicros(['pause'], node) >= at - recoveryMicros(knobs) ? undefined : recoveryMicros(knobs),
});

/** An actor whose lease is lost ends without `onDeactivate`, and starts again at its next call. */
const losses: Row = {
  id: LOSSES,
  statement: 'A node loses a lease only to a newer claim, or when the members of its cluster may just have declared it failed.',
  start(facts) {
    const { truth } = facts;
    let hasMembers = false;
    /** A node that takes the cluster over declares members failed without suspecting them first, and may die before it reports that. */
    let takeoverMicros = Number.NEGATIVE_INFINITY;
    const suspectedMicros = new Map<NodeId, Micros>();
    const claims = new Map<string, number>();
    return {
      on: {
        'member.join': () => void (hasMembers = true),
        'primary.takeover': (_, { at }) => void (takeoverMicros = at),
        'heartbeat.suspect': ({ member }, { at }) => void suspectedMicros.set(member, at),
        'claim.commit': ({ actor, token }, { index }) => void claims.set(`${actor} ${token}`, index),
        'lease.lost'({ actor, token, newestToken }, event) {
          const lastFaultMicros = truth.untilMicros([...STORE_DELAYS, 'kill', 'pause', 'heartbeat/late-answer']);
          const causeMicros = Math.max(lastFaultMicros, takeoverMicros, suspectedMicros.get(event.node) ?? lastFaultMicros);
          // The node learns of its failure at its next renewal, or at its next commit.
          const mayBeFailed = truth.isSlow || causeMicros >= event.at - recoveryMicros(facts.knobs);
          facts.comparisons++;
          if (newestToken !== token || (hasMembers && mayBeFailed)) return undefined;
          const expected = `${event.node} keeps ${actor}, since its claim is the newest`;
          return violationAt(event, expected, 'it drops the actor as lost', undefined, [claims.get(`${actor} ${token}`)]);
        },
      },
    };
  },
};

const expiries = alarm(
  'A node lets its lease expire only if it cannot reach the database in time, or if its wall clock jumps.',
  (facts) => ({
    'lease.expire-local': ({ actor, byWallClock }, event) => ({
      ...storeCauses(facts, event, `lets its lease of ${actor} run out`, facts.settings.of(event, 'leaseMicros')),
      chosen: byWallClock ? ['lease/give-up', 'wall-clock'] : ['lease/give-up'],
    }),
  }),
);

const storeFailures = alarm(
  'A transaction fails or stays without a result only if the database or the way to it is in trouble, or others conflict with it.',
  (facts) => {
    const conflicts = new Map<NodeId, Micros>();
    /** Activations with a commit whose result is unknown. The same fault explains why the activation fails. */
    const undecided = new Set<string>();
    // The attempts of a transaction share one timeout, which conflicts can use up.
    const unlessContended = (event: TraceEvent, does: string): Causes | undefined =>
      event.at - (conflicts.get(event.node) ?? -Infinity) <= facts.settings.of(event, 'storeMicros')
        ? undefined
        : storeCauses(facts, event, does);
    return {
      database: ({ code }, { node, at }) => void (code === databaseErrorCode.notCommitted && conflicts.set(node, at)),
      'commit.unknown'({ actor }, event) {
        undecided.add(localKey(event, actor));
        return {
          // `commit/late` waits for two periods of renewal, in which the transaction may time out.
          ...storeCauses(facts, event, `has no result for a commit of ${actor}`, 2 * facts.settings.of(event, 'leaseRenewMicros')),
          chosen: ['commit/doubt', 'commit/late', 'full-store'],
        };
      },
      'activate.start': ({ actor }, event) => void undecided.delete(localKey(event, actor)),
      'activate.fail': ({ actor, code }, event) =>
        code === 'store-unavailable' && !undecided.has(localKey(event, actor))
          ? unlessContended(event, `cannot start ${actor}`)
          : undefined,
      'node.register-fail': (_, event) => unlessContended(event, 'cannot register'),
    };
  },
);

const damageCauses = (facts: Facts, event: TraceEvent, does: string): Causes => ({
  ...recentCauses(facts, event, does),
  chosen: ['damaged-record'],
});

const damagedRecords = alarm('A node finds a record of the database damaged only if it is.', (facts) => ({
  'member.blocked': ({ reason }, event) => damageCauses(facts, event, `cannot change the list of members: ${reason}`),
  'claim.release-fail': ({ actor, code }, event) => damageCauses(facts, event, `cannot release ${actor}: ${code}`),
  'lease.damaged': ({ actor }, event) => damageCauses(facts, event, `cannot read its lease of ${actor}`),
}));

const LASTING_ERRORS: ReadonlySet<string> = new Set(['corrupted', 'invalid-argument', 'too-large']);

const hopelessWork = alarm('The background work of the runtime fails only with errors that pass.', (facts) => ({
  'work.fail'({ work, code }, event) {
    // The code of an actor may reject a reminder with any error.
    if (work === 'reminder-delivery' || !LASTING_ERRORS.has(code)) return undefined;
    const does = `fails in its ${work}: ${code}`;
    if (code === 'corrupted') return damageCauses(facts, event, does);
    // A wake runs `onActivate`, which may exceed a limit or reject the activation.
    return work === 'wake' ? undefined : { does };
  },
}));

const malformedCalls: Row = {
  statement: 'A node accepts no call from a message with a field of the wrong type.',
  start(facts) {
    const sent = new Map<string | null, { readonly field: string; readonly event: number }>();
    return {
      on: {
        'probe.malformed'({ request, field }, { index }) {
          facts.comparisons++;
          return void sent.set(request, { field, event: index });
        },
        'request.accept'({ request, actor }, event) {
          const wrong = sent.get(request);
          if (wrong === undefined) return undefined;
          const expected = `${event.node} rejects a call to ${actor} whose field ${wrong.field} is wrong`;
          return violationAt(event, expected, 'it accepts the call', undefined, [wrong.event]);
        },
      },
    };
  },
};

const LOST_NODES = ['kill', 'crash', 'pause'] as const;

/** `invoke.suspected` rejects a call because its earlier attempts seem to have killed their nodes. */
const blame: Row = {
  id: BLAME,
  statement: 'No call is rejected for the loss of a node if only the database has failed.',
  start(facts) {
    const { truth } = facts;
    // Any other fault may cut one node off, which the others cannot tell from its loss.
    const onlyOutage = (): TraceEvent | undefined =>
      truth.faults.size > 1 || truth.had(LOST_NODES) ? undefined : truth.faults.get('database/outage');
    return {
      on: {
        'activate.done': () => void (onlyOutage() !== undefined && facts.comparisons++),
        'invoke.suspected'({ request, actor }, event) {
          if (onlyOutage() === undefined) return undefined;
          const seen = 'it is blamed for a lost node, although all nodes are up';
          return violationAt(event, `the call ${request} of ${actor} starts again`, seen, undefined, [onlyOutage()?.index]);
        },
      },
    };
  },
};

/** A node continues without its log or checkpoints, so a log that rejects every entry breaks no other invariant. */
const unusableJournals = alarm(
  'A node can use its log and its checkpoints unless its disk has failed, even after a crash.',
  () => ({
    'journal.unusable': ({ what, code }) =>
      // The row of `agents.journalBytesMax` judges a full journal.
      code === 'overloaded' ? undefined : { does: `cannot use its ${what}: ${code}`, troubles: ['disk'] },
  }),
  JOURNALS,
);

const lostSandboxes = alarm('A node cannot use the suspended files of a sandbox only if its disk or its sandboxes have failed.', () => ({
  'sandbox.refuse': ({ actor, reason }, { node }) => ({
    does: `cannot use the files of ${actor}: ${reason}`,
    troubles: ['disk', 'sandbox', 'timers'],
    absent: [node],
  }),
}));

const orphans = alarm(
  'A node removes a sandbox as an orphan only if its host or the node was in trouble, or it has given up a start.',
  () => {
    /** The host lists such a sandbox before its slot knows the name. */
    const hasGivenUpStart = new Set<NodeId>();
    return {
      'sandbox.change': ({ from, to }, { node }) => void (from === 'creating' && to === 'destroying' && hasGivenUpStart.add(node)),
      'sandbox.sweep': ({ sandbox }, { node }) =>
        hasGivenUpStart.has(node)
          ? undefined
          : { does: `removes ${sandbox} as an orphan`, troubles: ['sandbox', 'timers'], absent: [node] },
    };
  },
);

export const RUNTIME_ALARMS: readonly Row[] = [
  losses,
  expiries,
  storeFailures,
  damagedRecords,
  hopelessWork,
  malformedCalls,
  blame,
  unusableJournals,
  lostSandboxes,
  orphans,
];
