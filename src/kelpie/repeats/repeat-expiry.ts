/** Deletes the journals whose time is over, and all that was kept for due times that have ended. It is part of the pass over expired outcomes. */
import type { Bytes, KeyValue, Transaction } from '../../core/ports.js';
import { decodeReminder, reminderKeys } from '../reminders/reminder-records.js';
import type { StoreRuntime } from '../runtime.js';
import { ActorKeys, type KeySpan, nextKey } from '../storage/keys.js';
import { encodeRecord } from '../storage/sealed.js';
import { inTransaction, readRange } from '../storage/store.js';
import { KelpieError } from '../values/errors.js';
import { fromUtf8 } from '../values/json.js';
import { dueTimeIn, isReceipt, journalAt, repeatKeys, withoutSuffix } from './repeat-keys.js';
import { decodeHeader } from './stored-journal.js';
import { batchSize } from '../buggify.js';

type Visit = (transaction: Transaction, item: KeyValue) => Promise<void> | void;

/** Errors: `store-unavailable`; the next pass does the rest. */
export async function expireRepeats(runtime: StoreRuntime, isServing: () => boolean): Promise<void> {
  const sweep = async ({ begin, end }: KeySpan, visit: Visit): Promise<void> => {
    let from: Bytes | undefined = begin;
    while (from !== undefined && isServing()) from = await visitPage(runtime, { begin: from, end }, visit);
  };
  await Promise.all([
    sweep(repeatKeys.dueTimes, expireDueTime),
    sweep(repeatKeys.journals, (transaction, item) => expireJournal(runtime, transaction, item)),
  ]);
}

/** Returns where the next page begins, or undefined after the last one. */
async function visitPage(runtime: StoreRuntime, { begin, end }: KeySpan, visit: Visit): Promise<Bytes | undefined> {
  const { value } = await inTransaction(runtime, 'deletion of expired calls', async (transaction) => {
    const limit = batchSize(runtime.platform, runtime.capacities.outcomesDeleted);
    const { items, more } = await transaction.snapshot.getRange(begin, end, { limit, mode: 'want-all' });
    runtime.emitter.assert(items.length <= limit, 'one transaction visits a bounded number of journals');
    const visitOne = async (item: KeyValue): Promise<void> => {
      try {
        await visit(transaction, item);
      } catch (error) {
        if (!(error instanceof KelpieError)) throw error;
        // A damaged record must not hold up the others.
        runtime.emitter.workFailed('outcome-expiry', error);
      }
    };
    await Promise.all(items.map(visitOne));
    const last = items.at(-1);
    return more && last !== undefined ? nextKey(last.key) : undefined;
  });
  return value;
}

/** A due time that has ended never returns, so a snapshot is enough. */
async function expireDueTime(transaction: Transaction, { key }: KeyValue): Promise<void> {
  if (withoutSuffix(key).length < key.length) return;
  const dueTime = dueTimeIn(key);
  const { owner, name, plannedBy } = dueTime;
  const stored = await transaction.snapshot.get(reminderKeys.record({ keys: new ActorKeys(owner) }, name));
  if (stored !== undefined && decodeReminder(stored, name, owner).plannedBy === plannedBy) return;
  const pins = repeatKeys.pins(dueTime);
  if ((await readRange(transaction, pins.begin, pins.end, 1)).length > 0) return;
  const { begin, end } = repeatKeys.of(dueTime);
  transaction.clearRange(begin, end);
}

/** A call that commits after the end of its caller leaves a receipt without a journal. */
async function expireReceipt(transaction: Transaction, key: Bytes): Promise<void> {
  const journal = withoutSuffix(key);
  if (!isReceipt(key, journal) || (await transaction.snapshot.get(journal)) !== undefined) return;
  transaction.addReadConflictRange(journal, nextKey(journal));
  transaction.clearRange(journal, journalAt(journal).end);
}

function expireJournal({ clusterClock }: StoreRuntime, transaction: Transaction, { key, value }: KeyValue): Promise<void> | void {
  if (withoutSuffix(key).length < key.length) return expireReceipt(transaction, key);
  const header = decodeHeader(value, fromUtf8(key));
  if (header.stamp !== undefined && clusterClock.since(header.stamp) < header.keptMicros) return;
  transaction.addReadConflictRange(key, nextKey(key));
  if (header.stamp === undefined) transaction.set(key, encodeRecord({ ...header, stamp: clusterClock.stamp() }));
  else transaction.clearRange(key, journalAt(key).end);
}
