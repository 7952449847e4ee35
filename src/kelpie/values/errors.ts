/**
 * Errors of Kelpie. Each has a code for callers to switch on, says whether a retry may succeed, and whether the call may have taken effect.
 */
import { rejectInput, wrongOption } from '../../core/options.js';
import type { NodeId } from '../../core/ports.js';
import { withoutQuotedCredentials } from '../../core/quoted-credentials.js';
import { messageOf } from '../../core/values.js';

/**
 * `actor-error`: the actor's own code threw. `reentrant`: a chain of calls came back to an actor that waits in it. `store-unavailable`: the
 * database did not answer in time. Used by the agent service: `already-exists`, `idempotency-mismatch` (the key was used with another body;
 * 422 in HTTP) and `in-progress` (the request of this key is under way; 409).
 */
export const KELPIE_ERROR_CODES = [
  'transaction-conflict',
  'commit-unknown',
  'node-unavailable',
  'store-unavailable',
  'timeout',
  'not-owner',
  'lease-lost',
  'overloaded',
  'actor-deactivated',
  'actor-error',
  'not-found',
  'already-exists',
  'idempotency-mismatch',
  'in-progress',
  'invalid-argument',
  'reentrant',
  'too-large',
  'corrupted',
  'shutting-down',
] as const;
export type KelpieErrorCode = (typeof KELPIE_ERROR_CODES)[number];

const RETRIABLE: ReadonlySet<KelpieErrorCode> = new Set<KelpieErrorCode>([
  'transaction-conflict',
  'commit-unknown',
  'node-unavailable',
  'store-unavailable',
  'timeout',
  'not-owner',
  'lease-lost',
  'overloaded',
  'actor-deactivated',
  'shutting-down',
]);

/** An error as it is sent and stored. */
export interface KelpieErrorData {
  readonly code: KelpieErrorCode;
  readonly message: string;
  /** For `reentrant`: the actors that wait for each other, outermost first. */
  readonly chain?: readonly string[];
  /** The call may have taken effect although it failed, or may still. When absent it has not and never will. */
  readonly unsure?: true;
  /** No living node serves the namespace of the actor. A retry helps only after such a node was started, so nobody repeats the call unasked. */
  readonly unserved?: true;
  /** A listed operation holds the called actor. That may last, so nobody repeats the call unasked. */
  readonly blocked?: true;
  /** The code of the responding node is older than the state of the called actor, so the next attempt should place it elsewhere. */
  readonly outdated?: true;
  /** A journal gives this error, or its cause, to every repeat of the request. */
  readonly stored?: true;
  /** For `corrupted`: only the files of a sandbox are damaged, so its agent can go on without them. */
  readonly ofSnapshot?: true;
}

const STORED = new WeakSet<object>();

export interface KelpieErrorOptions {
  readonly cause?: unknown;
  readonly unserved?: boolean | undefined;
  readonly blocked?: boolean | undefined;
  readonly chain?: readonly string[] | undefined;
  readonly unsure?: boolean | undefined;
}

/**
 * The failure of a call. Actors throw it to reject one. Credentials in its message, such as the password of a URL, are masked.
 * @example
 * throw new KelpieError('invalid-argument', 'the count must be positive');
 */
export class KelpieError extends Error {
  override readonly name = 'KelpieError';
  readonly chain: readonly string[] | undefined;
  /** The call may have taken effect although it failed, or may still. */
  readonly unsure: boolean;
  /** No living node serves the namespace of the actor. */
  readonly unserved: boolean;
  /** The call needs an actor that serves only reads, because its unfinished operation is listed for an operator. */
  readonly blocked: boolean;

  constructor(
    readonly code: KelpieErrorCode,
    message: string,
    options: KelpieErrorOptions = {},
  ) {
    // Programs without types may pass anything.
    super(
      typeof message === 'string' ? withoutQuotedCredentials(message) : message,
      options.cause === undefined ? undefined : { cause: options.cause },
    );
    this.chain = options.chain;
    this.unsure = options.unsure === true || code === 'commit-unknown';
    this.unserved = options.unserved === true;
    this.blocked = options.blocked === true;
  }

  /** Whether the same request, with the same request id, may succeed later. */
  get retriable(): boolean {
    return RETRIABLE.has(this.code);
  }

  toData(): KelpieErrorData {
    return {
      code: this.code,
      message: this.message,
      ...(this.chain === undefined ? {} : { chain: this.chain }),
      ...(this.unsure ? { unsure: true } : {}),
      ...(this.unserved ? { unserved: true } : {}),
      ...(this.blocked ? { blocked: true } : {}),
      ...(this.retriable && (STORED.has(this) || STORED.has(this.cause as object)) ? { stored: true } : {}),
    };
  }

  static fromData(data: KelpieErrorData): KelpieError {
    const { chain, unsure, unserved, blocked } = data;
    const error = new KelpieError(data.code, data.message, { chain, unsure, unserved, blocked });
    if (data.stored) STORED.add(error);
    return error;
  }

  /** The same error, marked as one after which the call may have taken effect. */
  asUnsure(): KelpieError {
    const { cause, chain, unserved, blocked } = this;
    return this.unsure ? this : new KelpieError(this.code, this.message, { cause, chain, unserved, blocked, unsure: true });
  }

  /** Converts anything thrown. Errors and codes from outside of Kelpie become `actor-error`, because only actor code may throw them. */
  static from(error: unknown): KelpieError {
    if (!(error instanceof KelpieError)) return new KelpieError('actor-error', thrownMessage(error), { cause: error });
    // JavaScript accepts any code. Other nodes would reject the response as malformed, and repeat the call.
    const code: string = error.code;
    return isKelpieErrorCode(code) ? error : new KelpieError('actor-error', `${code}: ${error.message}`, { cause: error });
  }
}

const REFUSALS = new WeakSet<object>();

/** Marks an error with which the runtime refuses what the code of an actor does, and returns it. Code that lets it through has decided nothing. */
export function asRefusal<Thrown>(error: Thrown): Thrown {
  if (error instanceof KelpieError) REFUSALS.add(error);
  return error;
}

export const isRefusal = (error: KelpieError): boolean => REFUSALS.has(error);

/** The mark is lost in `fromData`, because it does not hold for an actor that passes the error on. */
export class OutdatedCodeError extends KelpieError {
  constructor(message: string) {
    super('node-unavailable', message);
  }

  override toData(): KelpieErrorData {
    return { ...super.toData(), outdated: true };
  }
}

export class DamagedSnapshotError extends KelpieError {
  constructor(message: string) {
    super('corrupted', message);
  }

  override toData(): KelpieErrorData {
    return { ...super.toData(), ofSnapshot: true };
  }
}

/** A call with `onlyReads` has turned out to need a journal, and has had no effect. Its run is rolled back. */
export class WouldWriteError extends KelpieError {
  constructor() {
    super('actor-deactivated', 'this run was tried as a read, and is repeated because it writes');
  }
}

/** Whether a call was turned back because it closed a cycle of calls. Its `chain` has the actors for which the called one waits. */
export const isOfCycle = ({ code, chain }: Pick<KelpieError, 'code'> & { readonly chain?: unknown }): boolean =>
  code === 'transaction-conflict' && chain !== undefined;

/** Code may throw a value of its caller, such as `{ "toString": 1 }`. */
function thrownMessage(thrown: unknown): string {
  try {
    return messageOf(thrown);
  } catch {
    return 'a value was thrown that cannot be converted to a string; throw an Error';
  }
}

/** Errors: `invalid-argument` for an unknown option. In a simulation, that also fails the run. */
export function checkCallOptions(...given: Parameters<typeof wrongOption>): void {
  const wrong = wrongOption(...given);
  if (wrong !== undefined) rejectInput(wrong, new KelpieError('invalid-argument', wrong));
}

/** Whether a retry with the same request id may succeed. */
export const isRetriable = (code: KelpieErrorCode): boolean => RETRIABLE.has(code);

/** Why a call of an actor fails whose type no node has. */
export const unserved = (namespace: string): KelpieError =>
  new KelpieError('node-unavailable', `no living node has the actors of namespace ${namespace}; start one that has them`, {
    unserved: true,
  });

/** What nodes of the version before answer when they do not have the type of an actor. */
export const isFromNodeWithoutType = ({ code, message }: KelpieErrorData, namespace: string, node: NodeId): boolean =>
  code === 'not-found' && message === `there are no actors in namespace ${namespace} on node ${node}`;

/** Why a stopping node refuses a call. */
export const shuttingDown = (node: NodeId): KelpieError =>
  new KelpieError('shutting-down', `node ${node} is shutting down; try another one`);

const CODES: ReadonlySet<string> = new Set(KELPIE_ERROR_CODES);

/** Whether a text from the network is an error code. */
export const isKelpieErrorCode = (text: string): text is KelpieErrorCode => CODES.has(text);
