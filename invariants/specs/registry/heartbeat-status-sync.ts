/**
 * A registration of a node that was marked failed stays failed: it does not become a member again, claims no actor and renews no lease.
 * Only a new registration brings the node back. One renewal may have read the registry before the failure and succeed after it. Renewals of
 * a node follow each other, so a second one must not succeed.
 */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Registration {
  /** The version at which it was marked failed. */
  failed: number | undefined;
  /** Index of the event that marked it failed. */
  failedBy: number;
  /** The latest action that a failed registration may not take. */
  last: { readonly version: number; readonly what: string; readonly event: number };
  /** The latest two versions at which it renewed leases, the later one first. */
  renewals: readonly [number, number];
}

export const heartbeatStatusSync: CountingInvariant<EventBody> = {
  id: 'heartbeat-status-sync',
  statement:
    'A node that was marked failed stays failed until it registers again: late heartbeats do not revive it, it claims no actors, and it renews at most once.',
  kind: 'always',
  spec: 'KelpieRegistry!HeartbeatStatusSync',
  eventTypes: ['node.register', 'member.state', 'claim.commit', 'lease.renew'],
  start() {
    const current = new Map<string, number>();
    const records = new Map<string, Registration>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'node.register') current.set(event.node, body.nodeLife);
        if (body.type !== 'member.state' && body.type !== 'claim.commit' && body.type !== 'lease.renew') return undefined;
        if (body.version < 0) return undefined;
        const { version } = body;
        const [node, nodeLife] = body.type === 'member.state' ? [body.member, body.nodeLife] : [event.node, current.get(event.node)];
        if (nodeLife === undefined) return undefined;
        const record = records.getOrInsertComputed(`${node} ${nodeLife}`, () => ({
          failed: undefined,
          failedBy: -1,
          last: { version: -1, what: '', event: -1 },
          renewals: [-1, -1] as const,
        }));
        if (body.type === 'member.state' && body.to === 'failed') Object.assign(record, { failed: version, failedBy: event.index });
        else if (body.type === 'lease.renew') {
          const [last, before] = record.renewals;
          if (version > last) record.renewals = [version, last];
          else if (version < last && version > before) record.renewals = [last, version];
        } else if (version > record.last.version) {
          record.last = { version, what: body.type === 'member.state' ? `becomes ${body.to}` : `claims ${body.actor}`, event: event.index };
        }
        const { failed, failedBy, last, renewals } = record;
        if (failed === undefined) return undefined;
        this.comparisons++;
        const expected = `registration ${nodeLife} of ${node} does nothing after it was marked failed at version ${failed}`;
        if (last.version > failed)
          return violationAt(event, expected, `at version ${last.version} it ${last.what}`, [node], [failedBy, last.event]);
        if (renewals[1] <= failed) return undefined;
        return violationAt(event, expected, `it renews leases at versions ${renewals[1]} and ${renewals[0]}`, [node], [failedBy]);
      },
    };
  },
};
