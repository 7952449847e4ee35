/** Each setting that says "at least this long" is a time between two events. No fault is an excuse, not even a wall clock that jumps. */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { NodeSettings, SETTINGS_TYPES } from '../bookkeeping/node-settings.js';
import type { Checker, Invariant, ViolationDetails } from '../../src/core/invariant.js';

const idOf = (actor: string): string => actor.slice(actor.indexOf(':') + 1);

interface Term {
  readonly event: TraceEvent;
  /** The event of the term before. An event may come long after its commit, but the next term begins only after it. */
  readonly after: TraceEvent | undefined;
  readonly leaseMicros: number;
}

class WaitsAreKeptChecker implements Checker {
  readonly #nodes = new NodeSettings();
  /** The first event about something, on any node. */
  readonly #first = new Map<string, TraceEvent>();
  /** The latest term of each claim. */
  readonly #terms = new Map<string, Term>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    const nodes = this.#nodes;
    switch (body.type) {
      case 'node.stop':
        return nodes.begin(event, 'stop');
      case 'node.leave':
        if (body.abandoned === 0) return undefined;
        return nodes.atLeast(nodes.begun(event, 'stop'), event, 'lets accepted calls run', { setting: 'drainMicros' });
      case 'node.avoid':
        return nodes.begin(event, body.member);
      case 'node.trust':
        return nodes.forget(event, body.member);
      case 'activate.start':
        return nodes.begin(event, body.actor);
      case 'claim.lost': {
        const avoided = body.why === 'elsewhere' ? nodes.begun(event, body.owner ?? '') : undefined;
        if (avoided === undefined || avoided.index > (nodes.begun(event, body.actor)?.index ?? 0)) return undefined;
        return nodes.atLeast(avoided, event, 'places no actors on a silent node', { setting: 'suspectMicros' });
      }
      case 'heartbeat.suspect':
        return this.#note(event, `suspect ${body.member} ${body.nodeLife}`);
      case 'primary.takeover':
        return this.#note(event, `takeover ${body.term}`);
      case 'failover.plan': {
        if (this.#first.has(`takeover ${body.term}`)) return undefined;
        const times = nodes.of(event, 'heartbeatsMissedFailed') - nodes.of(event, 'heartbeatsMissedSuspect');
        const suspected = this.#first.get(`suspect ${body.member} ${body.nodeLife}`);
        return nodes.atLeast(suspected, event, 'waits for a suspected member', { setting: 'heartbeatMicros', times });
      }
      case 'claim.commit':
      case 'lease.renew': {
        const key = `${body.actor} ${body.token}`;
        this.#terms.set(key, { event, after: this.#terms.get(key)?.event, leaseMicros: nodes.of(event, 'leaseMicros') });
        return undefined;
      }
      case 'failover.free': {
        const term = this.#terms.get(`${body.actor} ${body.token}`);
        if (term === undefined) return undefined;
        return nodes.atLeast(term.after, event, `leaves ${body.actor} to the failed ${body.member}`, {
          setting: 'leaseMicros',
          value: term.leaseMicros,
        });
      }
      case 'choice':
        return body.site === 'actor/idle-now' ? nodes.begin(event, body.site) : undefined;
      case 'invoke.start':
        return nodes.begin(event, `run ${body.actor} ${body.token}`);
      case 'activate.done':
        return nodes.begin(event, `active ${body.actor}`);
      case 'deactivate.start':
        return body.reason === 'idle' ? this.#judgeIdle(event, body.actor, body.token) : undefined;
      case 'commit.start': {
        const started = body.renewed === true && body.request !== null ? nodes.begun(event, `run ${body.actor} ${body.token}`) : undefined;
        const early = nodes.atLeast(started, event, 'keeps the transaction in which a call reads', {
          setting: 'storeMicros',
          times: 1 / 2,
        });
        if (early !== undefined || body.epoch === undefined) return early;
        this.#note(event, `epoch ${body.actor} ${body.epoch}`);
        const before = this.#first.get(`epoch ${body.actor} ${body.epoch - 1}`);
        return nodes.atLeast(before, event, 'keeps the outcomes of requests', { setting: 'outcomeKeptMicros' });
      }
      case 'agent.delete':
        return this.#note(event, `deleted ${body.actor} ${body.incarnation}`);
      case 'agent.forget': {
        const deleted = this.#first.get(`deleted ${body.actor} ${body.incarnation}`);
        return nodes.atLeast(deleted, event, 'keeps the keys of a deleted agent', { setting: 'agents.keptMicros' });
      }
      case 'message.step':
        this.#note(event, `${idOf(body.actor)}/${body.incarnation}/${body.message}/${body.step}`);
        return undefined;
      case 'drive.takeover': {
        const step = `${idOf(body.actor)}/${body.mark.split('/', 3).join('/')}`;
        return nodes.atLeast(this.#first.get(step), event, 'leaves a step to its driver', { setting: 'agents.takeOverMicros' });
      }
      case 'op.invoke':
        return body.kind === 'put' ? this.#note(event, body.op) : undefined;
      case 'wal.cleanup': {
        // The key of an entry names a step of an agent, or a put of a storage scenario.
        const setting = Number.isNaN(nodes.of(event, 'walKeptMicros')) ? 'agents.journalKeptMicros' : 'walKeptMicros';
        const early = body.keys.map((key) => nodes.atLeast(this.#first.get(key), event, `keeps ${key} in its log`, { setting }));
        return early.find((violation) => violation !== undefined);
      }
      default:
        return nodes.observe(event);
    }
  }

  /** `idle-timeout-respected` takes the time from the runtime's word. This takes it from the settings. */
  #judgeIdle(event: TraceEvent, actor: string, token: number): ViolationDetails | undefined {
    const activated = this.#nodes.begun(event, `active ${actor}`);
    const body = activated === undefined ? undefined : bodyOf(activated);
    const own = body?.type === 'activate.done' && body.idleMicros !== undefined ? { value: body.idleMicros } : {};
    const used = this.#nodes.begun(event, `run ${actor} ${token}`) ?? activated;
    if ((this.#nodes.begun(event, 'actor/idle-now')?.index ?? -1) > (used?.index ?? -1)) return undefined;
    return this.#nodes.atLeast(used, event, `keeps ${actor} without calls`, { setting: 'idleMicros', ...own });
  }

  #note(event: TraceEvent, key: string): undefined {
    if (!this.#first.has(key)) this.#first.set(key, event);
  }
}

export const waitsAreKept: Invariant<EventBody> = {
  id: 'waits-are-kept',
  statement:
    'A node waits as long as its settings say before it forgets a request, fails a member, frees its actors, abandons a call or takes over a step.',
  kind: 'always',
  eventTypes: [
    ...SETTINGS_TYPES,
    'node.stop',
    'node.leave',
    'node.avoid',
    'node.trust',
    'activate.start',
    'claim.lost',
    'heartbeat.suspect',
    'primary.takeover',
    'failover.plan',
    'claim.commit',
    'lease.renew',
    'failover.free',
    'choice',
    'invoke.start',
    'activate.done',
    'deactivate.start',
    'commit.start',
    'agent.delete',
    'agent.forget',
    'message.step',
    'drive.takeover',
    'op.invoke',
    'wal.cleanup',
  ],
  start: () => new WaitsAreKeptChecker(),
};
