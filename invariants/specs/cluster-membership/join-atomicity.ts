/**
 * A node takes part in the cluster only after it was admitted. Each registration of a node passes through the member states in one
 * direction, starting with joining. A member admits it, or it founds the cluster if there are no members, or it replaces an earlier
 * registration of the same node.
 */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

type State = 'left' | 'joining' | 'active' | 'leaving' | 'failed';

/** Allowed changes. A node that left or failed returns as a new registration. */
const CHANGES: Readonly<Record<State, readonly State[]>> = {
  left: ['joining'],
  joining: ['active', 'leaving', 'failed'],
  active: ['leaving', 'failed'],
  leaving: ['left', 'failed'],
  failed: ['joining'],
};

interface Change {
  readonly to: State;
  readonly version: number;
  /** Index of its event. */
  readonly event: number;
}

interface Registration {
  readonly node: string;
  readonly changes: Change[];
  /** Some event shows that it was an active member. */
  wasActive: boolean;
}

export const joinAtomicity: CountingInvariant<EventBody> = {
  id: 'join-atomicity',
  statement: 'A node takes part in the cluster only after it was admitted, and no node founds a second cluster.',
  kind: 'always',
  spec: 'KelpieClusterMembership!JoinAtomicity',
  eventTypes: ['member.state', 'member.join', 'primary.view'],
  start() {
    const records = new Map<string, Registration>();
    const recordOf = (node: string, nodeLife: number): Registration =>
      records.getOrInsertComputed(`${node} ${nodeLife}`, () => ({ node, changes: [], wasActive: false }));
    /** Versions at which the cluster was founded. */
    const foundings: { readonly node: string; readonly version: number }[] = [];
    /** Registrations that took part without evidence of their admission so far. */
    const unproven = new Map<Registration, ViolationDetails>();
    const prove = (record: Registration): void => {
      record.wasActive = true;
      unproven.delete(record);
    };
    /** Another node that was certainly a member at this version: it was active before and changed later. */
    const memberAt = (version: number, founder: string): Registration | undefined =>
      [...records.values()].find(
        ({ node, changes }) =>
          node !== founder &&
          changes.some((change) => change.to === 'active' && change.version >= 0 && change.version < version) &&
          changes.some((change) => change.to !== 'active' && change.to !== 'joining' && change.version > version),
      );
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        switch (body.type) {
          case 'member.state': {
            const { member, nodeLife, from, to, by, version } = body;
            const record = recordOf(member, nodeLife);
            record.changes.push({ to, version, event: event.index });
            // The state before the change is evidence too.
            if (to === 'active' || from === 'active' || from === 'leaving') prove(record);
            // An admitted registration that was replaced without an event may have become active without one too.
            for (const other of unproven.keys())
              if (other !== record && other.node === member && other.changes.at(-1)?.to === 'joining') unproven.delete(other);
            this.comparisons++;
            if (!CHANGES[from].includes(to))
              return violationAt(event, `${member} changes from ${from} to ${CHANGES[from].join(' or ')}`, `it changes to ${to}`);
            if (to === 'joining' && by === member && from === 'left') foundings.push({ node: member, version });
            for (const founding of foundings) {
              const other = founding.version < 0 ? undefined : memberAt(founding.version, founding.node);
              if (other === undefined) continue;
              return violationAt(
                event,
                `${founding.node} requests admission from ${other.node}, because ${other.node} is a member at version ${founding.version}`,
                'it founds a cluster',
                [founding.node, other.node],
                other.changes.filter((change) => change.to === 'active').map((change) => change.event),
              );
            }
            return undefined;
          }
          case 'member.join': {
            const record = recordOf(event.node, body.nodeLife);
            this.comparisons++;
            if (record.wasActive) return undefined;
            const expected = `registration ${body.nodeLife} of ${event.node} takes part only after it was admitted`;
            unproven.set(record, violationAt(event, expected, 'no event shows its admission'));
            return undefined;
          }
          case 'primary.view':
            // The view also shows changes whose author died before it could emit an event.
            for (const { node, nodeLife, state } of body.members)
              if (state === 'active' || state === 'leaving') prove(recordOf(node, nodeLife));
            return undefined;
          default:
            return undefined;
        }
      },
      finish: () => [...unproven.values()][0],
    };
  },
};
