/**
 * An earlier release has left a reminder that has thrown after an effect to its next attempt (see `storage/upgrade.ts`), and other operations may
 * cancel or replace it meanwhile. Its work is then half done. So the commit of that change also lists the due time as stalled.
 */
import type { Transaction } from '../../core/ports.js';
import type { ReminderChanges } from '../reminders/invocation-reminders.js';
import { reminderRequest } from '../reminders/reminder-records.js';
import { encodeRecord } from '../storage/sealed.js';
import type { ActorRef, RequestId } from '../values/ids.js';
import { repeatKeys } from './repeat-keys.js';
import { decodeHeader, journalName } from './stored-journal.js';
import { continuingCall, type StalledRecord, unfinishedKeys } from './unfinished-records.js';

/**
 * Adds the writes to the transaction, and returns the records. Errors: `corrupted`, and those of the database.
 * @param own the request that commits. A reminder may set itself again.
 */
export async function stallCancelled(
  transaction: Transaction,
  actor: ActorRef,
  changes: ReminderChanges,
  own: RequestId | null,
): Promise<readonly StalledRecord[]> {
  const stalled: StalledRecord[] = [];
  for (const [name, { why, before }] of changes) {
    if ((why !== 'set' && why !== 'cancel') || before === undefined || before.failures === 0) continue;
    const reminder = { name, plannedBy: before.plannedBy, failures: before.failures };
    const request = reminderRequest(reminder);
    if (request === own) continue;
    const call = continuingCall(actor, { request, operation: 'onReminder', chain: [], reminder }, null, 0);
    const { begin } = repeatKeys.journal(call);
    const bytes = await transaction.get(begin);
    const header = bytes && decodeHeader(bytes, journalName(call));
    if (header?.ifCancelled === undefined) continue;
    const record: StalledRecord = { ...header.ifCancelled, isDetached: true, isCancelled: true };
    transaction.set(begin, encodeRecord({ ...header, state: 'stalled', ifCancelled: undefined }));
    transaction.set(unfinishedKeys.stalled(actor.key, request), encodeRecord(record));
    transaction.set(repeatKeys.pin({ owner: actor.key, ...reminder }, actor.key, request), encodeRecord({}));
    stalled.push(record);
  }
  return stalled;
}
