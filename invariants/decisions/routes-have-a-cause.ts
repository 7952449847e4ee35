/** A client repeats a call at another node, which hides a node that routes badly or gives up too soon. */
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../src/core/invariant.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { getOrInsert, localKey } from '../bookkeeping/event-keys.js';
import { isCurrent } from '../bookkeeping/members.js';

type View = Extract<EventBody, { readonly type: 'primary.view' }>;

/** Failed forwards after which a node gives up a call. */
const FORWARDS_MAX = 3;

class RoutesHaveACauseChecker implements Checker {
  comparisons = 0;
  /** What each incarnation has learned about each actor that it has tried to claim, and when. */
  readonly #routes = new Map<string, Map<string, TraceEvent>>();
  /** The latest view of each primary. */
  readonly #views = new Map<string, View>();
  /** By incarnation and node: the view from which it has learned that a registration of that node has ended. */
  readonly #ends = new Map<string, TraceEvent>();
  /** The copies of a request that an incarnation has accepted, their failed forwards, and the last such event. */
  readonly #calls = new Map<string, { copies: number; failures: number; failed?: number }>();
  /** Members that an incarnation has found silent. Further silence may have no event, as when a failed forward is sent again. */
  readonly #suspected = new Set<string>();
  /** The failure that explains it must be the next event of its process. */
  readonly #avoided = new Map<string, TraceEvent>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    const avoided = this.#avoided.get(event.node);
    this.#avoided.delete(event.node);
    const isSilence = body.type === 'heartbeat.suspect' || (body.type === 'forward.fail' && body.why !== 'not-owner');
    if (avoided?.incarnation === event.incarnation && !isSilence) {
      return violationAt(
        avoided,
        `${avoided.node} avoids only nodes that do not respond`,
        'no forward or heartbeat has gone without a response',
      );
    }
    switch (body.type) {
      case 'node.avoid':
        if (!this.#suspected.has(localKey(event, body.member))) this.#avoided.set(event.node, event);
        return undefined;
      case 'heartbeat.suspect':
        return void this.#suspected.add(localKey(event, body.member));
      case 'claim.lost':
        return this.#learn(event, body.actor, body.why === 'existing' ? `owner ${body.owner}` : 'free');
      case 'migrate.redirect':
        return this.#learn(event, body.actor, `owner ${body.to}`);
      case 'primary.view':
        return this.#adopt(event, body);
      case 'forward': {
        const known = this.#routes.get(localKey(event, body.actor));
        if (known !== undefined) this.comparisons++;
        const learned = known?.get(`owner ${body.to}`);
        const ended = this.#ends.get(localKey(event, body.to));
        if (!body.place && learned !== undefined && ended !== undefined && learned.at < ended.at) {
          const expected = `${event.node} looks ${body.actor} up again, since it knows that ${body.to} has ended`;
          return violationAt(event, expected, 'it follows the route from before', undefined, [learned.index, ended.index]);
        }
        if (body.to !== event.node && known?.has(body.place ? 'free' : `owner ${body.to}`) !== false) return undefined;
        const seen = body.place ? `it tells ${body.to} to claim it` : `it takes ${body.to} for its owner`;
        return violationAt(event, `${event.node} routes ${body.actor} according to its last registry lookup`, seen);
      }
      case 'request.accept':
        getOrInsert(this.#calls, localKey(event, body.request), () => ({ copies: 0, failures: 0 })).copies++;
        return undefined;
      case 'forward.fail':
        if (body.why === 'timeout') this.#suspected.add(localKey(event, body.to));
        return body.why === 'no-type' ? undefined : this.#failed(event, body.request);
      case 'request.answer': {
        const call = body.outcome === 'node-unavailable' ? this.#calls.get(localKey(event, body.request)) : undefined;
        if (call?.failed !== event.index - 1 || call.failures >= FORWARDS_MAX) return undefined;
        return violationAt(event, triesOf(event, body.request), `it gives up after ${call.failures}`, undefined, [call.failed]);
      }
      default:
        return undefined;
    }
  }

  #learn(event: TraceEvent, actor: string, route: string): undefined {
    getOrInsert(this.#routes, localKey(event, actor), () => new Map<string, TraceEvent>()).set(route, event);
  }

  /** Only a primary reports its views, so nothing is known about the time between its terms. */
  #adopt(event: TraceEvent, view: View): undefined {
    const before = this.#views.get(localKey(event));
    this.#views.set(localKey(event), view);
    for (const { node, nodeLife } of before?.term === view.term ? before.members.filter(isCurrent) : []) {
      const remains = view.members.some((now) => now.node === node && now.nodeLife === nodeLife && isCurrent(now));
      if (!remains) this.#ends.set(localKey(event, node), event);
    }
  }

  #failed(event: TraceEvent, request: string): ViolationDetails | undefined {
    const call = this.#calls.get(localKey(event, request));
    if (call === undefined) return undefined;
    call.failed = event.index;
    call.failures++;
    this.comparisons++;
    if (call.failures <= FORWARDS_MAX * call.copies) return undefined;
    return violationAt(event, triesOf(event, request), `${call.failures} have failed`);
  }
}

const triesOf = ({ node }: TraceEvent, request: string): string => `${node} tries ${FORWARDS_MAX} forwards for each copy of ${request}`;

export const routesHaveACause: Invariant<EventBody> = {
  id: 'routes-have-a-cause',
  statement: 'A node forwards a call according to its registry lookups, tries three times, and avoids only nodes that do not respond.',
  kind: 'always',
  eventTypes: [
    'node.avoid',
    'heartbeat.suspect',
    'claim.lost',
    'migrate.redirect',
    'primary.view',
    'forward',
    'forward.fail',
    'request.accept',
    'request.answer',
  ],
  start: () => new RoutesHaveACauseChecker(),
};
