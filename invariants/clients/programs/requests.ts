/**
 * The rules of docs/reference/kelpie-actors.md about calls: a request takes effect at most once, its caller gets what the actor has returned or
 * thrown, and a certain error means no effect. A request is all equal calls with one id to one actor. Another call with
 * that id is rejected, or takes effect in its place.
 */
import { violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { DRIFT_ONE_IN } from '../../shared/node-settings.js';
import { argumentOf, CORRUPTED, DEADLINE_MICROS, isRetriable, MISMATCH, rejectionBySender, responseWithoutProgram } from './model.js';
import type { Call, Step } from './program.js';
import type { ProgramEventOf } from './program-events.js';
import type { Act, Attempt } from './repeats.js';
import { codeIn, shown, thrown } from './values.js';

/** A run, as the maker of calls. Calls are recognized by their content, so those of every run of one request are the same requests. */
export interface Caller {
  /** Names the request, the due time or the hook that it serves. */
  readonly serves: string;
  readonly chain: readonly string[];
  readonly attempt: Attempt;
  readonly nextStep: Step | undefined;
}

interface Request {
  readonly name: string;
  readonly firstSentMicros: Micros;
  /** All requests with its id, by their operation and argument. */
  readonly namesakes: ReadonlyMap<string, Request>;
  /** The responses that its runs allow, each with the event that has decided it. */
  readonly allowed: Map<string, number>;
  /** The errors that its runs have got from their own calls. Callers need not retry a stored one. */
  readonly passedOn: Set<string>;
  /** An operator has dropped it. Each later request with its id gets that error. */
  isDropped?: true;
  /** The commit that has changed the actor. */
  effect?: Result & { readonly copies: readonly Send[] };
  /** The first result that a client got. */
  received?: Result;
}

interface Result {
  readonly result: string;
  readonly event: number;
}

export interface Send {
  readonly event: number;
  /** Until then a client retries every retriable error. Other callers give up earlier. */
  readonly retriesUntil: Micros;
  readonly call: Call;
  readonly request: Request;
  /** The actors that wait for it. Empty for a client's call. */
  readonly chain: readonly string[];
  /** The error with which its sender must reject it. */
  readonly rejection: string | undefined;
  readonly caller: Caller | undefined;
  /** Present if an actor has sent it. */
  readonly act: Act | undefined;
  /** Its caller never looks at its outcome. */
  readonly isIgnored: boolean;
  /** The sends with its name, oldest first. The called actor cannot tell them apart. */
  readonly copies: readonly Send[];
  certainError?: { readonly seen: string; readonly event: number };
}

export class Requests {
  readonly #callDepth: number;
  readonly #hadDamageSince: (micros: Micros) => boolean;
  readonly #requests = new Map<string, Map<string, Request>>();
  readonly #sends = new Map<string, Send>();
  /** By the name that their argument carries. */
  readonly #copies = new Map<string, Send[]>();
  /** By actor: errors that all its waiting calls may get, such as that of a failed activation. */
  readonly #sharedErrors = new Map<string, Set<string>>();

  /** An operation has been failing for long enough to block its actor. */
  #hasStalls = false;

  constructor(callDepth: number, hadDamageSince: (micros: Micros) => boolean) {
    this.#hadDamageSince = hadDamageSince;
    this.#callDepth = callDepth;
  }

  /** The latest send with this name in its argument. */
  find(name: string): Send | undefined {
    return this.#copies.get(name)?.at(-1);
  }

  sent(event: TraceEvent, body: ProgramEventOf<'program.send'>, caller: Caller | undefined): void {
    const { actor, send, by, call, name: carried = send } = body;
    const chain = caller?.chain ?? [];
    // Nodes and actors accept a deadline of 0, and time out.
    const rejectionByClient = by === 'client' && call.deadlineMicros === 0 ? 'invalid-argument' : undefined;
    const rejection = rejectionBySender(call, carried, chain, this.#callDepth) ?? rejectionByClient;
    let name = `request ${call.requestId ?? send} to ${actor}`;
    let act: Act | undefined;
    if (caller !== undefined && rejection === undefined) {
      const content = `${call.operation} of ${actor} with ${shown(argumentOf(call, carried))}`;
      act = caller.attempt.begins(event, content, caller.nextStep?.awaits);
      name = `call ${carried} of ${caller.serves}, to ${actor}`;
    }
    const namesakes = this.#requests.getOrInsertComputed(name, () => new Map<string, Request>());
    const request = namesakes.getOrInsertComputed(
      caller === undefined ? `${call.operation} ${shown(argumentOf(call, carried) ?? null)}` : '',
      (): Request => ({ name, namesakes, firstSentMicros: event.at, allowed: new Map(), passedOn: new Set() }),
    );
    const response = rejection === undefined ? responseWithoutProgram(call) : undefined;
    if (response !== undefined) request.allowed.set(response, event.index);
    const { deadlineMicros = DEADLINE_MICROS } = call;
    const retriesUntil = by === 'client' ? event.at + deadlineMicros - Math.ceil(deadlineMicros / DRIFT_ONE_IN) : 0;
    const copies = this.#copies.getOrInsertComputed(carried, (): Send[] => []);
    const sent: Send = {
      event: event.index,
      retriesUntil,
      call,
      request,
      chain,
      rejection,
      caller,
      act,
      copies,
      isIgnored: caller?.nextStep?.ignores === true,
    };
    copies.push(sent);
    this.#sends.set(send, sent);
  }

  noteStall(): void {
    this.#hasStalls = true;
  }

  allowForAll(actor: string, code: string): void {
    this.#sharedErrors.getOrInsertComputed(actor, () => new Set<string>()).add(thrown(code));
  }

  /** A run for this call, or for an earlier copy of it, has committed a change. */
  tookEffect(event: TraceEvent, send: Send, result: string): ViolationDetails | undefined {
    const { request } = send;
    const earlier = [...request.namesakes.values()].find(({ effect }) => effect !== undefined)?.effect;
    if (earlier !== undefined) {
      return violationAt(event, `${request.name} takes effect at most once`, 'it commits a second time', undefined, [earlier.event]);
    }
    request.effect = { result, event: event.index, copies: copiesUpTo(send) };
    return brokenCertainty(event, request) ?? otherResult(event, request, result, request.received);
  }

  /**
   * @param isLate the run that has made the call is over, and so may get any error.
   * @param isAwaited that run still lasts, as far as events have said.
   */
  received(event: TraceEvent, body: ProgramEventOf<'program.receive'>, isLate: boolean, isAwaited: boolean): ViolationDetails | undefined {
    const send = this.#sends.get(body.send);
    if (send === undefined) return undefined;
    const { request, call, rejection, act } = send;
    const code = codeIn(body.seen);
    const violation = (expected: string): ViolationDetails =>
      violationAt(event, `${request.name} ${expected}`, `its caller gets ${body.seen}`, undefined, [
        send.event,
        ...request.allowed.values(),
      ]);
    if (isAwaited) act?.attempt.received(event, act, body);
    if (isAwaited && send.isIgnored && code !== undefined) send.caller?.attempt.ignoredErrors.add(code);
    if (isLate && code !== undefined) return undefined;
    if (body.blocked && !this.#hasStalls) return violation('is not blocked, since no operation is listed');
    if (rejection !== undefined) return code === rejection ? undefined : violation(`is rejected with ${rejection}`);
    // A typed call turns a result of null into undefined.
    const seen = call.typed === true ? ({ undefined: 'null', null: 'null through a typed call' }[body.seen] ?? body.seen) : body.seen;
    // A repeat may get the error of an earlier copy.
    const isDamaged = code === CORRUPTED && this.#hadDamageSince(request.firstSentMicros);
    const isAllowed = isDamaged || request.allowed.has(seen) || this.#sharedErrors.get(body.actor)?.has(seen) === true;
    if (code === MISMATCH && request.namesakes.size > 1) return undefined;
    const isOfDropped = request.namesakes.values().some((other) => other !== request && other.isDropped);
    if (code === 'actor-error' && body.unsure && isOfDropped) return undefined;
    if (code === MISMATCH && !body.unsure) return violation(`fails with ${MISMATCH} only as indeterminate`);
    if (!isAllowed && code !== undefined && act?.attempt.rejects(act, code) === true) return undefined;
    if (!isAllowed && (code === undefined || !isRetriable(code))) {
      return violation(`gets what its actor has returned or thrown: ${[...request.allowed.keys()].join(' or ') || 'nothing so far'}`);
    }
    if (code !== undefined) {
      if (isRetriable(code) && event.at < send.retriesUntil && !request.passedOn.has(code) && !body.blocked && !body.unserved)
        return violation('is retried until its deadline');
      // Code compensates for a certain rejection, so that also speaks for the copies of earlier runs.
      const certain = body.unsure ? [] : isRetriable(code) || send.caller === undefined ? [send] : copiesUpTo(send);
      for (const copy of certain) copy.certainError ??= { seen, event: event.index };
      return brokenCertainty(event, request);
    }
    if (send.chain.length > 0) {
      // Until a call between actors has written, it may run again with another result.
      return otherResult(
        event,
        request,
        seen,
        request.effect !== undefined && request.effect.event < send.event ? request.effect : undefined,
      );
    }
    request.received ??= { result: seen, event: event.index };
    return otherResult(event, request, seen, request.effect) ?? otherResult(event, request, seen, request.received);
  }
}

function otherResult(event: TraceEvent, { name }: Request, result: string, known: Result | undefined): ViolationDetails | undefined {
  if (known === undefined || known.result === result) return undefined;
  return violationAt(event, `${name} has one result, ${known.result}`, `it also has ${result}`, undefined, [known.event]);
}

const copiesUpTo = (send: Send): readonly Send[] => send.copies.filter(({ event }) => event <= send.event);

function brokenCertainty(event: TraceEvent, { name, effect }: Request): ViolationDetails | undefined {
  const certainError = effect?.copies.at(-1)?.certainError;
  if (effect === undefined || certainError === undefined || effect.copies.some((copy) => copy.certainError === undefined)) return undefined;
  const expected = `${name} does not change its actor, since it ${certainError.seen} without unsure`;
  return violationAt(event, expected, 'its changes commit', undefined, [effect.event, certainError.event]);
}
