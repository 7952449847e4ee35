import { expect, test } from 'vitest';
import type { HistoryEvent, Invocation } from './history.js';
import { checkHistory } from './history-models.js';

/** Operations one after the other, each with its answer. */
const sequence = (
  ...operations: readonly (readonly [process: string, f: string, value: number | null, answer: number | null])[]
): Invocation[] =>
  operations.map(([process, f, value, answer], place) => {
    const event = (type: HistoryEvent['type'], shown: number | null, line: number): HistoryEvent => ({
      line,
      type,
      process,
      f,
      value: shown,
      fields: {},
    });
    const [callAt, answerAt] = [2 * place, 2 * place + 1];
    return { call: event('invoke', value, callAt), answer: event('ok', answer, answerAt), callAt, answerAt };
  });

test('a history without a valid order shows the order that works, and the operation that does not fit', () => {
  const { evidence } = checkHistory(
    'register',
    'test',
    sequence(['a', 'write', 1, 1], ['a', 'write', 2, 2], ['b', 'read', null, 1]),
    1_000,
  );
  expect(evidence).toEqual({
    part: '',
    operations: [
      { client: 'a', text: 'write 1', begin: 0, end: 1, place: 1 },
      { client: 'a', text: 'write 2', begin: 2, end: 3, place: 2 },
      { client: 'b', text: 'read = 1', begin: 4, end: 5 },
    ],
    stuck: 2,
    reasons: ['After the numbered operations, the state is 2.'],
  });
});

test('only the first state belongs to the numbered order', () => {
  const history = sequence(['a', 'write', 1, 1], ['b', 'write', 2, 2], ['c', 'read', null, 3]);
  const concurrent = history.map((one) => (one.call.f === 'write' ? { ...one, callAt: 0 } : one));
  expect(checkHistory('register', 'test', concurrent, 1_000).evidence?.reasons).toEqual([
    'After the numbered operations, the state is 2.',
    'After another order that gives as many results, the state is 1.',
  ]);
});

test('a long history shows its end', () => {
  const writes = Array.from({ length: 50 }, (_, value) => ['a', 'write', value, null] as const);
  const { evidence } = checkHistory('register', 'test', sequence(...writes, ['b', 'read', null, 3]), 10_000);
  expect(evidence?.operations).toHaveLength(13);
  expect(evidence?.operations[0]?.place).toBe(39);
});

test('a valid history has no evidence', () => {
  expect(checkHistory('register', 'test', sequence(['a', 'write', 1, null], ['b', 'read', null, 1]), 1_000).evidence).toBeUndefined();
});
