/**
 * The fencing token of an actor grows with every grant. So a read finds the token of the latest grant up to its database version, and no
 * read at an earlier version finds a newer token.
 */
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingChecker, type Invariant } from '../../../src/core/invariant.js';

/** The database versions at which reads or grants showed a token as the newest. */
interface VersionRange {
  first: number;
  last: number;
  /** Index of the latest event that showed it. */
  event: number;
}

export const fencingTokenMonotonic: Invariant<EventBody> = {
  id: 'fencing-token-monotonic',
  statement: 'Every grant has a newer fencing token: the tokens of an actor grow with the versions of the database.',
  kind: 'always',
  spec: 'KelpieLease!FencingTokenMonotonic',
  eventTypes: ['claim.read', 'claim.commit', 'migrate.move'],
  start() {
    const ranges = new Map<string, Map<number, VersionRange>>();
    // Several grants may share a version, so only different versions are compared.
    const judge = (event: TraceEvent, actor: string, token: number, version: number): ViolationDetails | undefined => {
      if (version < 0) return undefined;
      const known = ranges.getOrInsertComputed(actor, () => new Map<number, VersionRange>());
      for (const [other, { first, last, event: shown }] of known) {
        checker.comparisons++;
        const decreases = other > token ? first < version : other < token && last > version;
        if (!decreases) continue;
        const [lower, higher] = other < token ? [other, token] : [token, other];
        return violationAt(
          event,
          `after token ${higher} of ${actor} was granted, token ${lower} is not the newest again`,
          `token ${other} was the newest at versions ${first} to ${last}, token ${token} at version ${version}`,
          undefined,
          [shown],
        );
      }
      const own = known.getOrInsertComputed(token, () => ({ first: version, last: version, event: event.index }));
      own.event = event.index;
      own.first = Math.min(own.first, version);
      own.last = Math.max(own.last, version);
      return undefined;
    };
    const checker: CountingChecker = {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        switch (body.type) {
          case 'claim.read':
            return judge(event, body.actor, body.token, body.readVersion);
          case 'claim.commit':
            return judge(event, body.actor, body.token, body.version);
          case 'migrate.move':
            return judge(event, body.actor, body.newToken, body.version);
          default:
            return undefined;
        }
      },
    };
    return checker;
  },
};
