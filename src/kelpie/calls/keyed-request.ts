/**
 * Requests whose id is an idempotency key of a caller outside of the cluster. Such a key may come again with another request, which is
 * refused. The digest of the request is stored beside its outcome, under a key of its own: nodes that do not know it pass it over.
 */
import type { Bytes, Transaction } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import type { ActorKey, RequestId } from '../values/ids.js';
import { join } from '../storage/keys.js';
import { decodeRecord, encodeRecord, type ReadValue } from '../storage/sealed.js';

const DIGEST_FIELDS = { digest: 'string' } as const;

export interface KeyedRequest {
  /** Digest of operation and payload. */
  readonly digest: string;
  /** Names the caller that waits. Until the request has ended, another caller with its key gets `in-progress`. */
  readonly caller: string;
}

/** Follows the key of an outcome. Request ids do not hold this byte, and the chunks of an outcome follow another one. */
const DIGEST = Uint8Array.of(1);

const mismatch = (actor: ActorKey, request: RequestId): KelpieError =>
  new KelpieError(
    'idempotency-mismatch',
    `idempotency key ${request} of ${actor} was used for another request; use a new key for a new request`,
  );

/** Why a request may not join an open one with the same id; undefined when it may. */
export function refusalOf(
  actor: ActorKey,
  request: RequestId,
  open: KeyedRequest | undefined,
  joining: KeyedRequest | undefined,
): KelpieError | undefined {
  if (open === undefined || joining === undefined) return undefined;
  if (open.digest !== joining.digest) return mismatch(actor, request);
  if (open.caller === joining.caller) return undefined;
  return new KelpieError('in-progress', `the request with idempotency key ${request} of ${actor} is still running; retry later`);
}

/** Adds the digest to the transaction that writes the outcome. */
export const writeDigest = (transaction: Transaction, outcome: Bytes, { digest }: Pick<KeyedRequest, 'digest'>): void =>
  transaction.set(join(outcome, DIGEST), encodeRecord({ digest }));

/** Undefined for an outcome without one. Errors: `corrupted`. */
export async function readDigest(
  transaction: Transaction,
  read: ReadValue,
  outcome: Bytes,
  actor: ActorKey,
  request: RequestId,
): Promise<string | undefined> {
  const stored = await read(transaction, join(outcome, DIGEST));
  return stored && decodeRecord<{ readonly digest: string }>(stored, `digest of request ${request} of ${actor}`, DIGEST_FIELDS).digest;
}

/** Errors: `idempotency-mismatch` when the outcome belongs to another request, `corrupted`. */
export async function checkDigest(
  transaction: Transaction,
  read: ReadValue,
  outcome: Bytes,
  { digest }: KeyedRequest,
  actor: ActorKey,
  request: RequestId,
): Promise<void> {
  const found = await readDigest(transaction, read, outcome, actor, request);
  if (found !== undefined && found !== digest) throw mismatch(actor, request);
}
