/**
 * The records of the registry are written together, so they agree at every version. The placement, the lease and the node's list name the
 * same holder of an actor, and each node counts the actors placed on it. Each record has its own readers: failover uses the list, takeover
 * the lease, and placement the count. So a wrong record may stay unnoticed until an actor is lost. An auditor reads all of them at one
 * version.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import { listed } from '../shared/message-text.js';
import { type AuditEvent, bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Checker, type Invariant } from '../../src/core/invariant.js';

type Actor = Extract<AuditEvent, { type: 'audit.actor' }>;
type Node = Extract<AuditEvent, { type: 'audit.node' }>;

const listsOf = (nodes: readonly string[]): string =>
  nodes.length === 0 ? 'it is in no list' : `it is in the list of ${nodes.join(' and ')}`;

class RegistryAgreesChecker implements Checker {
  comparisons = 0;
  #audited = false;
  readonly #nodes = new Map<string, Node>();
  /** The events of these records. */
  readonly #events = new Map<string, number>();
  /** Actors placed on the current registration of each node. */
  readonly #placed = new Map<string, string[]>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'audit.node':
        this.#nodes.set(body.member, body);
        this.#events.set(body.member, event.index);
        return undefined;
      case 'audit.actor':
        return this.#actor(event, body);
      case 'audit.end': {
        const violation = body.complete ? this.#end(event, body.misplaced) : undefined;
        // Each round has an audit of its own.
        this.#nodes.clear();
        this.#placed.clear();
        return violation;
      }
      default:
        return undefined;
    }
  }

  #actor(event: TraceEvent, { actor, placement, lease, heldBy }: Actor): ViolationDetails | undefined {
    this.comparisons++;
    if (placement === null) {
      if (heldBy.length === 0) return undefined;
      return violationAt(event, `${actor} is not placed on any node, so it is in no node's list`, listsOf(heldBy), heldBy);
    }
    const { node, nodeLife, token } = placement;
    if (heldBy.length !== 1 || heldBy[0] !== node) {
      return violationAt(event, `${actor} is placed on ${node}, so it is in the list of ${node} and in no other`, listsOf(heldBy), [node]);
    }
    if (lease === null || lease.holder !== node || lease.nodeLife !== nodeLife || lease.token !== token) {
      const expected = `the lease of ${actor} belongs to registration ${nodeLife} of ${node} with token ${token}, like its placement`;
      const seen =
        lease === null ? 'there is no lease' : `it belongs to registration ${lease.nodeLife} of ${lease.holder} with token ${lease.token}`;
      return violationAt(event, expected, seen, [node]);
    }
    const record = this.#nodes.get(node);
    if (record === undefined || record.nodeLife < nodeLife) {
      const expected = `${node} has a record of registration ${nodeLife}, because ${actor} is placed on it`;
      return violationAt(event, expected, record === undefined ? 'it has no record' : `its record is of registration ${record.nodeLife}`, [
        node,
      ]);
    }
    if (record.nodeLife === nodeLife) this.#placed.set(node, [...(this.#placed.get(node) ?? []), actor]);
    return undefined;
  }

  #end(event: TraceEvent, misplaced: readonly string[]): ViolationDetails | undefined {
    this.#audited = true;
    for (const { member, nodeLife, count } of this.#nodes.values()) {
      const placed = this.#placed.get(member) ?? [];
      this.comparisons++;
      if (count === placed.length) continue;
      const expected = `registration ${nodeLife} of ${member} counts the actors placed on it (${placed.length}): ${listed(placed)}`;
      return violationAt(event, expected, `its record counts ${count}`, [member], [this.#events.get(member)]);
    }
    const [key] = misplaced;
    return key === undefined
      ? undefined
      : violationAt(
          event,
          'the database contains only intact keys that src/kelpie/storage/keys.ts declares, each with its owner',
          `it contains ${key}`,
        );
  }

  finish(): 'unknown' | undefined {
    return this.#audited ? undefined : 'unknown';
  }
}

export const registryAgrees: Invariant<EventBody> = {
  id: 'registry-agrees',
  statement:
    'The records of the registry agree: every placed actor has a lease and is in the list of its node, and each node counts its actors.',
  kind: 'always',
  eventTypes: ['audit.node', 'audit.actor', 'audit.end'],
  start: () => new RegistryAgreesChecker(),
};
