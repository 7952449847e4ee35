/** Calls to other actors are not rolled back. So a failure is indeterminate if it interrupts code that has made some, but not if that code throws it. */
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../src/core/invariant.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { localKey } from '../bookkeeping/event-keys.js';
import { ByTicket } from '../bookkeeping/tickets.js';
import { type AnyBody, anyBodyOf } from '../programs/program-events.js';

/** An invocation ends with these only if its code throws them, or returns what is no JSON. */
const THROWN: ReadonlySet<string | null> = new Set(['invalid-argument', 'actor-error', 'not-found']);

interface Call extends Progress {
  readonly invoked: number;
}

interface Progress {
  hasCalled: boolean;
  /** A run that had called another actor was interrupted. */
  mustDoubt: boolean;
  mayDoubt: boolean;
}

class DoubtHasACauseChecker implements Checker {
  comparisons = 0;
  readonly #calls = new Map<string, Call>();
  /** Requests that were sent several times, or by a node. Each copy has its own outcome. */
  readonly #shared = new Set<string>();
  /** By incarnation and actor. */
  readonly #running = new Map<string, Call | undefined>();
  readonly #byTicket = new ByTicket<Call | undefined>();
  /** By incarnation and actor, for those that activate: what the hook has done. Its error goes to the calls that wait. */
  readonly #hooks = new Map<string, Progress>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = anyBodyOf(event);
    if (body.type === 'program.send' && body.by === 'node' && body.call.requestId !== undefined) this.#shared.add(body.call.requestId);
    if (body.type === 'client.invoke') {
      if (this.#calls.has(body.request)) this.#shared.add(body.request);
      this.#calls.set(body.request, { invoked: event.index, hasCalled: false, mustDoubt: false, mayDoubt: false });
    }
    const call = this.#callOf(event, body);
    if (body.type === 'invoke.start') {
      this.#running.set(localKey(event, body.actor), call);
      this.#byTicket.set(event, call);
    }
    const hasHookFailed = this.#followHook(event, body);
    if (call === undefined) return undefined;
    call.mayDoubt ||= hasHookFailed;
    if (body.type !== 'client.answer') return note(call, body);
    if (this.#shared.has(body.request)) return undefined;

    const violation = (expected: string, seen: string) =>
      violationAt(event, `${body.request} ${expected}`, seen, undefined, [call.invoked]);
    if (body.outcome !== 'ok') this.comparisons++;
    if (body.outcome === 'error' && call.mustDoubt) {
      return violation('is indeterminate, since it was interrupted after a call to another actor', `'${body.code}' is reported as certain`);
    }
    if (body.outcome !== 'unknown' || !THROWN.has(body.code) || call.mustDoubt || call.mayDoubt) return undefined;
    return violation('has certainly failed, since its actor has rejected it', `'${body.code}' is reported as indeterminate`);
  }

  /** Returns whether the event is an answer with the error of a hook that may be indeterminate. */
  #followHook(event: TraceEvent, body: AnyBody): boolean {
    if (body.type === 'activate.load')
      this.#hooks.set(localKey(event, body.actor), { hasCalled: false, mustDoubt: false, mayDoubt: false });
    else if (body.type === 'activate.done') this.#hooks.delete(localKey(event, body.actor));
    else if (isOfCode(body)) {
      const hook = this.#hooks.get(localKey(event, body.actor));
      if (hook !== undefined) note(hook, body);
    }
    return body.type === 'request.answer' && this.#hooks.get(localKey(event, body.actor))?.mayDoubt === true;
  }

  #callOf(event: TraceEvent, body: AnyBody): Call | undefined {
    if (body.type === 'program.end') return this.#running.get(localKey(event, body.actor));
    if (isOfCode(body)) return this.#byTicket.get(event);
    return 'request' in body && typeof body.request === 'string' ? this.#calls.get(body.request) : undefined;
  }
}

const OF_CODE = ['call.start', 'call.end', 'record.start', 'program.end'] as const;

const isOfCode = (body: AnyBody): body is Extract<AnyBody, { readonly type: (typeof OF_CODE)[number] }> =>
  OF_CODE.some((type) => type === body.type);

function note(call: Progress, body: AnyBody): undefined {
  switch (body.type) {
    case 'call.start':
      call.hasCalled ||= body.onlyReads !== true;
      break;
    case 'call.end':
      call.mayDoubt ||= body.outcome !== 'ok';
      break;
    case 'invoke.start':
      call.mustDoubt ||= call.hasCalled && body.tries > 1;
      // Without a ticket, its calls are unknown.
      call.mayDoubt ||= body.ticket === undefined;
      break;
    case 'invoke.end':
      call.mustDoubt ||= call.hasCalled && (body.outcome === 'ended' || body.codeRuns === true);
      // Its first call may have been stored and not yet sent, and the actor then finishes the operation.
      call.mayDoubt ||= body.outcome === 'ended' && body.codeRuns === true;
      call.hasCalled = false;
      break;
    case 'program.end':
      // Code that returns has not rejected the call, so a failure after that is like one of its commit.
      call.mayDoubt ||= call.hasCalled && !body.threw;
      break;
    case 'record.start':
      // The function of a record may have had an effect, however it ends.
      call.mayDoubt = true;
      break;
    case 'operation.interrupt':
    case 'operation.stall':
      // Its actor or an operator may run it again.
      call.mayDoubt = true;
      break;
    case 'client.attempt':
      call.mayDoubt ||= body.attempt > 1;
      break;
    case 'forward.fail':
      call.mayDoubt ||= body.why === 'timeout';
      break;
    default:
      call.mayDoubt ||= body.type === 'invoke.suspected';
  }
}

export const doubtHasACause: Invariant<AnyBody> = {
  id: 'doubt-has-a-cause',
  statement:
    'A call that is interrupted after it has called another actor is indeterminate. One that its actor rejects at the first attempt is not.',
  kind: 'always',
  eventTypes: [
    'client.invoke',
    'client.attempt',
    'client.answer',
    'forward.fail',
    'activate.load',
    'activate.done',
    'request.answer',
    'invoke.start',
    'invoke.end',
    'invoke.suspected',
    'operation.interrupt',
    'operation.stall',
    'call.start',
    'call.end',
    'program.send',
    'record.start',
    'program.end',
  ],
  start: () => new DoubtHasACauseChecker(),
};
