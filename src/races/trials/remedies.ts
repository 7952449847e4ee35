/** Remedies that several kinds of trial give. */
import type { Operation } from '../../wire/protocol.js';
import { STORE_KINDS } from '../stores/index.js';
import type { StoreKind } from '../stores/store.js';

export const FOR_REPEATED_CALL =
  "Send an idempotency key (in a mail, a Message-ID) that is the same for every attempt, or claim the work in the database before the call. If the call only reads, add it to 'ignore'.";
export const FOR_NO_RESPONSE =
  'Look for a lock that is never released, or a request that takes a second connection from the pool while it holds one.';
export const FOR_CRASH = 'Handle the error. One request should not end the process.';

export function storesOf(operations: readonly Operation[]): readonly StoreKind[] {
  return STORE_KINDS.filter(({ name }) => operations.some(({ protocol }) => protocol === name));
}

/** The remedy in the words of a store, if these operations use only one and it has its own. */
export function remedyInStore(kind: string, operations: readonly Operation[]): string | undefined {
  const [store, another] = storesOf(operations);
  return another === undefined ? store?.remedies[kind] : undefined;
}
