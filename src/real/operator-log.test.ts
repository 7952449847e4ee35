import pino from 'pino';
import { expect, test } from 'vitest';
import { type Database, DatabaseError, databaseErrorCode as code, type Transaction } from '../core/ports.js';
import { RealClock } from './clock.js';
import { loggedDatabase } from './operator-log.js';

test.each([
  { failure: code.ioError, isEmbedded: false, logged: 1 },
  { failure: code.commitUnknownResult, isEmbedded: true, logged: 1 },
  { failure: code.commitUnknownResult, isEmbedded: false, logged: 0 },
  { failure: code.notCommitted, isEmbedded: true, logged: 0 },
])('commits that fail with $failure log $logged lines (embedded: $isEmbedded)', async ({ failure, isEmbedded, logged }) => {
  const lines: string[] = [];
  const log = pino({}, { write: (line) => void lines.push(line) });
  const failing: Database = {
    transaction: () => ({ commit: () => Promise.reject(new DatabaseError(failure, 'the reason')) }) as Transaction,
    close: async () => undefined,
  };
  const database = loggedDatabase(failing, log, new RealClock(), isEmbedded);
  for (let i = 0; i < 3; i++) await expect(database.transaction().commit()).rejects.toMatchObject({ code: failure });
  expect(lines).toEqual(Array.from({ length: logged }, () => expect.stringContaining('the store refuses commits: the reason')));
});
