/**
 * Each setting that says "at most this long" is a time between two events of a node. Lost messages and a slow database are no excuse, since
 * timeouts exist for them. Late timers are, so a wait is not judged if a fault may have delayed its process.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { getOrInsert, localKey } from '../bookkeeping/event-keys.js';
import { NodeSettings, SETTINGS_TYPES } from '../bookkeeping/node-settings.js';
import { DELAY_TYPES, ProcessDelays } from '../bookkeeping/process-delays.js';
import type { Checker, Invariant, ViolationDetails } from '../../src/core/invariant.js';

interface ActorUse {
  calls: number;
  isActive: boolean;
  last: TraceEvent;
  /** Of its type, if that has its own. */
  idleMicros?: number | undefined;
}

class TimeoutsAreEnforcedChecker implements Checker {
  readonly #nodes = new NodeSettings();
  /** Requests with the nodes that have accepted them. Such a node says that it works on the call, which extends the wait. */
  readonly #accepted = new Set<string>();
  /** By incarnation and actor. */
  readonly #actors = new Map<string, ActorUse>();
  readonly #delays = new ProcessDelays();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    const nodes = this.#nodes;
    switch (body.type) {
      case 'request.accept':
        this.#accepted.add(`${event.node} ${body.request}`);
        this.#use(event, body.actor).calls += 1;
        return nodes.begin(event, body.request);
      case 'request.answer':
        this.#use(event, body.actor).calls -= 1;
        return undefined;
      case 'activate.start':
        this.#use(event, body.actor).isActive = false;
        return undefined;
      case 'activate.done':
        Object.assign(this.#use(event, body.actor), { isActive: true, idleMicros: body.idleMicros });
        return undefined;
      case 'deactivate.start':
      case 'activate.drop':
      case 'lease.renew':
        return this.#judgeIdle(event, body.actor, body.type === 'lease.renew');
      case 'invoke.end':
        // The idle time begins when the code has ended.
        if (body.codeRuns === true) this.#use(event, body.actor).isActive = false;
        return undefined;
      case 'invoke.start':
      case 'commit.start':
        return this.#atMost(event, body.request ?? '', 'works on a call', 'invocationMicros');
      case 'forward':
        nodes.begin(event, `forward ${body.request}`);
        return this.#atMost(event, body.request, 'works on a call', 'invocationMicros');
      case 'forward.fail':
        if (this.#accepted.has(`${body.to} ${body.request}`)) return undefined;
        // A sender that learns the incarnation of the receiver sends again and waits once more.
        return this.#atMost(event, `forward ${body.request}`, 'waits for a silent node', 'forwardMicros', 2);
      case 'claim.read':
        return nodes.begun(event, body.claim) === undefined ? nodes.begin(event, body.claim) : undefined;
      case 'claim.commit':
      case 'claim.lost':
        return this.#atMost(event, body.claim, 'tries a transaction', 'storeMicros');
      case 'migrate.stop':
        return nodes.begin(event, `move ${body.migration}`);
      case 'migrate.transfer':
      case 'migrate.abort':
        if (body.type === 'migrate.abort' && body.step !== 'transfer') return undefined;
        return this.#atMost(event, `move ${body.migration}`, 'waits for the target of a move', 'migrationStepMicros');
      case 'peer.call':
        return nodes.begin(event, body.key);
      case 'peer.answer':
        return this.#atMost(event, body.key, 'waits for a service', 'agents.peerMicros');
      default:
        this.#delays.observe(event);
        return nodes.observe(event);
    }
  }

  #use(event: TraceEvent, actor: string): ActorUse {
    const use = getOrInsert(this.#actors, localKey(event, actor), (): ActorUse => ({ calls: 0, isActive: false, last: event }));
    use.last = event;
    return use;
  }

  #judgeIdle(event: TraceEvent, actor: string, stays: boolean): ViolationDetails | undefined {
    const use = this.#actors.get(localKey(event, actor));
    if (use?.isActive !== true) return undefined;
    use.isActive = stays;
    if (use.calls > 0) return undefined;
    const own = use.idleMicros === undefined ? {} : { times: 0, plus: use.idleMicros };
    return this.#nodes.atMost(this.#delays.punctualSince(use.last), event, 'keeps an actor without calls', {
      setting: 'idleMicros',
      ...own,
    });
  }

  #atMost(event: TraceEvent, key: string, what: string, setting: string, times = 1): ViolationDetails | undefined {
    return this.#nodes.atMost(this.#delays.punctualSince(this.#nodes.begun(event, key)), event, what, { setting, times });
  }
}

export const timeoutsAreEnforced: Invariant<EventBody> = {
  id: 'timeouts-are-enforced',
  statement: 'A node obeys its timeouts: for calls, forwards, transactions, moves, services and idle actors.',
  kind: 'always',
  eventTypes: [
    ...new Set([...SETTINGS_TYPES, ...DELAY_TYPES]),
    'request.accept',
    'request.answer',
    'activate.start',
    'activate.done',
    'deactivate.start',
    'activate.drop',
    'lease.renew',
    'invoke.end',
    'invoke.start',
    'commit.start',
    'forward',
    'forward.fail',
    'claim.read',
    'claim.commit',
    'claim.lost',
    'migrate.stop',
    'migrate.transfer',
    'migrate.abort',
    'peer.call',
    'peer.answer',
  ],
  start: () => new TimeoutsAreEnforcedChecker(),
};
