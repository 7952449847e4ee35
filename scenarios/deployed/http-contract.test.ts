import { expect, test } from 'vitest';
import { eventsIn, finalCodeOf } from './http-contract.js';

const codeOf = (status, fields, headers = {}) =>
  finalCodeOf({ status, headers: new Headers(headers) }, JSON.stringify({ message: '', retriable: false, unsure: false, ...fields }));

test('an error is final unless it is retriable or unsure', () => {
  expect(codeOf(404, { code: 'not-found' })).toBe('not-found');
  expect(codeOf(503, { code: 'not-owner', retriable: true }, { 'retry-after': '1' })).toBeUndefined();
  expect(codeOf(500, { code: 'actor-error', unsure: true })).toBeUndefined();
});

test.each([
  [500, { code: 'timeout', retriable: true }, 'timeout with status 500'],
  [429, { code: 'overloaded', retriable: true }, 'without Retry-After'],
  [404, { code: 'not-found', unsure: undefined }, 'lacks a field'],
])('rejects status %i with %o', (status, fields, text) => {
  expect(() => codeOf(status, fields)).toThrow(text);
});

const event = (type, data, id) => `${id === undefined ? '' : `id: ${id}\n`}event: ${type}\ndata: ${JSON.stringify(data)}\n\n`;
const begun = event('accepted', { message: 1 }) + event('turn', { turn: 2 }, 2);
const done = event('done', { status: 'done' });

test('reads a whole stream, and the whole events of a broken one', () => {
  const read = { accepted: { message: 1 } };
  expect(eventsIn(begun + done, true)).toEqual({ ...read, end: { status: 'done' } });
  expect(eventsIn(begun + done.slice(0, -5), false)).toEqual({ ...read, end: undefined });
});

test.each([
  ['no last event', begun, 'the events accepted turn'],
  ['two last events', begun + done + done, 'done done'],
  ['a wrong id', begun + event('turn', { turn: 3 }, 1) + done, 'the event turn with the id 1'],
  ['an id that skips a turn', begun + event('error', {}, 3), 'the event error with the id 3'],
  ['a failure that is called done', begun + event('done', { status: 'failed' }), 'the event done'],
])('rejects a stream with %s', (_, text, message) => {
  expect(() => eventsIn(text, true)).toThrow(message);
});
