/**
 * The other checks of ownership read what nodes say about their claims. This one compares that with the records that the simulated database has
 * really stored. It judges an actor from the first write of its placement, until a scenario damages one of its records.
 */
import { type ActorWrite, appliedCommitOf, damagedActorOf, storeWitness } from '../../specs/store-witness.js';
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../src/core/invariant.js';
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';

/** The placement of an actor since one commit. */
interface Stored {
  readonly owner: NodeId | null;
  readonly token: number;
  readonly version: number;
  readonly event: TraceEvent;
}

const described = ({ owner, token }: Stored): string => (owner === null ? 'no owner' : `the owner ${owner} with token ${token}`);

class ClaimsChecker implements Checker {
  comparisons = 0;
  /** By actor, in the order of their versions. */
  readonly #placements = new Map<string, Stored[]>();
  /** By host: the names under which it has registered. */
  readonly #names = new Map<NodeId, Set<NodeId | null>>();
  readonly #heads = new Map<string, string>();
  readonly #damaged = new Set<string>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    if (body.type === 'database') return this.#ofStore(event);
    if (body.type === 'node.register') this.#names.getOrInsertComputed(event.node, () => new Set()).add(body.name ?? event.node);
    if (!('actor' in body) || typeof body.actor !== 'string' || this.#damaged.has(body.actor)) return undefined;
    const history = this.#placements.get(body.actor) ?? [];
    switch (body.type) {
      case 'claim.read': {
        const stored = history.findLast(({ version }) => version <= body.readVersion);
        return this.#compare(event, stored, stored?.owner === body.owner, `finds ${body.owner ?? 'nobody'} as the owner of ${body.actor}`);
      }
      case 'claim.commit':
      case 'activate.load': {
        const stored = history.findLast(({ token, owner }) => token < body.token || (token === body.token && owner !== null));
        const isGranted = stored?.token === body.token && this.#isOwner(event.node, stored);
        return this.#compare(event, stored, isGranted, `holds ${body.actor} with token ${body.token}`);
      }
      case 'claim.release': {
        const stored = history.at(-1);
        return this.#compare(event, stored, stored?.owner === null || stored?.token !== body.token, `has released ${body.actor}`);
      }
      default:
        return undefined;
    }
  }

  #ofStore(event: TraceEvent): ViolationDetails | undefined {
    const damaged = damagedActorOf(event);
    if (damaged !== undefined) this.#damaged.add(damaged);
    const { writer = '', version = 0, writes = [] } = appliedCommitOf(event) ?? {};
    for (const write of writes) {
      if (write.isDamaged) this.#damaged.add(write.actor);
      const violation = this.#damaged.has(write.actor) ? undefined : this.#apply(event, writer, version, write);
      if (violation !== undefined) return violation;
    }
    return undefined;
  }

  #apply(event: TraceEvent, writer: NodeId, version: number, { actor, head, placement, lease }: ActorWrite): ViolationDetails | undefined {
    const history = this.#placements.getOrInsertComputed(actor, () => []);
    const before = history.at(-1);
    if (placement !== undefined) history.push({ owner: placement, token: lease?.token ?? before?.token ?? 0, version, event });
    if (head === undefined || head === null) return undefined;
    // To resolve a commit whose result is unknown, a node writes the head again as it was.
    const isUnchanged = this.#heads.get(actor) === `${head.token} ${head.version}`;
    this.#heads.set(actor, `${head.token} ${head.version}`);
    if (isUnchanged) return undefined;
    const isOwner = before?.token === head.token && this.#isOwner(writer, before);
    return this.#compare(event, before, isOwner, `stores a commit of ${actor} with token ${head.token}`, writer);
  }

  #isOwner(host: NodeId, { owner }: Stored): boolean {
    return owner === host || this.#names.get(host)?.has(owner) === true;
  }

  #compare(event: TraceEvent, stored: Stored | undefined, holds: boolean, does: string, node = event.node): ViolationDetails | undefined {
    if (stored === undefined) return undefined;
    this.comparisons++;
    if (holds) return undefined;
    const expected = `${node} acts on the claim that the store has, which is ${described(stored)}`;
    return violationAt(event, expected, `it ${does}`, [node], [stored.event.index]);
  }
}

export const claimsMatchTheStore: Invariant<EventBody> = {
  id: 'claims-match-the-store',
  statement: 'A node finds, holds and releases the claims that the database has really stored, and commits only under the stored one.',
  kind: 'always',
  eventTypes: ['database', 'node.register', 'claim.read', 'claim.commit', 'activate.load', 'claim.release'],
  witness: storeWitness,
  start: () => new ClaimsChecker(),
};
