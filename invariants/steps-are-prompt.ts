/**
 * A call that succeeds after 20 seconds breaks no other invariant. Its whole time has no tight bound, since it waits for other calls and for
 * the code of its actor. But each step of the runtime is a known number of messages in a row.
 *
 * Claim and load are not timed: a claim that is split in two would end the run as slow, before it shows two owners.
 */
import { bodyOf, type EventBody } from '../src/kelpie-events.js';
import type { Micros } from '../src/ports.js';
import type { TraceEvent } from '../src/trace.js';
import { counted } from './bookkeeping/message-text.js';
import { DISTURBANCES, whileUndisturbed } from './bookkeeping/undisturbed.js';
import { type Checker, type Invariant, violationAt, type ViolationDetails } from './invariant.js';

/** Messages in a row that each step may take. A read, a commit and the read version of a transaction are two each. */
const MESSAGES = {
  'the first attempt': 0,
  // A sender that does not know the incarnation of the receiver learns it and sends again.
  'the delivery': 3,
  // A repeated call looks for its outcome, the chunks of that, and its digest.
  'the start of the next call': 8,
  // The same reads, or those of reminders, and the commit.
  'the commit': 10,
  'the answer': 0,
  'the way back': 1,
} as const;
type Step = keyof typeof MESSAGES;

/** For the batches in which the database commits. */
const SLACK_MICROS: Micros = 2_000;

class StepsArePromptChecker implements Checker {
  readonly #messageMicros: Micros;
  /** A step that begins again counts from then, so repeated requests and lost races only make it look shorter. */
  readonly #begun = new Map<string, TraceEvent>();

  constructor(messageMicros: Micros) {
    this.#messageMicros = messageMicros;
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    const on = (name: string, node = event.node): string => `${name} on ${node}`;
    const begin = (step: Step, of: string): undefined => void this.#begun.set(`${step} of ${of}`, event);
    const end = (step: Step, of: string): ViolationDetails | undefined => this.#end(step, `${step} of ${of}`, event);
    switch (body.type) {
      case 'client.invoke':
        return begin('the first attempt', body.request);
      case 'client.attempt':
        begin('the delivery', on(body.request, body.to));
        return end('the first attempt', body.request);
      case 'forward':
        return begin('the delivery', on(body.request, body.to));
      case 'request.refuse':
        return end('the delivery', on(body.request));
      case 'request.accept':
        begin('the start of the next call', on(body.actor));
        return end('the delivery', on(body.request));
      case 'activate.done':
      case 'request.duplicate':
      case 'forward.fail':
      case 'invoke.code-end':
      case 'invoke.overrun':
        return begin('the start of the next call', on(body.actor));
      case 'invoke.start':
        return body.tries === 1 ? end('the start of the next call', on(body.actor)) : undefined;
      case 'commit.start':
        return begin('the commit', on(body.actor));
      case 'commit.done':
        return end('the commit', on(body.actor));
      case 'invoke.end':
        if (body.outcome === 'ok') begin('the answer', on(`${body.actor} to ${body.request}`));
        return begin('the start of the next call', on(body.actor));
      case 'request.answer':
        begin('the start of the next call', on(body.actor));
        begin('the way back', body.request);
        return end('the answer', on(`${body.actor} to ${body.request}`));
      case 'client.answer':
        return body.outcome === 'ok' ? end('the way back', body.request) : undefined;
      default:
        return undefined;
    }
  }

  #end(step: Step, what: string, event: TraceEvent): ViolationDetails | undefined {
    const begun = this.#begun.get(what);
    this.#begun.delete(what);
    const boundMicros = MESSAGES[step] * this.#messageMicros + SLACK_MICROS;
    if (begun === undefined || event.at - begun.at <= boundMicros) return undefined;
    return violationAt(
      event,
      `${what} takes at most ${boundMicros} us, since it needs ${counted(MESSAGES[step], 'message')} in a row`,
      `${step} takes ${event.at - begun.at} us without any fault`,
      undefined,
      [begun.index],
    );
  }
}

export const stepsArePrompt: Invariant<EventBody> = {
  id: 'steps-are-prompt',
  statement: 'Before the first fault, each step of a call takes no longer than its messages: delivery, start, commit and answer.',
  kind: 'always',
  eventTypes: [
    ...DISTURBANCES,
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
    'invoke.overrun',
    'commit.start',
    'commit.done',
  ],
  start: (_, messageMicros) => whileUndisturbed(messageMicros, (micros) => new StepsArePromptChecker(micros)),
};
