/**
 * A cluster that puts all actors on one node gives right answers. This judges the two strategies whose choices follow from the events: the others
 * depend on chance, or on counts that a node has read earlier.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { DISTURBANCES, whileUndisturbed } from '../bookkeeping/undisturbed.js';
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../src/core/invariant.js';

/** Values of the knob `placement`. */
const AFFINITY = 0;
const ROUND_ROBIN = 3;
/** A node leaves out those that seem full. With less room than this, one may. */
const CAPACITY_MIN = 100;

interface Chooser {
  /** How many nodes it knows of. */
  readonly nodes: number;
  /** Its last choice, if that was itself. */
  kept: number | undefined;
}

class PlacementChecker implements Checker {
  readonly #strategy: number | undefined;
  readonly #choosers = new Map<NodeId, Chooser>();
  /** Actors with the node that another one has chosen for them. */
  readonly #placed = new Set<string>();
  /** Some node may be left out of the choice. */
  #isNarrowed = false;

  constructor(strategy: number | undefined) {
    this.#strategy = strategy;
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'node.register':
        this.#isNarrowed ||= body.capacity < CAPACITY_MIN;
        return undefined;
      case 'claim.commit':
        this.#isNarrowed ||= 2 * body.count > body.capacity;
        return undefined;
      case 'node.avoid':
      case 'node.stop':
        this.#isNarrowed = true;
        return undefined;
      case 'node.list':
        if (this.#choosers.get(event.node)?.nodes !== body.nodes) this.#choosers.set(event.node, { nodes: body.nodes, kept: undefined });
        return undefined;
      case 'forward':
        return body.place ? void this.#placed.add(`${body.actor} ${body.to}`) : undefined;
      case 'claim.read':
        if (body.decision === 'elsewhere') return this.#passedOn(event, body.actor);
        return body.decision === 'new' && !this.#placed.has(`${body.actor} ${event.node}`) ? this.#kept(event, body.actor) : undefined;
      default:
        return undefined;
    }
  }

  #passedOn(event: TraceEvent, actor: string): ViolationDetails | undefined {
    const chooser = this.#choosers.get(event.node);
    if (chooser !== undefined) chooser.kept = undefined;
    if (this.#strategy !== AFFINITY) return undefined;
    return violationAt(
      event,
      `${event.node} keeps ${actor}, since its placement is affinity`,
      'it ignores placement: it chooses another node',
    );
  }

  #kept(event: TraceEvent, actor: string): ViolationDetails | undefined {
    const chooser = this.#choosers.get(event.node);
    if (this.#strategy !== ROUND_ROBIN || this.#isNarrowed || chooser === undefined || chooser.nodes < 2) return undefined;
    const before = chooser.kept;
    chooser.kept = event.index;
    if (before === undefined) return undefined;
    const expected = `${event.node} passes ${actor} to another of its ${chooser.nodes} nodes, since its placement is round-robin`;
    return violationAt(event, expected, 'it ignores placement: it chooses itself twice in a row', undefined, [before]);
  }
}

export const placementFollowsItsStrategy: Invariant<EventBody> = {
  id: 'placement-follows-its-strategy',
  statement: 'Before the first fault, a node with affinity keeps new actors, and one with round-robin takes turns with the other nodes.',
  kind: 'always',
  eventTypes: [...DISTURBANCES, 'node.register', 'node.avoid', 'node.stop', 'node.list', 'forward', 'claim.read', 'claim.commit'],
  start: (knobs = {}, messageMicros) => whileUndisturbed(messageMicros, () => new PlacementChecker(knobs['placement'])),
};
