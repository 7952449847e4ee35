/**
 * Errors that `ctx` gave to the code of an actor: failed calls and writes, and uses after the operation has ended. If the code leaves one unhandled,
 * the runtime is still intact, so a node need not end. The error is marked and not its promise, because code derives other promises from that.
 */
import { isObject } from '../../core/values.js';
import { KelpieError } from '../values/errors.js';
import type { ActorKey } from '../values/ids.js';

interface Receiver {
  readonly actor: ActorKey;
  /** Makes it the error of the run. Returns false if that has ended. */
  readonly failRun: (() => boolean) | undefined;
}

const receivers = new WeakMap<object, Receiver>();

/** Marks the error, and returns it. */
export function givenToCode<Thrown>(error: Thrown, actor: ActorKey, failRun?: () => boolean): Thrown {
  if (isObject(error)) receivers.set(error, { actor, failRun });
  return error;
}

/** The actor whose code got this error; undefined for any other error. */
export const receiverOf = (error: unknown): ActorKey | undefined => (isObject(error) ? receivers.get(error)?.actor : undefined);

/** For an unhandled rejection: fails the run whose call or record has had this error, and returns whether there is one. */
export const failRunWith = (error: unknown): boolean => isObject(error) && receivers.get(error)?.failRun?.() === true;

/** The error for what the code of an actor has thrown. Its message goes to callers, the log and the store. */
export function thrownByCode(thrown: unknown, withoutCredentials: (text: string) => string): KelpieError {
  const error = KelpieError.from(thrown);
  const message = withoutCredentials(error.message);
  const { code, cause, chain, unsure, unserved, blocked } = error;
  return message === error.message ? error : new KelpieError(code, message, { cause, chain, unsure, unserved, blocked });
}
