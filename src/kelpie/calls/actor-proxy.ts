/**
 * Typed calls of actors: an object whose methods are the operations of an actor. One JSON value goes in and one comes out; `null` counts as none
 * on both sides, since JSON has no `undefined`.
 */
import type { Micros } from '../../core/ports.js';
import { WatchedPromise } from '../actor/watched-promise.js';
import { asRefusal, KelpieError } from '../values/errors.js';
import { type ActorRef, actorRef } from '../values/ids.js';
import type { Json } from '../values/json.js';

/** What a call needs to know of an actor: its name, and the types of its operations. `defineActor` makes it. */
export interface CallableActor {
  readonly namespace: string;
  readonly operations: Readonly<Record<string, (ctx: never, argument: never) => unknown>>;
}

/** `null` arrives as `undefined`. */
type Received<Value> = null extends Value ? Exclude<Value, null> | undefined : Value;

type Method<Operation, Options> = Operation extends (ctx: never, ...argument: infer Argument) => infer Answer
  ? (
      ...call: Argument extends readonly []
        ? [argument?: undefined, options?: Options]
        : [...{ [Index in keyof Argument]: Exclude<Argument[Index], null> }, options?: Options]
    ) => Promise<Received<Awaited<Answer>>>
  : never;

/** The operations of an actor, without their context. Each takes options after its argument, and rejects with a `KelpieError`. */
export type ActorProxy<Type extends CallableActor, Options> = {
  readonly [Name in keyof Type['operations']]: Method<Type['operations'][Name], Options>;
};

/** Addresses an actor by its definition and its id. */
export interface ActorCalls<Options> {
  <Type extends CallableActor>(type: Type, id: string): ActorProxy<Type, Options>;
  /** Without the code of the actor, only its type: `actor<typeof Cart>('cart', 'c1')`. */
  <Type extends CallableActor>(namespace: Type['namespace'], id: string): ActorProxy<Type, Options>;
}

export interface ProxyCallOptions {
  /** Longest time for the call, over all attempts. */
  readonly deadlineMicros?: Micros;
}

/** Makes one call. Rejects with a `KelpieError`. */
export type MakeActorCall<Options> = (actor: ActorRef, operation: string, argument: Json, options: Options | undefined) => Promise<Json>;

/** Properties that JavaScript reads of an object by itself: `await` looks for `then`. */
export const RESERVED_OPERATIONS: readonly string[] = ['then', 'toJSON'];

/** Errors: `invalid-argument` and `too-large` for an illegal name. */
export function actorCalls<Options>(makeCall: MakeActorCall<Options>): ActorCalls<Options> {
  return ((type: CallableActor | string, id: string): object => {
    const namespace = typeof type === 'string' ? type : (type as Partial<CallableActor> | undefined)?.namespace;
    if (namespace === undefined) {
      throw asRefusal(
        new KelpieError('invalid-argument', "actor takes the result of defineActor or its name first, as in actor(Cart, 'c1')"),
      );
    }
    const actor = actorRef(namespace, id);
    const known = typeof type === 'string' ? undefined : type.operations;
    const method =
      (operation: string) =>
      (argument?: Json, options?: Options): Promise<Json | undefined> => {
        try {
          return WatchedPromise.map(makeCall(actor, operation, argument ?? null, options), (result) => result ?? undefined);
        } catch (error) {
          return Promise.reject(asRefusal(error as Error));
        }
      };
    return new Proxy(Object.freeze({}), {
      get(_target, name) {
        if (typeof name !== 'string' || RESERVED_OPERATIONS.includes(name)) return undefined;
        return known === undefined || Object.hasOwn(known, name) ? method(name) : undefined;
      },
    });
  }) as ActorCalls<Options>;
}
