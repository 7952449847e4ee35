/**
 * Actors whose code emits what it does, so that a report can show the lines of a user that led to a failure.
 */
import type { Actor, ActorContext, ActorType, Reminder } from '../../src/kelpie/actor/actor.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import { type ActorRef, completeRef } from '../../src/kelpie/values/ids.js';
import type { Json } from '../../src/kelpie/values/json.js';
import type { Tracer } from '../../src/core/ports.js';
import { UsageError } from '../../src/core/usage-error.js';
import { keepBeside } from '../../src/simulation-api/simulation-events.js';
import { asJson, type CodeEvent } from './call-events.js';
import type { JudgeThrown, ReportUnseen } from './unseen-errors.js';

/** Takes what the code of actors does. */
export interface ActorWatch {
  readonly tracer: Tracer;
  readonly report: ReportUnseen;
  readonly judge: JudgeThrown;
  /** The actors whose latest code is a reminder that has failed before, and has read how often. */
  readonly counting: Set<string>;
}

/** @param known with the types that only other nodes have. */
export const watchedActors = (types: readonly ActorType[], known: readonly ActorType[], watch: ActorWatch): readonly ActorType[] =>
  types.map((type) => ({ ...type, create: (actor) => watched(type.create(actor), actor, known, watch) }));

/** The cluster would call it retriable, as during a rolling update, and the run would pass without a single result. Throws UsageError. */
export function checkServed(types: readonly ActorType[], caller: string, target: ActorRef): void {
  if (types.some(({ namespace }) => namespace === target.namespace)) return;
  throw new UsageError(`${caller} calls ${target.key}, but the simulation has no such actors; add their type to 'actors'`);
}

function watched(actor: Actor<unknown>, self: ActorRef, types: readonly ActorType[], watch: ActorWatch): Actor<unknown> {
  const { tracer, report, judge, counting } = watch;
  const emit = (event: CodeEvent): void => tracer.emit(event);
  const within = async <T>(ctx: ActorContext<unknown>, operation: string, code: (ctx: ActorContext<unknown>) => T): Promise<Awaited<T>> => {
    counting.delete(self.key);
    try {
      return await code(watchedContext(ctx, types, emit));
    } catch (error) {
      const event: CodeEvent = { type: 'code.error', actor: ctx.actor.key, operation, error: textOf(error) };
      if (error instanceof Error) keepBeside(event, { stack: error.stack ?? '' });
      emit(event);
      judge(ctx.actor, operation, error);
      if (operation === 'onDeactivate' && !ctx.signal.aborted) report(ctx.actor, operation, KelpieError.from(error).toData());
      throw error;
    }
  };
  return new Proxy(actor, {
    get(target, key) {
      const value: unknown = Reflect.get(target, key, target);
      if (typeof value !== 'function') return value;
      if (key === 'invoke') {
        return (ctx: ActorContext<unknown>, operation: string, payload: Json) =>
          within(ctx, operation, async (watching) => {
            const answer = await target.invoke(watching, operation, payload);
            emit({ type: 'code.answer', actor: ctx.actor.key, operation, argument: payload, answer: asJson(answer) });
            return answer;
          });
      }
      const hook = value.bind(target) as (...given: readonly unknown[]) => unknown;
      if (key === 'onEnd') {
        return watchedEnd(hook, (error) => {
          judge(self, key, error);
          report(self, key, KelpieError.from(error).toData());
        });
      }
      if (key === 'onReminder') {
        return (ctx: ActorContext<unknown>, reminder: Reminder) =>
          within(ctx, key, (watching) =>
            hook(
              watching,
              watchedReminder(reminder, () => counting.add(self.key)),
            ),
          );
      }
      // The other hooks take a context first.
      if (typeof key !== 'string' || !key.startsWith('on')) return hook;
      return (ctx: ActorContext<unknown>, ...given: readonly unknown[]) => within(ctx, key, (watching) => hook(watching, ...given));
    },
  });
}

/** The runtime may have put getters of its own on the reminder, so no field is read here. */
function watchedReminder(reminder: Reminder, readsFailures: () => void): Reminder {
  const { failures } = reminder;
  if (failures === 0) return reminder;
  const get = (): number => {
    readsFailures();
    return failures;
  };
  return Object.defineProperties({}, { ...Object.getOwnPropertyDescriptors(reminder), failures: { get, enumerable: true } }) as Reminder;
}

/** The runtime still gets each error, and emits it. */
const watchedEnd = (onEnd: () => unknown, report: (error: unknown) => void) => (): unknown => {
  try {
    const returned = onEnd();
    if (returned !== undefined) Promise.resolve(returned).catch(report);
    return returned;
  } catch (error) {
    report(error);
    throw error;
  }
};

const textOf = (error: unknown): string => (error instanceof Error ? `${error.name}: ${error.message}` : String(error));

function watchedContext(ctx: ActorContext<unknown>, types: readonly ActorType[], emit: (event: CodeEvent) => void): ActorContext<unknown> {
  const { request } = ctx;
  const actor = ctx.actor.key;
  let usesState = false;
  let calls = 0;
  const used = (): void => {
    if (usesState) return;
    usesState = true;
    emit({ type: 'code.state', actor, request });
  };
  const call: ActorContext<unknown>['call'] = async (address, operation, payload, options) => {
    const target = completeRef(address);
    checkServed(types, actor, target);
    // The runtime numbers the calls of a request in the same way. Two actors may have requests with the same id.
    const name = request === null ? null : `${actor} ${request}/${calls++}`;
    emit({ type: 'code.call', by: actor, call: name, actor: target.key, operation, argument: asJson(payload) });
    const result = await ctx.call(target, operation, payload, options);
    if (name !== null) emit({ type: 'code.result', by: actor, call: name, actor: target.key, result });
    return result;
  };
  const record: ActorContext<unknown>['record'] = (name, work) => {
    calls++;
    return ctx.record(name, work);
  };
  return new Proxy(ctx, {
    get(target, key) {
      if (key === 'call') return call;
      if (key === 'record') return record;
      if (key === 'state') used();
      const value: unknown = Reflect.get(target, key, target);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
    set(target, key, value) {
      if (key === 'state') used();
      return Reflect.set(target, key, value, target);
    },
  });
}
