import { serialize } from 'bson';
import { expect, test } from 'vitest';
import { MongodbSession } from './mongodb.js';

function messageOf(body: object): Buffer {
  const message = Buffer.concat([Buffer.alloc(21), serialize(body)]);
  message.writeInt32LE(message.length, 0);
  message.writeInt32LE(2_013, 12);
  return message;
}

test.each([
  ['insert', { n: 1 }, 1],
  ['delete', { n: 0 }, 0],
  ['update', { n: 1, nModified: 0 }, 0],
  ['update', { n: 1, nModified: 0, upserted: [{ index: 0 }] }, 1],
  ['findAndModify', { lastErrorObject: { n: 1 } }, 1],
  ['find', {}, 0],
])('%s with the reply %j counts as %i writes', (command, reply, writes) => {
  const progress = { writes: 0 };
  const recorder = { open: new Set([progress]), noteWrite: () => progress.writes++ };
  const session = new MongodbSession({ host: 'db', port: 1 }, recorder as never);
  session.onSent(messageOf({ [command]: 'carts' }));
  session.onReceived(messageOf({ ...reply, ok: 1 }));
  expect(progress.writes).toBe(writes);
});
