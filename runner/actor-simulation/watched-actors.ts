/**
 * Actors whose code emits what it does, so that a report can show the lines of a user that led to a failure.
 */
import type { Actor, ActorContext, ActorType } from '../../src/kelpie/actor/actor.js';
import { WatchedPromise } from '../../src/kelpie/actor/watched-promise.js';
import { callDigest } from '../../src/kelpie/repeats/nested-call.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import { type ActorRef, completeRef } from '../../src/kelpie/values/ids.js';
import type { Json } from '../../src/kelpie/values/json.js';
import { describeEvent } from '../../src/core/event-descriptions.js';
import type { Tracer } from '../../src/core/ports.js';
import { UsageError } from '../../src/core/usage-error.js';
import { keepBeside } from '../../src/simulation-api/simulation-events.js';
import { asJson, type CodeEvent } from './call-events.js';
import type { CodeLines, RunLines } from './code-lines.js';
import { REPETITION } from './rehearsals.js';
import type { JudgeThrown, ReportUnseen } from './unseen-errors.js';

/** Takes what the code of actors does. */
export interface ActorWatch {
  readonly tracer: Tracer;
  readonly report: ReportUnseen;
  readonly judge: JudgeThrown;
  readonly lines: CodeLines;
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
  const { tracer, report, judge, lines } = watch;
  const emit = (event: CodeEvent): void => {
    if (lines.isRehearsing(self.key)) describeEvent(event, REPETITION);
    tracer.emit(event);
  };
  const within = async <T>(ctx: ActorContext<unknown>, operation: string, code: (ctx: ActorContext<unknown>) => T): Promise<Awaited<T>> => {
    const run = lines.beginRun(self.key);
    try {
      return await code(watchedContext(ctx, { types, emit, lines, run }));
    } catch (error) {
      run.thrown = error;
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
      // The other hooks take a context first.
      if (typeof key !== 'string' || !key.startsWith('on')) return hook;
      return (ctx: ActorContext<unknown>, ...given: readonly unknown[]) => within(ctx, key, (watching) => hook(watching, ...given));
    },
  });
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

interface RunWatch {
  readonly types: readonly ActorType[];
  readonly emit: (event: CodeEvent) => void;
  readonly lines: CodeLines;
  readonly run: RunLines;
}

/** Kelpie creates the error of a call or record where no line of the user is on the stack. Code that does not handle it then has one. */
const thrownAt =
  (at: Error) =>
  (error: unknown): never => {
    if (error instanceof KelpieError) error.stack = `${String(error)}${at.stack?.slice('Error'.length) ?? ''}`;
    throw error;
  };

/** A loop over the state needs no more to show its line. */
const STATE_USES_MAX = 200;

function watchedContext(ctx: ActorContext<unknown>, { types, emit, lines, run }: RunWatch): ActorContext<unknown> {
  const { request } = ctx;
  const actor = ctx.actor.key;
  let usesState = false;
  const used = (): void => {
    if (run.stateUses !== undefined) run.stateUses.splice(STATE_USES_MAX, 1, { at: new Error(), state: asJson(ctx.state) });
    if (usesState) return;
    usesState = true;
    emit({ type: 'code.state', actor, request });
  };
  /** How often the run has made each call. */
  const counts = new Map<string, number>();
  const call: ActorContext<unknown>['call'] = (address, operation, payload, options) => {
    const target = completeRef(address);
    checkServed(types, actor, target);
    const at = new Error();
    lines.noteCall(actor, target.key, operation, at);
    const argument = asJson(payload);
    // The runtime finds the calls of a request in the same way. Two actors may have requests with the same id.
    const content = `${target.key}/${callDigest({ operation, payload: argument })}`;
    counts.set(content, (counts.get(content) ?? 0) + 1);
    const name = request === null ? null : `${actor} ${request}/${content}/${counts.get(content)}`;
    emit({ type: 'code.call', by: actor, call: name, actor: target.key, operation, argument });
    const answered = (result: Json): Json => {
      if (name !== null) emit({ type: 'code.result', by: actor, call: name, actor: target.key, result });
      return result;
    };
    return WatchedPromise.map(ctx.call(target, operation, payload, options), answered, thrownAt(at));
  };
  const record = (...given: Parameters<ActorContext<unknown>['record']>): unknown => {
    const at = new Error();
    lines.noteCall(actor, actor, given[0], at);
    return WatchedPromise.map(ctx.record(...given), (result) => result, thrownAt(at));
  };
  return new Proxy(ctx, {
    get(target, key) {
      if (key === 'call') return call;
      if (key === 'record') return record;
      if (key === 'state') used();
      const value: unknown = Reflect.get(target, key, target);
      if (run.writes !== undefined && (key === 'kv' || key === 'reminders')) return watchedWrites(key, value as object, run);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
    set(target, key, value) {
      if (key === 'state') used();
      return Reflect.set(target, key, value, target);
    },
  });
}

const watchedWrites = (part: 'kv' | 'reminders', store: object, run: RunLines): object =>
  new Proxy(store, {
    get(target, method) {
      const value: unknown = Reflect.get(target, method, target);
      if (typeof value !== 'function') return value;
      return (...given: readonly unknown[]): unknown => {
        if (method === 'set') run.writes?.set(`${part} ${String(given[0])}`, new Error());
        if (method === 'list' && part === 'reminders') run.hasListedReminders = true;
        return Reflect.apply(value, target, given);
      };
    },
  });
