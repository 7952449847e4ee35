/**
 * A call that succeeds after 20 seconds breaks no other invariant. Its whole time has no tight bound, since it waits for other calls and for
 * the code of its actor. But each step of the runtime is a known number of messages in a row.
 */
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { withMargin } from '../../shared/margin.js';
import { counted } from '../../shared/message-text.js';
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import { type Truth, TRUTH_TYPES } from '../../shared/truth.js';
import { whileUndisturbed } from '../../shared/undisturbed.js';
import { type AnyBody, anyBodyOf } from '../../clients/programs/program-events.js';

/** Messages in a row that each step may take. A read, a commit and the read version of a transaction are two each. */
const MESSAGES = {
  'the first attempt': 0,
  // A sender that does not know the incarnation of the receiver learns it and sends again.
  'the delivery': 3,
  // A repeated call reads its journal: the header, the entries, a long entry, and the chunks of that.
  'the start of the next call': 10,
  // The reads of its outcome, with chunks and digest, or those of reminders, and the commit.
  'the commit': 10,
  'the response': 0,
  'the way back': 1,
  // A node changes the registry in one transaction at a time. Four may be ahead of this one, and the load follows it.
  'the activation': 60,
  'the release': 60,
  'the transfer': 4,
  'the move': 10,
  'the handover': 3,
} as const;
type Step = keyof typeof MESSAGES;

/** These may conflict, or wait for a transaction that did. */
const OF_REGISTRY: ReadonlySet<Step> = new Set(['the activation', 'the release', 'the move']);
/** The longest pause of a transaction after a conflict. */
const BACK_OFF_MICROS: Micros = 1_000_000;
/** With more actors, one transaction may not have room for all. */
const CROWD = 200;

/** Any step may also open a connection, or wait for two transactions that put its call on trial. */
const FURTHER_MESSAGES = 20;

const pairOf = (...nodes: readonly [NodeId, NodeId]): string => nodes.toSorted().join(' ');

class StepsArePromptChecker implements Checker {
  comparisons = 0;
  readonly #messageMicros: Micros;
  /** A step that begins again counts from then, so repeated requests and lost races only make it look shorter. */
  readonly #begun = new Map<string, TraceEvent>();
  /** When a request of each node to the database failed last. */
  readonly #failedAt = new Map<NodeId, Micros>();
  readonly #actors = new Set<string>();
  /** The node to which a client has sent each request last. */
  readonly #targets = new Map<string, NodeId>();
  /** Actors between two runs of an unfinished operation. */
  readonly #pausing = new Set<string>();
  /** When a call last went from one node to another, by both names. */
  readonly #metAt = new Map<string, Micros>();
  /** The forwards to a process that had not heard from their sender. */
  readonly #ofStrangers = new Set<TraceEvent>();

  constructor(
    private readonly truth: Truth,
    messageMicros: Micros,
  ) {
    this.#messageMicros = messageMicros;
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = anyBodyOf(event);
    const on = (name: string, node = event.node): string => `${name} on ${node}`;
    const begin = (step: Step, of: string): undefined => void this.#begun.set(`${step} of ${of}`, event);
    const end = (step: Step, of: string): ViolationDetails | undefined => this.#end(step, `${step} of ${of}`, event);
    switch (body.type) {
      case 'program.send': {
        // The node's own call under this id is not the arrival of a copy that its restart has lost.
        const delivery = `the delivery of ${on(body.call.requestId ?? '')}`;
        const isLost = this.truth.untilMicros(['restart'], event.node) >= (this.#begun.get(delivery)?.at ?? 0);
        return isLost ? void this.#begun.delete(delivery) : undefined;
      }
      case 'client.invoke':
        return begin('the first attempt', body.request);
      case 'client.attempt':
        // A client that has too little time for a node may never send it the call.
        if (body.attempt > 1) this.#giveUp(`the delivery of ${on(body.request, this.#targets.get(body.request))}`, event);
        this.#targets.set(body.request, body.to);
        begin('the delivery', on(body.request, body.to));
        return end('the first attempt', body.request);
      case 'forward':
        if (!this.#haveMet(event.node, body.to)) this.#ofStrangers.add(event);
        return begin('the delivery', on(body.request, body.to));
      case 'request.refuse':
        return end('the delivery', on(body.request));
      case 'request.accept': {
        const sent = this.#begun.get(`the delivery of ${on(body.request)}`);
        if (sent !== undefined) this.#metAt.set(pairOf(sent.node, event.node), event.at);
        begin('the start of the next call', on(body.actor));
        return end('the delivery', on(body.request));
      }
      case 'forward.fail': {
        begin('the start of the next call', on(body.actor));
        const delivery = on(body.request, body.to);
        if (this.#missedStop(event.node, body.to, this.#begun.get(`the delivery of ${delivery}`))) begin('the delivery', delivery);
        return end('the delivery', delivery);
      }
      case 'operation.interrupt':
        return void this.#pausing.add(on(body.actor));
      case 'operation.resume':
        this.#pausing.delete(on(body.actor));
        return begin('the start of the next call', on(body.actor));
      case 'operation.drop':
        this.#pausing.delete(on(body.actor));
        return undefined;
      case 'operation.finish':
        // Its caller may be gone, and then gets no response until it repeats the request.
        this.#begun.delete(`the response of ${on(`${body.actor} to ${body.request}`)}`);
        return begin('the start of the next call', on(body.actor));
      case 'activate.done':
      case 'request.duplicate':
      case 'invoke.code-end':
      case 'invoke.overrun':
      case 'deactivate.yield':
        return begin('the start of the next call', on(body.actor));
      case 'invoke.start':
        return body.tries === 1 && !this.#pausing.has(on(body.actor)) ? end('the start of the next call', on(body.actor)) : undefined;
      case 'commit.start':
        return begin('the commit', on(body.actor));
      case 'commit.done':
        return end('the commit', on(body.actor));
      case 'invoke.end':
        if (body.outcome === 'ok') begin('the response', on(`${body.actor} to ${body.request}`));
        return begin('the start of the next call', on(body.actor));
      case 'request.answer':
        begin('the start of the next call', on(body.actor));
        begin('the way back', body.request);
        return end('the response', on(`${body.actor} to ${body.request}`));
      case 'client.answer':
        // A call whose time is over at once makes no attempt. The next one is then that of another call with its id.
        if (this.#begun.get(`the first attempt of ${body.request}`)?.at === event.at) end('the first attempt', body.request);
        if (body.outcome === 'ok') return end('the way back', body.request);
        return this.#giveUp(`the delivery of ${on(body.request, this.#targets.get(body.request))}`, event);
      case 'database':
        return body.outcome === 'committed' ? undefined : void this.#failedAt.set(event.node, event.at);
      case 'activate.start':
        this.#actors.add(body.actor);
        return begin('the activation', on(body.actor));
      case 'activate.load':
      case 'claim.lost':
        return end('the activation', on(body.actor));
      case 'deactivate.done':
        return begin('the release', `${body.actor} with token ${body.token}`);
      case 'claim.release':
        return end('the release', `${body.actor} with token ${body.token}`);
      case 'migrate.stop':
        this.#begun.delete(`the release of ${body.actor} with token ${body.token}`);
        return begin('the transfer', body.actor);
      case 'migrate.transfer':
        begin('the move', body.actor);
        return end('the transfer', body.actor);
      case 'migrate.move':
        begin('the handover', body.actor);
        return end('the move', body.actor);
      case 'migrate.start':
        return end('the handover', body.actor);
      default:
        return undefined;
    }
  }

  /** A client whose deadline comes before a delivery is due does not send again. A later call with the same id is then no end of that delivery. */
  #giveUp(delivery: string, event: TraceEvent): undefined {
    const begun = this.#begun.get(delivery);
    if (begun !== undefined && event.at - begun.at <= this.#boundOf('the delivery')) this.#begun.delete(delivery);
  }

  /** A node announces its stop only to the processes that it has heard from. Those send it no call afterwards. */
  #missedStop(sender: NodeId, receiver: NodeId, sent: TraceEvent | undefined): boolean {
    if (!this.truth.serves(receiver) && !this.#haveMet(sender, receiver)) return true;
    // The receiver may have started again since.
    return sent !== undefined && this.#ofStrangers.has(sent) && this.truth.absentMicros(receiver) > sent.at;
  }

  #haveMet(...nodes: readonly [NodeId, NodeId]): boolean {
    const metAt = this.#metAt.get(pairOf(...nodes));
    return metAt !== undefined && nodes.every((node) => metAt >= this.truth.untilMicros(['start'], node));
  }

  #boundOf(step: Step): Micros {
    return withMargin((MESSAGES[step] + FURTHER_MESSAGES) * this.#messageMicros);
  }

  #end(step: Step, what: string, event: TraceEvent): ViolationDetails | undefined {
    const begun = this.#begun.get(what);
    this.#begun.delete(what);
    const boundMicros = this.#boundOf(step);
    if (begun !== undefined) this.comparisons++;
    if (begun === undefined || event.at - begun.at <= boundMicros) return undefined;
    const hasConflicted = (this.#failedAt.get(event.node) ?? Number.NEGATIVE_INFINITY) >= begun.at - BACK_OFF_MICROS;
    if (OF_REGISTRY.has(step) && (hasConflicted || this.#actors.size > CROWD)) return undefined;
    return violationAt(
      event,
      `${what} takes at most ${boundMicros} us, since it needs ${counted(MESSAGES[step], 'message')} in a row`,
      `${step} takes ${event.at - begun.at} us without any fault`,
      undefined,
      [begun.index],
    );
  }
}

export const stepsArePrompt: Invariant<AnyBody> = {
  id: 'steps-are-prompt',
  statement:
    'In an undisturbed cluster, each step of a call, an activation, a release and a migration takes no longer than the network latency of its messages.',
  kind: 'always',
  eventTypes: [
    ...TRUTH_TYPES,
    'program.send',
    'client.invoke',
    'client.attempt',
    'client.answer',
    'forward',
    'forward.fail',
    'request.refuse',
    'request.accept',
    'request.duplicate',
    'request.answer',
    'activate.done',
    'invoke.start',
    'invoke.end',
    'invoke.code-end',
    ...(['operation.interrupt', 'operation.resume', 'operation.finish', 'operation.drop'] as const),
    'invoke.overrun',
    'commit.start',
    'commit.done',
    'database',
    'activate.start',
    'activate.load',
    'claim.lost',
    'deactivate.yield',
    'deactivate.done',
    'claim.release',
    'migrate.stop',
    'migrate.transfer',
    'migrate.move',
    'migrate.start',
  ],
  start: (knobs = {}, messageMicros) => whileUndisturbed(knobs, messageMicros, (truth, micros) => new StepsArePromptChecker(truth, micros)),
};
