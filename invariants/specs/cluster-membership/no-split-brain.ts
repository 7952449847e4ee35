/**
 * A majority elects the primary, and only the primary of the current term makes decisions. A former primary that does not know of its
 * successor yet achieves nothing, because its transactions read in the database who is primary. Without a majority a node becomes primary
 * only if no member shows life. A member that renews leases lives.
 */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Election {
  readonly term: number;
  readonly node: string;
  readonly version: number;
  /** Index of its event. */
  readonly event: number;
}

interface Decision {
  readonly term: number;
  readonly node: string;
  readonly version: number;
  /** Follows the node in messages. */
  readonly what: string;
  /** Index of its event. */
  readonly event: number;
}

interface Takeover {
  readonly node: string;
  readonly members: readonly string[];
  readonly silentSince: number;
  readonly version: number;
  /** Index of its event. */
  readonly event: number;
}

export const noSplitBrain: CountingInvariant<EventBody> = {
  id: 'no-split-brain',
  statement:
    'The smaller side of a partition never elects a primary or replaces living members, and only the current primary marks members failed.',
  kind: 'always',
  spec: 'KelpieClusterMembership!NoSplitBrain',
  eventTypes: ['primary.elect', 'primary.takeover', 'lease.renew', 'member.state', 'failover.plan', 'failover.done'],
  start({ leaseRenewMicros = 0 } = {}) {
    const elections: Election[] = [];
    const decisions: Decision[] = [];
    const takeovers: Takeover[] = [];
    /** The latest renewal of each node. */
    const renewals = new Map<string, { readonly version: number; readonly event: number }>();
    const judgeTakeover = (event: TraceEvent, takeover: Takeover): ViolationDetails | undefined => {
      for (const member of takeover.members) {
        const renewal = renewals.get(member);
        // Signs of life have their own timer, so a node may renew for one more period before it is paused. A version is a microsecond.
        if (renewal === undefined || renewal.version <= takeover.silentSince + leaseRenewMicros || renewal.version >= takeover.version)
          continue;
        return violationAt(
          event,
          `${takeover.node} leaves the cluster to ${member}, which is alive`,
          `it takes the cluster over at version ${takeover.version}, and ${member} renewed leases at version ${renewal.version}`,
          [takeover.node, member],
          [takeover.event, renewal.event],
        );
      }
      return undefined;
    };
    return {
      comparisons: 0,
      observe(event): ViolationDetails | undefined {
        const body = bodyOf(event);
        const judge = (decision: Decision): ViolationDetails | undefined => {
          const sameTerm = elections.filter(({ term }) => term === decision.term);
          const other = sameTerm.length > 0 && !sameTerm.some(({ node }) => node === decision.node) ? sameTerm[0] : undefined;
          const newer = elections.find(({ term, version }) => term > decision.term && version >= 0 && version < decision.version);
          const primary = newer ?? other;
          if (primary === undefined) return undefined;
          return violationAt(
            event,
            `only ${primary.node}, which was elected in term ${primary.term}, makes decisions for the cluster`,
            `${decision.node} ${decision.what} in term ${decision.term}, at version ${decision.version}`,
            [decision.node, primary.node],
            [decision.event, primary.event],
          );
        };
        const decided = (term: number, version: number, what: string): ViolationDetails | undefined => {
          if (version < 0) return undefined;
          const decision = { term, node: event.node, version, what, event: event.index };
          decisions.push(decision);
          this.comparisons++;
          return judge(decision);
        };
        switch (body.type) {
          case 'primary.elect': {
            elections.push({ term: body.term, node: event.node, version: body.version, event: event.index });
            this.comparisons++;
            if (2 * body.reached <= body.voters) {
              return violationAt(
                event,
                `${event.node} is elected only if more than half of the members (${body.voters}) respond to it`,
                `responding members: ${body.reached}`,
              );
            }
            for (const decision of decisions) {
              const violation = judge(decision);
              if (violation !== undefined) return violation;
            }
            return undefined;
          }
          case 'primary.takeover': {
            elections.push({ term: body.term, node: event.node, version: body.version, event: event.index });
            if (body.version < 0) return undefined;
            const members = body.members.map(({ node }) => node);
            const takeover = { ...body, node: event.node, members, event: event.index };
            takeovers.push(takeover);
            this.comparisons++;
            return judgeTakeover(event, takeover);
          }
          case 'lease.renew':
            if (body.version <= (renewals.get(event.node)?.version ?? 0)) return undefined;
            renewals.set(event.node, { version: body.version, event: event.index });
            for (const takeover of takeovers) {
              const violation = takeover.members.includes(event.node) ? judgeTakeover(event, takeover) : undefined;
              if (violation !== undefined) return violation;
            }
            return undefined;
          case 'member.state':
            // A restarted node marks its own earlier registration failed.
            if (body.to !== 'failed' || body.by === body.member) return undefined;
            return decided(body.term, body.version, `marks ${body.member} failed`);
          case 'failover.plan':
            return decided(body.term, body.version, `plans the failover of ${body.member}`);
          case 'failover.done':
            return decided(body.term, body.version, `ends the failover of ${body.member}`);
          default:
            return undefined;
        }
      },
    };
  },
};
