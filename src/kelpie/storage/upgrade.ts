/**
 * The one place that knows what earlier releases have stored or send. A node opens the data of every release, and runs beside nodes of 0.11.0.
 *
 * These fields were added without a conversion, since the code has a meaning for their absence:
 * - 0.7.0: `NodeRecord.home`, and `witnesses` of the cluster's clock.
 * - 0.8.0: the digest of a nested call's outcome, and its copy under the due time of a reminder.
 * - 0.9.0: `JournalEntry.after`.
 * - 0.11.0: `JournalHeader.state`, and the receipts and the argument in a journal.
 * - 0.12.0: `JournalHeader.rejection`; `shown`, `key`, `seen`, `timers` and `isExtra` of entries; the counts of random values;
 *   the arguments of a stall; `Digest.isRead`.
 * - Others: `Head.epochBegan`, `EpochClock.began`, `Work.turn`, the last two members of `NamedTrial`, and the stamps of terms.
 *
 * Nodes of 0.11.0 free an actor whose operation has stalled, and one whose reminder has thrown after an effect. Such a journal is `stalled` or `ended`,
 * and continues at an operator's retry or at the next attempt. `repeats/cancelled-due-times.ts` and `isDetached` exist only for these.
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
  readonly mayHaveEffect: boolean;
  readonly isRead?: true;
  readonly digest?: string;
  readonly undone?: number | undefined;
  /** The call, or its exact inverse. It is stored as one without an effect, under its next id. */
  readonly isCanceled?: true;
  readonly error?: unknown;
}

const UNKNOWN_FAILURE = { code: 'actor-error', message: 'this call has failed in an earlier run, which has acted on that' } as const;

/**
 * Without `strictCalls`, nodes up to 0.10.0 stored no digests, and errors only before an exact refund. Any other failure that was followed by a
 * call gets an error here, so that a repeat makes its refund again and does not go on.
 */
export function upgradedJournal<T extends Entry>(entries: T[]): T[] {
  // A node of 0.8.0 repeated no failure, but made canceled calls again under their next ids. Once it has begun, the run goes on in its way.
  const hasBegunAgain = entries.some(({ undone, isCanceled }) => undone !== undefined && !isCanceled);
  if (hasBegunAgain && entries.some(({ isCanceled }) => isCanceled)) {
    return entries.map(({ error: _error, isCanceled: _isCanceled, ...entry }) => entry as T);
  }
  return entries.map(({ isCanceled, ...entry }, number) => {
    if (isCanceled) return { ...entry, mayHaveEffect: true, undone: (entry.undone ?? 1) - 1 || undefined } as T;
    const hasFailed = entry.digest === undefined && !entry.mayHaveEffect && !entry.isRead;
    return (hasFailed && number < entries.length - 1 ? { error: UNKNOWN_FAILURE, ...entry } : entry) as T;
  });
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
