/** Settings that are numbers of things hold both ways. A node that refuses calls below its limit has lost places, and will lose all. */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { getOrInsert, incarnationOf } from '../bookkeeping/event-keys.js';
import { NodeSettings, SETTINGS_TYPES } from '../bookkeeping/node-settings.js';
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../src/core/invariant.js';

type Accepted = Extract<EventBody, { readonly type: 'request.accept' }>;

class CountsMatchSettingsChecker implements Checker {
  readonly #nodes = new NodeSettings();
  /** The open calls of each incarnation. */
  readonly #open = new Map<string, Accepted[]>();
  readonly #names = new Set<string>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'request.accept': {
        const open = this.#openOf(event);
        const count = open.push(body);
        if (count <= Math.min(this.#nodes.of(event, 'mailbox'), this.#nodes.of(event, 'pendingPerActor'))) return undefined;
        return (
          this.#atMost(event, 'mailbox', open.filter(({ depth }) => depth === body.depth).length, 'open calls') ??
          this.#atMost(event, 'pendingPerActor', open.filter(({ actor }) => actor === body.actor).length, `open calls of ${body.actor}`)
        );
      }
      case 'forward':
        return this.#atMost(event, 'hops', body.hops, 'hops in a call');
      case 'call.start':
        return (
          this.#atMost(event, 'callDepth', body.depth, 'calls in a chain') ??
          this.#atMost(event, 'callsInFlight', body.inFlight, `open calls from ${body.actor}`)
        );
      case 'request.answer': {
        const open = this.#openOf(event);
        const index = open.findIndex(({ actor, request }) => request === body.request && actor === body.actor);
        if (index >= 0) open.splice(index, 1);
        return undefined;
      }
      case 'request.refuse': {
        if (body.code !== 'overloaded') return undefined;
        const open = this.#openOf(event);
        if (open.filter(({ actor }) => actor === body.actor).length >= this.#nodes.of(event, 'pendingPerActor')) return undefined;
        return this.#atLeast(event, 'mailbox', open.filter(({ depth }) => depth === body.depth).length, 'open calls when it refuses one');
      }
      case 'heartbeat.suspect':
        return this.#atLeast(event, 'heartbeatsMissedSuspect', body.missed, 'missed heartbeats when it suspects a member');
      case 'member.join-fail':
        return this.#atLeast(event, 'joinTries', body.tries, 'failed attempts when it gives up joining');
      case 'node.forget':
        return this.#atLeast(event, 'goneNodesKept', this.#names.size - 1, 'records of other nodes when it removes one');
      case 'peer.call':
        return this.#atMost(event, 'agents.peerTries', body.attempt, 'attempts for one step');
      default:
        if (body.type === 'node.settings') this.#names.add(event.node);
        return this.#nodes.observe(event);
    }
  }

  #openOf(event: TraceEvent): Accepted[] {
    return getOrInsert(this.#open, incarnationOf(event), () => []);
  }

  #atMost(event: TraceEvent, setting: string, count: number, what: string): ViolationDetails | undefined {
    const limit = this.#nodes.of(event, setting);
    return count > limit ? broken(event, setting, count, `at most ${limit} ${what}`) : undefined;
  }

  #atLeast(event: TraceEvent, setting: string, count: number, what: string): ViolationDetails | undefined {
    const limit = this.#nodes.of(event, setting);
    return count < limit ? broken(event, setting, count, `at least ${limit} ${what}`) : undefined;
  }
}

const broken = (event: TraceEvent, setting: string, count: number, expected: string): ViolationDetails =>
  violationAt(event, `${event.node} has ${expected}`, `it ignores ${setting}: it has ${count}`);

export const countsMatchSettings: Invariant<EventBody> = {
  id: 'counts-match-settings',
  statement: 'A node accepts exactly as many calls as its settings allow, and tries as often as they say.',
  kind: 'always',
  eventTypes: [
    ...SETTINGS_TYPES,
    'request.accept',
    'request.answer',
    'request.refuse',
    'forward',
    'call.start',
    'heartbeat.suspect',
    'member.join-fail',
    'node.forget',
    'peer.call',
  ],
  start: () => new CountsMatchSettingsChecker(),
};
