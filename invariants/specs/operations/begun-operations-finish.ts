/**
 * An operation has begun once one of its calls has committed a change, or one of its records has started. This follows from the events of the
 * called actors, and not from the journal. Its code may then throw, which may be its end, and an operator may drop it. But no crash, deadline
 * or stall is one.
 */
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { CALL_EFFECT_TYPES, CallEffects } from '../../shared/call-effects.js';
import { localKey } from '../../shared/event-keys.js';
import { TIME_SINCE_HEAL_TYPES, TimeSinceHeal } from '../../shared/time-since-heal.js';

/** Several times what a cluster needs to take over the actors of a dead node and to wake them. */
const LATE_MICROS_MAX: Micros = 150_000_000;

type Body<Type> = Extract<EventBody, { readonly type: Type }>;

interface Operation {
  readonly actor: string;
  readonly request: string;
  /** Its first effect. */
  effect?: TraceEvent;
  state: 'running' | 'may-have-ended';
  /** A node has begun to store its drop, which may be applied at any later time. */
  mayBeDropped?: true;
  token: number;
  /** When it last ran or was interrupted. */
  activeMicros: Micros;
  /** It has given way in a cycle of calls, or was let through by one that has. Others may then commit between its runs. */
  isInCycle: boolean;
}

class FinishChecker implements Checker {
  comparisons = 0;
  readonly #time = new TimeSinceHeal();
  /** By actor, and then by request. */
  readonly #operations = new Map<string, Map<string, Operation>>();
  /** By incarnation and actor. */
  readonly #running = new Map<string, Operation>();
  readonly #callers = new CallEffects<Operation>();
  #wakes = false;
  #now: Micros = 0;

  observe(event: TraceEvent): ViolationDetails | undefined {
    this.#time.observe(event);
    this.#now = event.at;
    const body = bodyOf(event);
    const caller = this.#callers.observe(body);
    if (caller !== undefined) caller.effect ??= event;
    const running = 'actor' in body && typeof body.actor === 'string' ? this.#running.get(localKey(event, body.actor)) : undefined;
    switch (body.type) {
      case 'invoke.start':
        return this.#start(event, body);
      case 'activate.load':
        // The commit of the activation before may still be under way, while a hook of this one calls.
        return void this.#running.delete(localKey(event, body.actor));
      case 'call.start':
        if (running !== undefined) this.#callers.send(body, running);
        return undefined;
      case 'record.start':
        if (running !== undefined) running.effect ??= event;
        return undefined;
      case 'commit.start':
        return this.#commit(event, body, running);
      case 'commit.conflict':
        if (running !== undefined) running.state = 'running';
        return undefined;
      case 'invoke.end':
        // The commit of an earlier activation may end during a run of this one.
        if (running?.token !== body.token) return undefined;
        this.#running.delete(localKey(event, body.actor));
        if (body.outcome === 'ok' || body.isThrown === true) running.state = 'may-have-ended';
        return undefined;
      case 'operation.interrupt':
        return this.#set(body, { state: body.mayHaveEnded ? 'may-have-ended' : 'running', activeMicros: event.at });
      case 'operation.stall':
        return this.#set(body, { state: 'running' });
      case 'operation.dropping':
        return this.#set(body, { mayBeDropped: true });
      case 'call.end':
        if (running !== undefined && body.outcome === 'transaction-conflict') running.isInCycle = true;
        return undefined;
      case 'reminder.clock':
        this.#wakes = true;
        return undefined;
      default:
        return undefined;
    }
  }

  finish(): ViolationDetails | undefined {
    const all = [...this.#operations.values()].flatMap((ofActor) => [...ofActor.values()]);
    for (const { actor, request, effect, state, activeMicros, mayBeDropped } of all) {
      if (effect === undefined || mayBeDropped || !this.#wakes) continue;
      this.comparisons++;
      const waitedMicros = this.#time.until(this.#now, activeMicros);
      if (state !== 'running' || waitedMicros <= LATE_MICROS_MAX) continue;
      return violationAt(effect, `${actor} finishes ${request}, which has had an effect`, `it has not run for ${waitedMicros} us`);
    }
    return undefined;
  }

  #start(event: TraceEvent, { actor, request, token, onlyReads }: Body<'invoke.start'>): undefined {
    if (onlyReads) return void this.#running.delete(localKey(event, actor));
    const ofActor = this.#operations.getOrInsertComputed(actor, () => new Map<string, Operation>());
    const earlier = ofActor.get(request);
    // A repeat of a request that has ended begins again with its next effect.
    const operation: Operation =
      earlier?.state === 'running' ? earlier : { actor, request, state: 'running', token, activeMicros: 0, isInCycle: false };
    operation.isInCycle ||= [...ofActor.values()].some((other) => other.isInCycle && other.state === 'running' && !other.mayBeDropped);
    ofActor.set(request, Object.assign(operation, { token, activeMicros: event.at }));
    this.#running.set(localKey(event, actor), operation);
    return undefined;
  }

  #commit(event: TraceEvent, body: Body<'commit.start'>, running: Operation | undefined): ViolationDetails | undefined {
    const { actor, request, token, isRead } = body;
    if (running?.request === request) running.state = 'may-have-ended';
    if (request === null || isRead) return undefined;
    const ofActor = this.#operations.get(actor) ?? new Map<string, Operation>();
    for (const other of ofActor.values()) {
      if (other.state === 'may-have-ended' && other !== running) ofActor.delete(other.request);
      if (other.effect === undefined || other.token > token || other.isInCycle || other.mayBeDropped) continue;
      this.comparisons++;
      if (other.state !== 'running') continue;
      const expected = `${actor} finishes ${other.request}, which has had an effect, before anything else`;
      return violationAt(event, expected, `it commits ${request}`, undefined, [other.effect.index]);
    }
    return undefined;
  }

  #set({ actor, request }: { readonly actor: string; readonly request: string }, fields: Partial<Operation>): undefined {
    Object.assign(this.#operations.get(actor)?.get(request) ?? {}, fields);
    return undefined;
  }
}

export const begunOperationsFinish: Invariant<EventBody> = {
  id: 'begun-operations-finish',
  statement: 'An operation that has had an effect outside its actor runs to its end or is dropped, before another one changes that actor.',
  kind: 'always',
  spec: 'KelpieOperations!FinishedFirst',
  eventTypes: [
    ...TIME_SINCE_HEAL_TYPES,
    ...CALL_EFFECT_TYPES,
    'activate.load',
    'invoke.start',
    'invoke.end',
    'call.end',
    'record.start',
    'commit.conflict',
    'operation.interrupt',
    'operation.stall',
    'operation.dropping',
    'reminder.clock',
  ],
  start: () => new FinishChecker(),
};
