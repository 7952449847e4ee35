/**
 * Requests whose id a program has chosen, as a `requestId` or an idempotency key. Such an id may come again with another request, which is
 * refused. The digest of the request is stored beside its outcome, under a key of its own: nodes that do not know it pass it over.
 */
import type { Bytes, Transaction } from '../../core/ports.js';
import { digestOf } from '../agents/idempotency.js';
import { KelpieError } from '../values/errors.js';
import type { ActorKey, RequestId } from '../values/ids.js';
import { join } from '../storage/keys.js';
import { decodeRecord, encodeRecord } from '../storage/sealed.js';
import type { Call, KeyedRequest } from './call.js';

export type { KeyedRequest };

export interface Digest {
  readonly digest: string;
  /** The call of an actor has stored nothing but its outcome. */
  readonly isRead?: true;
}

const DIGEST_FIELDS = { digest: 'string' } as const;

export const requestDigest = ({ operation, payload }: Pick<Call, 'operation' | 'payload'>): string => digestOf({ operation, payload });

/** Undefined for an id that Kelpie has generated. */
export const keyedOf = (call: Call): KeyedRequest | undefined =>
  call.keyed ?? (call.chosenId === true ? { digest: requestDigest(call), caller: '' } : undefined);

/** Follows the key of an outcome. Request ids do not hold this byte, and the chunks of an outcome follow another one. */
const DIGEST = Uint8Array.of(1);

export const idMismatch = (actor: ActorKey, request: RequestId): KelpieError =>
  new KelpieError(
    'idempotency-mismatch',
    `idempotency key or request id ${request} of ${actor} was used for another operation or argument; use a new one for a new request`,
  );

/** Why a request may not join an open one with the same id; undefined when it may. */
export function refusalOf(
  actor: ActorKey,
  request: RequestId,
  open: KeyedRequest | undefined,
  joining: KeyedRequest | undefined,
): KelpieError | undefined {
  if (open === undefined || joining === undefined) return undefined;
  if (open.digest !== joining.digest) return idMismatch(actor, request);
  if (open.caller === joining.caller || open.caller === '' || joining.caller === '') return undefined;
  return new KelpieError('in-progress', `the request with idempotency key ${request} of ${actor} is still running; retry later`);
}

/** Adds the digest to the transaction that writes the outcome. */
export const writeDigest = (transaction: Transaction, outcome: Bytes, { digest, isRead }: Digest): void =>
  transaction.set(join(outcome, DIGEST), encodeRecord({ digest, isRead }));

/** Undefined for an outcome without one. Errors: `corrupted`. */
export async function readDigest(
  transaction: Transaction,
  outcome: Bytes,
  actor: ActorKey,
  request: RequestId,
): Promise<Digest | undefined> {
  const stored = await transaction.get(join(outcome, DIGEST));
  return stored && decodeRecord<Digest>(stored, `digest of request ${request} of ${actor}`, DIGEST_FIELDS);
}

/** Errors: `idempotency-mismatch` when the outcome belongs to another request, `corrupted`. */
export async function checkDigest(
  transaction: Transaction,
  outcome: Bytes,
  { digest }: KeyedRequest,
  actor: ActorKey,
  request: RequestId,
): Promise<void> {
  const found = await readDigest(transaction, outcome, actor, request);
  if (found !== undefined && found.digest !== digest) throw idMismatch(actor, request);
}
