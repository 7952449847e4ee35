/** By the kind of finding, where the usual remedy speaks SQL. */

const SESSION = 'Pass the session to every command of it: one without the session is outside the transaction.';

export const REMEDIES: Readonly<Record<string, string>> = {
  'lost update':
    "Let the server compute the new value ($inc, $push, $addToSet), or put the value that was read into the update's filter and check matchedCount. In Mongoose, save() checks a version for every change only with optimisticConcurrency.",
  'check then insert':
    'Add a unique index and handle error 11000. Neither a find before the insert, nor an upsert, nor a transaction sees a concurrent insert. If the request uses up a document, such as a token, take it with findOneAndDelete and check the result.',
  'check then update':
    'Put the condition into the filter (updateOne({ _id, stock: { $gt: 0 } }, ...)) and check matchedCount, or use findOneAndUpdate.',
  'write skew': `Two transactions conflict only if both change the same document. Add a unique index, or let both change one that they need, as with $inc of a version. ${SESSION}`,
  'write outside the transaction':
    'Pass the session to every command in the transaction. A write without it stays after an abort, and runs again when the transaction is repeated.',
  'race within a statement': 'Two upserts can both find nothing, and both insert. Add a unique index on the fields of the filter.',
  race: `Make the steps of the first request one update of one document, or one transaction. ${SESSION} withTransaction() repeats its callback after a conflict.`,
  'overwritten value':
    'Write only if there is no value yet ($setOnInsert, or a filter with { $exists: false }), and respond with what is stored.',
  'inconsistent read': 'Read everything in one transaction, or keep it in one document.',
  'visible intermediate state': `Put all writes of the first request into one transaction. ${SESSION}`,
  'read after the write':
    "This is harmless if the value is only displayed. If it must be unique, take it from the write itself (findOneAndUpdate with returnDocument: 'after').",
  'stale check':
    'Each request responded as if it had come first. If only one may succeed, as with a booking, this is a bug: put the condition into the filter of the write and check matchedCount.',
  'unhandled conflict':
    "Run the transaction with withTransaction(), which repeats it after a WriteConflict. Retry, or respond with 409, on a duplicate key (error 11000) and on Mongoose's VersionError.",
  'partial write': `Put all writes of the request into one transaction, with an idempotency key if it has one. ${SESSION}`,
  'key that never expires': 'Set the field of the TTL index in the command that creates the document, as with $setOnInsert.',
  'race with a periodic job':
    "Repeat the job's condition in the filter of its write (deleteOne({ _id, expiresAt: { $lt: now } })), or claim each document with findOneAndUpdate.",
  'race at startup':
    'Seed with upserts under a unique index. For migrations, take a lock first by inserting a document with a fixed _id. Or migrate and seed in a step of the deploy.',
  'one-time token used twice':
    'Claim the stored token with findOneAndUpdate before using it, and let other requests wait until its replacement is stored.',
  'webhook out of order':
    'Apply an event only if it is newer than what is stored (updateOne({ _id, version: { $lt: version } }, ...)), or fetch the current state from the provider.',
  'exhausted pool':
    'A write without the session waits for the open transaction and holds a connection meanwhile, even if that transaction is its own. Pass the session on, and end every transaction on every path.',
};
