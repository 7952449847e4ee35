import { expect, test } from 'vitest';
import type { HistoryEvent, HistoryValue } from '../histories/history.js';
import { checkTimed, type TimedModel } from './check-timed.js';

/** Each operation takes no time. The result `fail` is that type of entry. */
type Row = readonly [process: string, f: string, time: number | null, result?: HistoryValue, fields?: HistoryEvent['fields']];

function outcomeOf(model: TimedModel, rows: readonly Row[]): string {
  const invocations = rows.map(([process, f, time, result = null, fields = {}], at) => {
    const call: HistoryEvent = { line: at + 1, type: 'invoke', process, f, value: fields['value'] ?? null, fields: { ...fields, time } };
    const answer: HistoryEvent = result === 'fail' ? { ...call, type: 'fail' } : { ...call, type: 'ok', value: result };
    return { call, answer, callAt: 2 * at, answerAt: 2 * at + 1 };
  });
  const { verdict, statement, whyUndecided } = checkTimed(model, { file: 'history', invocations, unitMs: 1, clockErrorMs: 0 });
  return verdict === 'no' ? statement : (whyUndecided?.reason ?? verdict);
}

const LOCK: TimedModel = { name: 'lock', permits: 1, leaseMs: 1_000 };
const RATE: TimedModel = { name: 'rate-limit', limit: 1, windowMs: 1_000, window: 'sliding' };
const CONTENDED: Row[] = [
  ['p', 'acquire', 0],
  ['q', 'acquire', 10, 'fail'],
];

const [A, B] = [{ value: 'a' }, { value: 'b' }];
const SHARED: Row[] = [
  ['p', 'acquire', 0, true, A],
  ['q', 'acquire', 10, true, A],
  ['r', 'acquire', 20, false, B],
];
const NAMED: Row[] = [
  ['p', 'acquire', 0, 'a', A],
  ['q', 'acquire', 10, false, A],
  ['q', 'acquire', 20, 'b', B],
];

// biome-ignore format: a table
test.each<[string, TimedModel, Row[], RegExp]>([
  ['holders that take turns', LOCK, [...CONTENDED, ['p', 'release', 20], ['q', 'acquire', 30], ['q', 'release', 40], ['p', 'acquire', 50]], /^yes/],
  ['an overlap with the second grant of a holder', LOCK, [...CONTENDED, ['p', 'release', 20], ['p', 'acquire', 30], ['q', 'acquire', 40]], /more holders/],
  ['a holder that acquires its own lock', LOCK, [...CONTENDED, ['p', 'acquire', 20]], /^yes/],
  ['a grant after a lease', LOCK, [...CONTENDED, ['q', 'acquire', 1_100]], /^yes/],
  ['a grant within a renewed lease', LOCK, [...CONTENDED, ['p', 'renew', 900], ['q', 'acquire', 1_100]], /more holders/],
  ['two locks', LOCK, [...CONTENDED, ['q', 'acquire', 20, true, { key: 'other' }]], /^yes/],
  ['a lower token', LOCK, [['p', 'acquire', 0, 2], ['q', 'acquire', 2_000, 1]], /tokens increase/],
  ['responses that repeat their holder', LOCK, [['p', 'acquire', 0, 2, { value: 2 }], ['q', 'acquire', 2_000, 1, { value: 1 }]], /^nobody asked/],
  ['a token that equals its holder', LOCK, [['p', 'acquire', 0, 5, { value: 1 }], ['q', 'acquire', 2_000, 2, { value: 2 }]], /tokens increase/],
  ['a single holder', LOCK, [['p', 'acquire', 0], ['p', 'acquire', 10, false]], /^nobody asked/],
  ['two processes with one value', LOCK, SHARED, /a holder or the name/],
  ['the same as one holder', { ...LOCK, value: 'holder' }, SHARED, /^yes/],
  ['the same as one lock', { ...LOCK, value: 'name' }, SHARED, /more holders/],
  ['values that work only as names', LOCK, NAMED, /a holder or the name/],
  ['the same as names', { ...LOCK, value: 'name' }, NAMED, /^yes/],
  ['two named holders', LOCK, [['p', 'acquire', 0, true, A], ['q', 'acquire', 10, true, B]], /more holders/],
  ['1 and 0 as responses', LOCK, [['p', 'acquire', 0, 1], ['q', 'acquire', 10, 0], ['q', 'acquire', 2_000, 1]], /a grant or a denial/],
  ['true and nil as responses', LOCK, [['p', 'acquire', 0, true], ['q', 'acquire', 10]], /a grant or a denial/],
  ['an overlap in both readings', LOCK, [['p', 'acquire', 0, 1], ['q', 'acquire', 10, 0], ['r', 'acquire', 20, 1]], /more holders/],
  ['a rejected request', RATE, [['p', 'take', 0], ['q', 'take', 10, false], ['q', 'take', 1_100]], /^yes/],
  ['too many requests', RATE, [['p', 'take', 0], ['q', 'take', 10]], /no window admits more/],
  ['two keys', RATE, [['p', 'take', 0], ['q', 'take', 10, true, { key: 'other' }]], /no request was rejected/],
])('%s', (_name, model, rows, expected) => expect(outcomeOf(model, rows)).toMatch(expected));

test.each<[Row, RegExp]>([
  [['p', 'read', 0], /line 1: field f: this model has no operation read/],
  [['p', 'acquire', null], /field time is not a number/],
  [['p', 'acquire', 0, 'busy'], /must be true, false or a fencing token/],
  [['p', 'acquire', 0, true, { value: ['key', 1] }], /in the field key/],
])('refuses %j', (row, message) => expect(() => outcomeOf(LOCK, [row])).toThrow(message));
