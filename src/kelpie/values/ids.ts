/** Branded names. They are checked where they enter the runtime, which relies on them from there on. */
import type { NodeId } from '../../core/ports.js';
import { asRefusal, KelpieError, type KelpieErrorCode } from './errors.js';
import {
  ACTOR_ID_BYTES_MAX,
  NAMESPACE_BYTES_MAX,
  NODE_ID_BYTES_MAX,
  OPERATION_BYTES_MAX,
  REMINDER_NAME_BYTES_MAX,
  REQUEST_ID_BYTES_MAX,
} from '../settings/limits.js';

declare const brand: unique symbol;
type Branded<Name extends string> = string & { readonly [brand]: Name };

export type Namespace = Branded<'namespace'>;
export type ActorId = Branded<'actor id'>;
/** `namespace:id`. Neither part can contain a colon or a slash. */
export type ActorKey = Branded<'actor key'>;
/** Names a request over all its attempts. The actor serves it at most once. */
export type RequestId = Branded<'request id'>;
/** Names a commit of an actor: fencing token and sequence number under that token. */
export type CommitId = Branded<'commit id'>;

/** An actor, by its name. */
export interface ActorRef {
  readonly namespace: Namespace;
  readonly id: ActorId;
  readonly key: ActorKey;
}

const NAME = /^[A-Za-z0-9_.-]+$/;
const REQUEST = /^[A-Za-z0-9_.:/-]+$/;

const refusal = (code: KelpieErrorCode, message: string): KelpieError => asRefusal(new KelpieError(code, message));

/** All allowed characters are ASCII, so the length of the text is its length in bytes. */
function check(what: string, text: unknown, pattern: RegExp, characters: string, bytesMax: number): void {
  if (typeof text !== 'string') throw refusal('invalid-argument', `${what} must be a string, not ${typeof text}`);
  if (text.length > bytesMax) throw refusal('too-large', `${what} must have at most ${bytesMax} bytes, has ${text.length}`);
  if (!pattern.test(text)) {
    throw refusal('invalid-argument', `${what} must be one or more of ${characters}, is ${JSON.stringify(text.slice(0, 80))}`);
  }
}

/**
 * The address of an actor, for calls without its type.
 * Errors: `invalid-argument`, `too-large`.
 * @example
 * await client.call(actorRef('counter', 'c1'), 'add', null);
 */
export function actorRef(namespace: string, id: string): ActorRef {
  check('namespace', namespace, NAME, 'A-Za-z0-9-_.', NAMESPACE_BYTES_MAX);
  check('actor id', id, NAME, 'A-Za-z0-9-_.', ACTOR_ID_BYTES_MAX);
  return { namespace: namespace as Namespace, id: id as ActorId, key: `${namespace}:${id}` as ActorKey };
}

/** An address from a program without types, which may lack the `key` by which a node tells actors apart. Errors: `invalid-argument`, `too-large`. */
export function completeRef(given: ActorRef): ActorRef {
  const { namespace, id, key } = (given ?? {}) as Partial<ActorRef>;
  if (typeof key === 'string') return given;
  if (typeof namespace === 'string' && id !== undefined) return actorRef(namespace, id);
  throw new KelpieError('invalid-argument', `${JSON.stringify(given)} is not the address of an actor; use actorRef(namespace, id)`);
}

/** Parses `namespace:id`. Errors: `invalid-argument`, `too-large`. */
export function parseActorKey(text: unknown): ActorRef {
  const colon = typeof text === 'string' ? text.indexOf(':') : -1;
  if (typeof text !== 'string' || colon < 0) {
    throw new KelpieError('invalid-argument', `an actor must be named as namespace:id, is ${JSON.stringify(String(text).slice(0, 80))}`);
  }
  return actorRef(text.slice(0, colon), text.slice(colon + 1));
}

/** Errors: `invalid-argument`, `too-large`. */
export function requestId(text: unknown, bytesMax: number = REQUEST_ID_BYTES_MAX): RequestId {
  check('request id', text, REQUEST, 'A-Za-z0-9-_.:/', bytesMax);
  return text as RequestId;
}

/** Errors: `invalid-argument`, `too-large`. */
export function nodeId(text: unknown): NodeId {
  check('node id', text, NAME, 'A-Za-z0-9-_.', NODE_ID_BYTES_MAX);
  return text as NodeId;
}

/** Errors: `invalid-argument`, `too-large`. */
export function operationName(text: unknown): string {
  if (typeof text !== 'string' || text.length === 0)
    throw new KelpieError('invalid-argument', 'an operation must be a string of at least one character');
  if (text.length > OPERATION_BYTES_MAX) {
    throw new KelpieError('too-large', `an operation must have at most ${OPERATION_BYTES_MAX} characters, has ${text.length}`);
  }
  return text;
}

/** Errors: `invalid-argument`, `too-large`. */
export function reminderName(text: unknown): string {
  check('the name of a reminder', text, NAME, 'A-Za-z0-9-_.', REMINDER_NAME_BYTES_MAX);
  return text as string;
}

export const commitId = (token: number, sequence: number): CommitId => `${token}.${sequence}` as CommitId;
