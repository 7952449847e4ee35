/**
 * `steps-are-prompt` holds only without faults, and the checks of liveness begin after healing. In between, a pause of a minute before a retry
 * would break nothing else. But whatever the network and the database do, each of these waits ends with a timer of the process that waits.
 */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { type Bound, NodeSettings } from '../../shared/node-settings.js';
import { PerProcess } from '../../shared/processes.js';
import type { Checker, Invariant, ViolationDetails } from '../../../src/core/invariant.js';
import { ATTEMPT_MICROS_DEFAULT, BUGGIFY_MOMENT_MICROS, PEER_PAUSE, RETRY_PAUSE } from '../../../src/kelpie/tuning.js';
import { AcceptedCalls } from '../../shared/tickets.js';
import { Truth, TRUTH_TYPES } from '../../shared/truth.js';

/** The longest pause of the database's client after a conflict. */
const BACK_OFF_MICROS: Micros = 1_000_000;
/** A client that learns the incarnation of the node sends again and waits once more. */
const SILENCE_MICROS: Micros = 2 * ATTEMPT_MICROS_DEFAULT;
/** At its deadline a call may still look for its outcome, begin a trial, commit, and end the trial. */
const TRANSACTIONS_AFTER_DEADLINE = 4;
const TRANSACTION: Bound = { setting: 'storeMicros', plus: BUGGIFY_MOMENT_MICROS };

class WaitsEndUnderFaultsChecker implements Checker {
  readonly #nodes = new NodeSettings();
  readonly #begun = new PerProcess(() => new Map<string, TraceEvent>());
  readonly #calls = new AcceptedCalls();
  readonly #truth = new Truth();
  /** The latest attempt of each client at each request. */
  readonly #attempts = new Map<string, { readonly event: TraceEvent; readonly to: string }>();
  /** Requests with the nodes that have accepted them. Such a node says that it works on the call, which extends the wait. */
  readonly #accepted = new Set<string>();

  get comparisons(): number {
    return this.#nodes.comparisons;
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    const nodes = this.#nodes;
    const begun = this.#begun.of(event);
    switch (body.type) {
      case 'client.attempt':
      case 'client.answer': {
        const key = `${event.node} ${body.request}`;
        const before = this.#attempts.get(key);
        if (body.type === 'client.attempt') this.#attempts.set(key, { event, to: body.to });
        else this.#attempts.delete(key);
        if (before === undefined || this.#accepted.has(`${before.to} ${body.request}`)) return undefined;
        const bound = { setting: 'the longest pause', value: SILENCE_MICROS + RETRY_PAUSE.max };
        return nodes.atMost(this.#truth.punctualSince(before.event), event, 'waits for a node that has not accepted its call', bound);
      }
      case 'request.accept':
        this.#accepted.add(`${event.node} ${body.request}`);
        return void this.#calls.observe(event);
      case 'request.answer': {
        const accepted = this.#calls.observe(event)?.event;
        const excused = Math.max(begun.get(`unknown ${body.actor}`)?.at ?? -1, this.#truth.latest('commit/late', event.node)?.at ?? -1);
        if (accepted === undefined || excused >= accepted.at) return undefined;
        const plus = TRANSACTIONS_AFTER_DEADLINE * nodes.of(event, 'storeMicros');
        return nodes.atMost(this.#truth.punctualSince(accepted), event, 'leaves a call without a response', {
          setting: 'invocationMicros',
          plus,
        });
      }
      case 'claim.commit':
        return void begun.set(`load ${body.actor} ${body.token}`, event);
      case 'activate.load':
        return this.#atMost(event, `load ${body.actor} ${body.token}`, 'loads an actor', TRANSACTION);
      case 'commit.start':
        return void begun.set(`commit ${body.actor} ${body.commit}`, event);
      case 'commit.unknown':
      case 'commit.done':
      case 'commit.conflict':
      case 'commit.fenced': {
        // Its resolution goes on for as long as the lease lasts.
        if (body.type === 'commit.unknown') begun.set(`unknown ${body.actor}`, event);
        const key = `commit ${body.actor} ${body.commit}`;
        const isLate = (this.#truth.latest('commit/late', event.node)?.index ?? -1) > (begun.get(key)?.index ?? -1);
        const violation = isLate ? undefined : this.#atMost(event, key, 'waits for a commit', TRANSACTION);
        begun.delete(key);
        return violation;
      }
      case 'rollback':
        return void begun.set(`conflict ${body.actor} ${body.token}`, event);
      case 'invoke.start': {
        const bound = { setting: 'the longest pause', value: BACK_OFF_MICROS };
        return body.tries > 1 ? this.#atMost(event, `conflict ${body.actor} ${body.token}`, 'pauses after a conflict', bound) : undefined;
      }
      case 'peer.answer':
      case 'peer.wait':
        return void begun.set(`peer ${body.key}`, event);
      case 'peer.call':
        return body.attempt > 1 ? this.#judgePeerPause(event, `peer ${body.key}`, body.attempt) : undefined;
      default:
        this.#truth.observe(event);
        return nodes.observe(event);
    }
  }

  #judgePeerPause(event: TraceEvent, key: string, attempt: number): ViolationDetails | undefined {
    const before = this.#begun.of(event).get(key);
    const answer = before === undefined ? undefined : bodyOf(before);
    const { min, max } = PEER_PAUSE;
    // Where no event shows the header, the longest pause limits it.
    const mayHaveHeader = answer?.type === 'peer.answer' && answer.outcome.startsWith('status-');
    const askedMicros = answer?.type === 'peer.wait' ? answer.askedMicros : 0;
    const value = mayHaveHeader ? max : askedMicros + Math.min(max, min * 2 ** (attempt - 2));
    return this.#atMost(event, key, 'pauses before it calls a service again', { setting: 'the longest pause', value });
  }

  #atMost(event: TraceEvent, key: string, what: string, bound: Bound): ViolationDetails | undefined {
    return this.#nodes.atMost(this.#truth.punctualSince(this.#begun.of(event).get(key)), event, what, bound);
  }
}

export const waitsEndUnderFaults: Invariant<EventBody> = {
  id: 'waits-end-under-faults',
  statement:
    'Even while faults are active, responses, loads, commits and the pauses before retries take no longer than their timers allow.',
  kind: 'always',
  eventTypes: [
    ...TRUTH_TYPES,
    'node.settings',
    'client.attempt',
    'client.answer',
    'request.accept',
    'request.answer',
    'claim.commit',
    'activate.load',
    'commit.start',
    'commit.unknown',
    'commit.done',
    'commit.conflict',
    'commit.fenced',
    'rollback',
    'invoke.start',
    'peer.answer',
    'peer.wait',
    'peer.call',
  ],
  start: () => new WaitsEndUnderFaultsChecker(),
};
