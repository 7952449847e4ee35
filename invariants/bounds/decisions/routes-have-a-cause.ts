/**
 * A client repeats a call at another node, which hides a node that routes badly or gives up too soon. How a node learns its routes is its own
 * affair, so only forwards that cannot help are violations.
 */
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { limits } from '../../../src/kelpie/tuning.js';
import { localKey } from '../../shared/event-keys.js';
import { ACCEPTED_TYPES, AcceptedCalls } from '../../shared/tickets.js';
import { isCurrent } from '../../shared/members.js';

type Of<Type> = Extract<EventBody, { readonly type: Type }>;

class RoutesHaveACauseChecker implements Checker {
  comparisons = 0;
  /** By process and actor: the latest lookup or forward. */
  readonly #routes = new Map<string, { readonly to: string | null | undefined; readonly event: TraceEvent }>();
  /** By process and actor: whether every lookup so far has found an owner. */
  readonly #isOwned = new Map<string, boolean>();
  /** The latest view of each primary. */
  readonly #views = new Map<string, Of<'primary.view'>>();
  /** By process and node: the view from which it has learned that a registration of that node has ended. */
  readonly #ends = new Map<string, TraceEvent>();
  readonly #calls = new AcceptedCalls();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'claim.lost':
        this.#isOwned.set(localKey(event, body.actor), body.why === 'existing' && this.#isOwned.get(localKey(event, body.actor)) !== false);
        return void this.#routes.set(localKey(event, body.actor), { to: body.owner, event });
      case 'migrate.redirect':
        return void this.#routes.delete(localKey(event, body.actor));
      case 'primary.view':
        return this.#adopt(event, body);
      case 'forward':
        return this.#forward(event, body);
      default:
        return this.#countForwards(event, body);
    }
  }

  #forward(event: TraceEvent, { actor, to, place }: Of<'forward'>): ViolationDetails | undefined {
    const before = this.#routes.get(localKey(event, actor));
    this.#routes.set(localKey(event, actor), { to, event });
    this.comparisons++;
    if (place && this.#isOwned.get(localKey(event, actor)) === true)
      return violationAt(event, `${event.node} routes ${actor} according to its last registry lookup`, `it tells ${to} to claim it`);
    const ended = this.#ends.get(localKey(event, to));
    if (place || before?.to !== to || ended === undefined || before.event.at >= ended.at) return undefined;
    const expected = `${event.node} looks ${actor} up again, since it knows that ${to} has ended`;
    return violationAt(event, expected, 'it follows the route from before', undefined, [before.event.index, ended.index]);
  }

  /** Only a primary reports its views, so nothing is known about the time between its terms. */
  #adopt(event: TraceEvent, view: Of<'primary.view'>): undefined {
    const before = this.#views.get(localKey(event));
    this.#views.set(localKey(event), view);
    for (const { node, nodeLife } of before?.term === view.term ? before.members.filter(isCurrent) : []) {
      const remains = view.members.some((now) => now.node === node && now.nodeLife === nodeLife && isCurrent(now));
      if (!remains) this.#ends.set(localKey(event, node), event);
    }
  }

  #countForwards(event: TraceEvent, body: EventBody): ViolationDetails | undefined {
    const call = this.#calls.observe(event);
    const failed = call?.failedForwards.filter(({ why }) => why !== 'no-type') ?? [];
    const last = failed.at(-1)?.event.index;
    if (call === undefined || last === undefined) return undefined;
    this.comparisons++;
    const expected = `${event.node} tries ${limits.FORWARDS_MAX} forwards for each copy of ${call.request}`;
    if (failed.length > limits.FORWARDS_MAX) return violationAt(event, expected, `${failed.length} have failed`);
    const givesUp = body.type === 'request.answer' && body.outcome === 'node-unavailable' && last === event.index - 1;
    if (!givesUp || failed.length === limits.FORWARDS_MAX) return undefined;
    return violationAt(event, expected, `it gives up after ${failed.length}`, undefined, [last]);
  }
}

export const routesHaveACause: Invariant<EventBody> = {
  id: 'routes-have-a-cause',
  statement:
    'A node places no actor that it knows to have an owner, gives up its routes to a member that has ended, and tries as many forwards as its limit says.',
  kind: 'always',
  eventTypes: ['claim.lost', 'migrate.redirect', 'primary.view', 'forward', ...ACCEPTED_TYPES],
  start: () => new RoutesHaveACauseChecker(),
};
