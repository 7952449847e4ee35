import { expect, test } from 'vitest';
import { isOfCycle, KelpieError } from '../values/errors.js';
import { actorRef } from '../values/ids.js';
import { decodeAnswer, decodeCall, encodeAnswer, encodeCall } from './call-messages.js';

const CALL = {
  actor: actorRef('lab', 'a'),
  request: 'r',
  operation: 'get',
  payload: null,
  chain: [],
  hops: 0,
  deadlineMicros: 1_000,
  mayRepeat: false,
  place: false,
};

test.each([
  [{ callerRequest: 'caller' }, 'get'],
  [{ onlyReads: true }, ''],
  [{ order: 'drop', operation: 'drop' }, ''],
])('a call with %j arrives whole, and shows an earlier version the operation %j', (fields, operation) => {
  const message = encodeCall({ ...CALL, ...fields }, 1_000);
  expect([decodeCall(message, true, 0), message.operation]).toEqual([{ ...CALL, ...fields }, operation]);
});

test.each([
  { ok: true, result: 1, durable: false, isRead: true },
  { ok: false, error: { code: 'not-found', message: 'none' }, remains: 'final', isRead: true },
])('the response %j arrives whole', (answer) => {
  expect(decodeAnswer(encodeAnswer(answer))).toEqual(answer);
});

test('only a conflict with a chain is the error of a cycle', () => {
  const chain = ['lab:a'];
  const errors = [
    new KelpieError('transaction-conflict', '', { chain }),
    new KelpieError('transaction-conflict', ''),
    new KelpieError('reentrant', '', { chain }),
  ];
  expect(errors.map(isOfCycle)).toEqual([true, false, false]);
});
