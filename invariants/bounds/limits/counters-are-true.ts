/**
 * The runtime compares its own counters with its limits, and other invariants compare the same counters. A counter that is too low would pass
 * both. So this one counts the events. Where they are ambiguous, it takes the lowest count that they allow.
 */
import { bodyOf } from '../../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { localKey } from '../../shared/event-keys.js';
import { withoutIdsOfNodes } from '../../shared/ids-of-nodes.js';
import type { AnyBody } from '../../clients/programs/program-events.js';
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';

/** Copies of one request, and the fewest hops that one of them has made. */
interface Copies {
  count: number;
  hops: number;
}

function add(copies: Map<string, Copies>, key: string, hops: number): undefined {
  const before = copies.get(key);
  copies.set(key, { count: (before?.count ?? 0) + 1, hops: Math.min(hops, before?.hops ?? hops) });
}

/** Takes one copy away, and returns its hops. */
function take(copies: Map<string, Copies>, key: string): number {
  const found = copies.get(key);
  if (found !== undefined && --found.count === 0) copies.delete(key);
  return found?.hops ?? 0;
}

interface Attempts {
  count: number;
  /** The highest number that the runtime gave to one. */
  highest: number;
}

class CountersAreTrueChecker implements Checker {
  comparisons = 0;
  /** By receiver and request. Lost ones stay. */
  readonly #sent = new Map<string, Copies>();
  /** By incarnation and request. */
  readonly #open = new Map<string, Copies>();
  /** Depth of each request that a client or an actor has made. Calls of a node's own program have no event, and are not followed. */
  readonly #depths = new Map<string, number>();
  /** Calls of actors, by the incarnation that made them. */
  readonly #origins = new Set<string>();
  /** The running invocation, by incarnation and actor. */
  readonly #running = new Map<string, { readonly request: string; readonly token: number; readonly runs: number }>();
  /** How often the attempts at a request or a step may have begun with number 1. */
  readonly #rounds = new Map<string, number>();
  readonly #attempts = new Map<string, Attempts>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'client.invoke':
        this.#depths.set(body.request, 0);
        return this.#begin(body.request);
      case 'client.attempt':
        add(this.#sent, `${body.to} ${body.request}`, 0);
        return this.#attempt(event, body.request, body.attempt, 0);
      case 'request.accept':
        return add(this.#open, localKey(event, body.request), take(this.#sent, `${event.node} ${body.request}`));
      case 'request.answer':
        return void take(this.#open, localKey(event, body.request));
      case 'forward': {
        // An actor repeats its call on its own node without an event.
        const isFollowed = this.#depths.has(body.request) && !this.#origins.has(localKey(event, body.request));
        const hops = 1 + (isFollowed ? (this.#open.get(localKey(event, body.request))?.hops ?? 0) : 0);
        add(this.#sent, `${body.to} ${body.request}`, hops);
        return this.#tooLow(event, `hops of ${body.request}`, body.hops, hops);
      }
      case 'invoke.start': {
        const { request, token } = body;
        const before = this.#running.get(localKey(event, body.actor));
        const runs = before?.request === request && before.token === token ? before.runs + 1 : 1;
        this.#running.set(localKey(event, body.actor), { request, token, runs });
        return this.#tooLow(event, `runs of ${request}`, body.tries, runs);
      }
      case 'activate.load':
      case 'invoke.end':
        return void this.#running.delete(localKey(event, body.actor));
      case 'call.start': {
        const depth = 1 + (this.#depths.get(this.#running.get(localKey(event, body.actor))?.request ?? '') ?? 0);
        this.#depths.set(body.request, depth);
        this.#origins.add(localKey(event, body.request));
        return this.#tooLow(event, `calls in the chain of ${body.request}`, body.depth, depth);
      }
      case 'message.step':
        return this.#begin(`${body.actor.slice(body.actor.indexOf(':') + 1)}/${body.incarnation}/${body.message}/${body.step}`);
      case 'peer.call':
        // A restarted node also finds the step in its journal.
        return this.#attempt(event, body.key, body.attempt, 1);
      default:
        return undefined;
    }
  }

  #begin(name: string): undefined {
    this.#rounds.set(name, (this.#rounds.get(name) ?? 0) + 1);
  }

  #attempt(event: TraceEvent, name: string, number: number, roundsWithoutEvent: number): ViolationDetails | undefined {
    const attempts = this.#attempts.getOrInsertComputed(localKey(event, name), () => ({ count: 0, highest: 0 }));
    attempts.count += 1;
    attempts.highest = Math.max(attempts.highest, number);
    const rounds = (this.#rounds.get(name) ?? 1) + roundsWithoutEvent;
    return this.#tooLow(event, `attempts at ${name}`, attempts.highest, Math.ceil(attempts.count / rounds));
  }

  #tooLow(event: TraceEvent, what: string, reported: number, counted: number): ViolationDetails | undefined {
    this.comparisons++;
    return reported >= counted
      ? undefined
      : violationAt(event, `${event.node} counts at least ${counted} ${what}`, `its counter is ${reported}`);
  }
}

export const countersAreTrue: Invariant<AnyBody> = withoutIdsOfNodes({
  id: 'counters-are-true',
  statement: 'The counters of hops, call depth, runs and attempts, by which the runtime keeps its limits, miss nothing that has happened.',
  kind: 'always',
  eventTypes: [
    'client.invoke',
    'client.attempt',
    'request.accept',
    'request.answer',
    'forward',
    'invoke.start',
    'invoke.end',
    'activate.load',
    'call.start',
    'message.step',
    'peer.call',
  ],
  start: () => new CountersAreTrueChecker(),
});
