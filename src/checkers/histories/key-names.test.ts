import { expect, test } from 'vitest';
import type { Json } from '../linearizability/value-text.js';
import type { Invocation } from './history.js';
import { checkHistory } from './history-models.js';
import { checkTransactionHistory } from './transaction-history.js';

/** Operations of one client, one after the other. */
const serial = (...operations: (readonly [f: string, value: Json, result?: Json])[]): readonly Invocation[] =>
  operations.map(([f, value, result = value], at) => ({
    call: { line: 2 * at + 1, type: 'invoke', process: '0', f, value, fields: {} },
    answer: { line: 2 * at + 2, type: 'ok', process: '0', f, value: result, fields: {} },
    callAt: 2 * at,
    answerAt: 2 * at + 1,
  }));

test.each(['register', 'kv'] as const)('in a %s, a write to the key 1 does not change the key "1"', (model) => {
  const reading = (seen: Json) => checkHistory(model, 'h', serial(['write', [1, 5]], ['read', ['1', null], ['1', seen]]), 100).result;
  expect(reading(null).verdict).toBe('yes');
  expect(reading(5)).toMatchObject({ verdict: 'no', part: '"1"' });
});

test('a string is shown without quotes if no other key looks the same', () => {
  const history = serial(['write', [2, 5]], ['read', ['1', null], ['1', 5]]);
  expect(checkHistory('kv', 'h', history, 100).result).toMatchObject({ verdict: 'no', part: '1' });
});

test('in transactions, a write to the key 1 does not change the key "1"', () => {
  const bounds = { stepsMax: 100, consistency: 'strict-serializable', initial: null } as const;
  const reading = (seen: Json) =>
    checkTransactionHistory('h', serial(['txn', [['w', 1, 5]]], ['txn', [['r', '1', null]], [['r', '1', seen]]]), bounds).result;
  expect(reading(null).verdict).toBe('yes');
  expect(reading(5).anomalies).toMatchObject([{ name: 'garbage read', key: '"1"' }]);
});
