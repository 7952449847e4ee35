/** By the kind of finding, where the usual remedy would not work in MySQL. */

const EARLY_SNAPSHOT =
  'At REPEATABLE READ, the first plain select fixes what all later ones see, so take the lock before it, or check with select ... for update.';

const AT_STARTUP =
  'Take a lock with GET_LOCK before reading what is applied, and keep it until the last write. Or migrate and seed in a step of the deploy.';

export const REMEDIES: Readonly<Record<string, string>> = {
  'lost update':
    'Compute the new value in the database (set n = n + ?), lock the row when it is read (select ... for update), or write only if a version is unchanged. A transaction at REPEATABLE READ does not prevent this.',
  'check then insert': `Add a unique index and handle ER_DUP_ENTRY; rows with NULL in one of its columns never collide. Or lock a row that both requests need. ${EARLY_SNAPSHOT}`,
  'write skew': `Add a unique index, or lock a row that both requests need. ${EARLY_SNAPSHOT}`,
  'race within a statement':
    'A plain select in a statement, procedure or trigger cannot see the uncommitted rows of another transaction. Add a unique index, or read with select ... for update in a transaction.',
  race: 'Make the steps of the first request atomic with a transaction or a lock. A deadlock rolls back the whole transaction, so repeat all of it and not only the failed statement.',
  'overwritten value':
    'Write only if there is no value yet (coalesce, insert ... on duplicate key update id = id), and respond with what is stored.',
  'unhandled conflict': 'Repeat the whole transaction, or respond with 409, on ER_LOCK_DEADLOCK, ER_LOCK_WAIT_TIMEOUT and ER_DUP_ENTRY.',
  'read after the write':
    'This is harmless if the value is only displayed. If it must be unique, read it in the transaction of the write, or use set n = last_insert_id(n + 1).',
  'race at startup': AT_STARTUP,
  'blocked startup': AT_STARTUP,
  'crash at startup': AT_STARTUP,
};
