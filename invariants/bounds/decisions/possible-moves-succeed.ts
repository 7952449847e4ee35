/** Most errors are a correct response to some migration, so a runtime that rejects them all breaks no other invariant. This judges those of notebooks. */
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { TRUTH_TYPES } from '../../shared/truth.js';
import { whileUndisturbed } from '../../shared/undisturbed.js';

/** With less capacity, a node may be full. */
const CAPACITY_MIN = 100;

interface Actor {
  activeOn: NodeId | undefined;
  openOrders: number;
  /** When the cooldown after its last order ends. */
  movableAt: Micros;
  /** Its last event that may stand in the way of an order. */
  obstacle: number;
}

const typeOn = (actor: string, node: NodeId): string => `${actor.slice(0, actor.indexOf(':'))} ${node}`;

class PossibleMovesSucceedChecker implements Checker {
  comparisons = 0;
  readonly #cooldownMicros: Micros;
  readonly #actors = new Map<string, Actor>();
  /** Types with the nodes that have served them and have much capacity. */
  readonly #targets = new Set<string>();
  readonly #orders = new Map<string, { readonly actor: Actor; readonly event: number; readonly isPossible: boolean }>();
  #hasLostNode = false;
  /** A node rejects orders until it is registered. */
  readonly #starting = new Set<NodeId>();

  constructor(cooldownMicros: Micros) {
    this.#cooldownMicros = cooldownMicros;
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'node.stop':
      case 'failover.plan':
        this.#hasLostNode = true;
        return undefined;
      case 'node.settings':
        return 'leaseMicros' in body.settings ? void this.#starting.add(event.node) : undefined;
      case 'node.register':
        return void this.#starting.delete(event.node);
      case 'claim.commit':
        return body.capacity < CAPACITY_MIN ? undefined : void this.#targets.add(typeOn(body.actor, event.node));
      case 'activate.done':
        this.#actor(body.actor).activeOn = event.node;
        return undefined;
      case 'deactivate.start':
        this.#actor(body.actor).activeOn = undefined;
        if (body.reason !== 'migration') this.#actor(body.actor).obstacle = event.index;
        return undefined;
      case 'migrate.prepare':
      case 'claim.lost':
        // A node that is only looking for the owner may have taken the order.
        if (body.type === 'claim.lost' || body.token === 0) this.#actor(body.actor).obstacle = event.index;
        return undefined;
      case 'op.invoke':
        return body.kind === 'migrate' ? this.#ordered(event, body.op, (body.args ?? {}) as Record<string, string>) : undefined;
      // After `op.info` the order stays open, since it may still be carried out.
      case 'op.ok':
      case 'op.fail':
        return this.#ended(event, body.op, body.type === 'op.fail' ? body.code : undefined);
      default:
        return undefined;
    }
  }

  #actor(name: string): Actor {
    return this.#actors.getOrInsertComputed(name, () => ({ activeOn: undefined, openOrders: 0, movableAt: 0, obstacle: -1 }));
  }

  #ordered(event: TraceEvent, op: string, { book, to }: { readonly book?: string; readonly to?: NodeId }): undefined {
    if (book === undefined || to === undefined) return;
    const actor = this.#actor(book);
    const isFree = this.#starting.size === 0 && actor.openOrders === 0 && event.at >= actor.movableAt;
    const isElsewhere = actor.activeOn !== undefined && actor.activeOn !== to;
    this.#orders.set(op, { actor, event: event.index, isPossible: isFree && isElsewhere && this.#targets.has(typeOn(book, to)) });
    actor.openOrders++;
    actor.obstacle = event.index;
  }

  #ended(event: TraceEvent, op: string, code: string | undefined): ViolationDetails | undefined {
    const order = this.#orders.get(op);
    if (order === undefined) return undefined;
    order.actor.openOrders--;
    order.actor.movableAt = event.at + this.#cooldownMicros;
    const isExcused = !order.isPossible || order.actor.obstacle > order.event || this.#hasLostNode;
    if (!isExcused) this.comparisons++;
    if (code === undefined || code === 'timeout' || isExcused) return undefined;
    return violationAt(event, `${op} moves its actor, since nothing stands in its way`, `it fails with ${code}`, undefined, [order.event]);
  }
}

export const possibleMovesSucceed: Invariant<EventBody> = {
  id: 'possible-moves-succeed',
  statement:
    'In an undisturbed cluster, the only migration of an active actor is not rejected if its target has the type and the capacity.',
  kind: 'always',
  eventTypes: [
    ...TRUTH_TYPES,
    'node.settings',
    'failover.plan',
    'claim.commit',
    'claim.lost',
    'activate.done',
    'deactivate.start',
    'migrate.prepare',
    'op.invoke',
    'op.ok',
    'op.fail',
  ],
  start: (knobs = {}, messageMicros) =>
    whileUndisturbed(
      knobs,
      messageMicros,
      () => new PossibleMovesSucceedChecker(knobs['migrationCooldownMicros'] ?? Number.POSITIVE_INFINITY),
    ),
};
