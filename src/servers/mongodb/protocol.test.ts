import { Binary, Long, ObjectId } from 'bson';
import { expect, test } from 'vitest';
import { topicOfBytes } from '../../sim/injection/step-labels.js';
import { commandMessage } from './messages.js';
import { mongodbProtocol } from './protocol.js';

const bytesOf = (command: object): Buffer => commandMessage({ ...command, $db: 'app' });
const IN_TRANSACTION = { lsid: { id: new Binary(Buffer.from([1, 2])) }, txnNumber: Long.ONE, autocommit: false };
const UPDATE = { update: 'carts_2026', updates: [{ q: { _id: new ObjectId('6955b900aaaaaaaaaa000007'), n: 1 }, u: { $inc: { n: 1 } } }] };

test('a command has the words of the driver, and a signature without values', () => {
  expect(mongodbProtocol('db').sent(bytesOf(UPDATE))).toMatchObject([
    {
      text: 'carts_2026.updateOne({ _id: ObjectId(..000007), n: 1 }, { $inc: { n: 1 } })',
      signature: 'updateOne carts_# {_id,n}',
      isWrite: true,
    },
  ]);
  expect([UPDATE, { commitTransaction: 1 }].map(bytesOf).map(topicOfBytes)).toEqual(['update carts_#', 'commitTransaction']);
});

test('a transaction begins with its first command, and is known on another connection', () => {
  const first = mongodbProtocol('db').sent(bytesOf({ find: 'a', ...IN_TRANSACTION, startTransaction: true }));
  const last = mongodbProtocol('db').sent(bytesOf({ commitTransaction: 1, ...IN_TRANSACTION }));
  expect([...first, ...last].map(({ transaction, isStep, session }) => [transaction, isStep, session])).toEqual([
    ['begin', false, '0102'],
    [undefined, true, '0102'],
    ['end', true, '0102'],
  ]);
});

test('an aggregation reads what it joins, and writes its output', () => {
  const pipeline = [{ $facet: { x: [{ $lookup: { from: 'b', pipeline: [{ $unionWith: 'c' }] } }] } }, { $merge: { into: 'd' } }];
  const [operation] = mongodbProtocol('db').sent(bytesOf({ aggregate: 'a', pipeline }));
  expect(operation?.collections).toEqual({ database: 'app', reads: ['a', 'b', 'c'], writes: ['d'] });
});

test.each([
  [{ n: 1, nModified: 0 }, true],
  [{ n: 1, nModified: 0, upserted: [{ index: 0 }] }, false],
  [{ n: 1, nModified: 1 }, false],
])('the reply %j, in two parts, says whether nothing has changed', (reply, changesNothing) => {
  const reader = mongodbProtocol('db');
  reader.sent(bytesOf(UPDATE));
  const bytes = bytesOf(reply);
  expect([reader.received?.(bytes.subarray(0, 20)), reader.received?.(bytes.subarray(20))]).toEqual([false, changesNothing]);
});
