/**
 * The one place that knows what earlier releases have stored or send. A node opens the data of every release, and runs beside nodes of 0.10.0.
 *
 * These fields were added without a conversion, since the code has a meaning for their absence:
 * - 0.7.0: `NodeRecord.home`, and `witnesses` of the cluster's clock.
 * - 0.8.0: the digest of a nested call's outcome, and its copy under the due time of a reminder.
 * - 0.9.0: `JournalEntry.after`.
 * - Others: `Head.epochBegan`, `EpochClock.began`, `Work.turn`, the last two members of `NamedTrial`, and the stamps of terms.
 */
import type { Bytes, Transaction } from '../../core/ports.js';
import { expiryKeys, type KeySpan, registryKeys } from './keys.js';

/** Up to 0.6.0, a node registered no home. If it has used this directory, it has released its lock. */
export const isOfUsedHome = (record: { readonly home?: string }, home: { readonly isUsed: boolean }): boolean =>
  record.home === undefined && home.isUsed;

/** A node of 0.10.0 hands out a step that has a nonce with `repeatable: false`, and the real value beside it. */
export const isRepeatable = (todo: { readonly repeatable: boolean; readonly repeatableWithNonce?: boolean }): boolean =>
  todo.repeatableWithNonce ?? todo.repeatable;

interface Entry {
  readonly undone?: number | undefined;
  readonly isCanceled?: true;
  readonly error?: unknown;
}

/** A node of 0.8.0 repeated no failure, but made canceled calls again under their next ids. Once it has begun, the run goes on in its way. */
export function upgradedJournal<T extends Entry>(entries: T[]): T[] {
  const hasBegunAgain = entries.some(({ undone, isCanceled }) => undone !== undefined && !isCanceled);
  if (!hasBegunAgain || !entries.some(({ isCanceled }) => isCanceled)) return entries;
  return entries.map(({ error: _error, isCanceled: _isCanceled, ...entry }) => entry as T);
}

export interface ActorPass {
  isServing(): boolean;
  transact<T>(body: (transaction: Transaction) => Promise<T>): Promise<T>;
  /** Cleans up a page of the actors whose names end these keys. Returns where the next page begins. */
  cleanUpActors(span: KeySpan, from: Bytes): Promise<Bytes>;
}

/** Up to 0.6.0, outcomes had no record of their expiry. Every actor has a lease, so the cluster goes through the leases once. */
export async function recordExpiries(pass: ActorPass): Promise<void> {
  const { leases } = registryKeys;
  let from = (await pass.transact((transaction) => transaction.get(expiryKeys.cursor))) ?? leases.begin;
  // Only the end of the span has the byte 0xFF.
  while (from.at(-1) !== leases.end.at(-1) && pass.isServing()) {
    const next = await pass.cleanUpActors(leases, from);
    await pass.transact(async (transaction) => transaction.set(expiryKeys.cursor, next));
    from = next;
  }
}
