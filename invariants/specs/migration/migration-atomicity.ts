/** One transaction moves placement and lease. From its version on both belong to the target, and the source has neither. */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Move {
  readonly token: number;
  readonly newToken: number;
  readonly to: string;
  readonly version: number;
  /** Index of its event. */
  readonly event: number;
}

/** A placement that was read, or a lease renewal. */
interface Observed {
  readonly token: number;
  readonly version: number;
  readonly what: string;
  /** Index of its event. */
  readonly event: number;
  /** The node in the placement, null for none. Undefined for a renewal. */
  readonly owner?: string | null;
}

export const migrationAtomicity: CountingInvariant<EventBody> = {
  id: 'migration-atomicity',
  statement: 'The registry and the lease name the same node at every moment of a migration: both move together or not at all.',
  kind: 'always',
  spec: 'KelpieMigration!MigrationAtomicity',
  eventTypes: ['migrate.move', 'migrate.redirect', 'claim.read', 'lease.renew'],
  start() {
    const moves = new Map<string, Move[]>();
    const moved = new Set<string>();
    /** The latest observation of each kind, token and owner. The event of a move may come after them. */
    const observations = new Map<string, Map<string, Observed>>();
    const contradicts = ({ token, newToken, to, version }: Move, seen: Observed): boolean => {
      if (version < 0 || seen.version <= version) return false;
      if (seen.token === newToken) return seen.owner !== undefined && seen.owner !== null && seen.owner !== to;
      return seen.token === token;
    };
    return {
      comparisons: 0,
      observe(event): ViolationDetails | undefined {
        const body = bodyOf(event);
        const violation = (actor: string, move: Move, seen: Observed): ViolationDetails =>
          violationAt(
            event,
            `from version ${move.version} on, placement and lease of ${actor} belong to ${move.to} under token ${move.newToken}`,
            `at version ${seen.version} ${seen.what}`,
            [move.to, event.node],
            [move.event, seen.event],
          );
        const judge = (actor: string, kind: string, seen: Observed): ViolationDetails | undefined => {
          const own = observations.get(actor) ?? new Map<string, Observed>();
          observations.set(actor, own);
          const name = `${kind} ${seen.token} ${seen.owner ?? ''}`;
          if ((own.get(name)?.version ?? -1) < seen.version) own.set(name, seen);
          if (moves.has(actor)) this.comparisons++;
          const move = moves.get(actor)?.find((one) => contradicts(one, seen));
          return move === undefined ? undefined : violation(actor, move, seen);
        };
        switch (body.type) {
          case 'claim.read': {
            const what = `it is placed on ${body.owner ?? 'no node'} under token ${body.token}`;
            return judge(body.actor, 'read', { token: body.token, version: body.readVersion, owner: body.owner, what, event: event.index });
          }
          case 'lease.renew':
            return judge(body.actor, 'renewal', {
              token: body.token,
              version: body.version,
              what: `${event.node} renews token ${body.token}`,
              event: event.index,
            });
          case 'migrate.redirect':
            this.comparisons++;
            if (moved.has(body.migration)) return undefined;
            return violationAt(event, `${body.actor} belongs to ${body.to} when its migration ends`, 'its placement has not moved');
          case 'migrate.move': {
            moved.add(body.migration);
            const { token, newToken, to, version } = body;
            const move: Move = { token, newToken, to, version, event: event.index };
            moves.set(body.actor, [...(moves.get(body.actor) ?? []), move]);
            const seen = [...(observations.get(body.actor)?.values() ?? [])].find((one) => contradicts(move, one));
            return seen === undefined ? undefined : violation(body.actor, move, seen);
          }
          default:
            return undefined;
        }
      },
    };
  },
};
