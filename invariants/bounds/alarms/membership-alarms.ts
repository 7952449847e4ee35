/**
 * The alarms of membership. A suspicion needs a cause in the simulated world. The others need suspicions, which is stricter than asking for
 * a fault, since most runs have one.
 */
import { violationAt } from '../../../src/core/invariant.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { localKey } from '../../shared/event-keys.js';
import { isCurrent, isVoter } from '../../shared/members.js';
import type { Facts, Row } from '../../shared/tables/row.js';
import { alarm, DELAYS, STORE_DELAYS } from './alarm.js';

/** A heartbeat and its acknowledgement. */
const ROUND_TRIP = 2;

/** Whether the node of the event has suspected this registration lately. It decides, and reports the decision when that has committed. */
function hasSuspected({ members, settings, truth }: Facts, event: TraceEvent, member: NodeId, life: number): boolean {
  const suspicion = members.suspicionAt(event, member, life);
  if (suspicion === undefined) return false;
  const delayedMicros = Math.max(truth.untilMicros(STORE_DELAYS), truth.absentMicros(event.node));
  return (
    truth.isSlow || delayedMicros >= suspicion.untilMicros || event.at - suspicion.untilMicros <= 2 * settings.of(event, 'storeMicros')
  );
}

const suspicions = alarm(
  'A node suspects a member only if that, or the way to it, is in trouble.',
  ({ members, settings, messageMicros }) => ({
    'heartbeat.suspect'({ member, nodeLife, missed }, event) {
      const roundMicros: Micros = settings.of(event, 'heartbeatMicros');
      if (!members.lives(member, nodeLife) || ROUND_TRIP * (messageMicros ?? roundMicros) >= roundMicros) return undefined;
      return {
        does: `suspects ${member}`,
        withinMicros: (missed + 2) * roundMicros,
        troubles: DELAYS,
        absent: [member, event.node],
        chosen: ['heartbeat/late-answer'],
      };
    },
  }),
);

const failures: Row = {
  statement: 'A primary declares a member failed only if it suspects that member itself.',
  start(facts) {
    const takenOver = new Set<number>();
    return {
      on: {
        'primary.takeover': ({ term }) => void takenOver.add(term),
        'failover.plan'({ member, nodeLife, term }, event) {
          if (member === event.node || takenOver.has(term) || hasSuspected(facts, event, member, nodeLife)) return undefined;
          return violationAt(event, `${event.node} suspects ${member} before it declares it failed`, `it does not suspect ${member}`);
        },
      },
    };
  },
};

const stepDowns: Row = {
  statement: 'A primary steps down only if it leaves, another was elected, or it suspects half of the voters.',
  start(facts) {
    const views = new Map<NodeId, { readonly event: TraceEvent; readonly voters: readonly { node: NodeId; nodeLife: number }[] }>();
    return {
      on: {
        'primary.view': ({ members }, event) => void views.set(event.node, { event, voters: members.filter(isVoter) }),
        'primary.stepdown'({ why }, event) {
          const view = views.get(event.node);
          if (why !== 'no-majority' || view === undefined) return undefined;
          const { length } = view.voters;
          const suspected = view.voters.filter(({ node, nodeLife }) => hasSuspected(facts, event, node, nodeLife)).length;
          if (2 * suspected >= length) return undefined;
          const expected = `${event.node} stays primary, since it suspects ${suspected} of ${length} voters`;
          return violationAt(event, expected, 'it steps down for lack of a majority', undefined, [view.event.index]);
        },
      },
    };
  },
};

const elections: Row = {
  statement: 'A node replaces a primary only if that has ended, may have stepped down, or is suspected by it.',
  start(facts) {
    const { members, truth } = facts;
    let before = members.primary;
    const mayHaveSteppedDown = (node: NodeId): boolean =>
      [...members.all.values()].some((other) => members.suspicion(node, other.node, other.life) !== undefined);
    const note = (): undefined => void (before = members.primary);
    return {
      on: {
        'primary.view': note,
        'primary.takeover': note,
        'primary.stepdown': note,
        'primary.elect'({ term }, event) {
          const { node, life, term: former } = before;
          note();
          // An election between the two has had no event.
          if (node === undefined || term !== former + 1 || !members.lives(node, life) || truth.isStopping(node)) return undefined;
          const member = members.all.get(node);
          if (member?.life !== life || !isCurrent(member) || mayHaveSteppedDown(node)) return undefined;
          if (members.suspicionAt(event, node, life) !== undefined) return undefined;
          const seen = `it replaces ${node}, which runs and which it does not suspect`;
          return violationAt(event, `${event.node} leaves term ${former} to its primary`, seen, [event.node, node], [member.event.index]);
        },
      },
    };
  },
};

const stops: Row = {
  statement: 'A node stops only on request, or when no member admits it.',
  start({ truth }) {
    const refused = new Set<string>();
    return {
      on: {
        'member.join-fail': (_, event) => void refused.add(localKey(event)),
        'node.stop': (_, event) =>
          truth.stopOf(event) !== undefined || refused.has(localKey(event))
            ? undefined
            : violationAt(event, `${event.node} keeps running`, 'it stops, although nobody has asked it to'),
      },
    };
  },
};

export const MEMBERSHIP_ALARMS: readonly Row[] = [suspicions, failures, stepDowns, elections, stops];
