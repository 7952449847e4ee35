import { expect, test } from 'vitest';
import type { TraceEvent } from '../../src/core/trace.js';
import { beforeRetry, stepsOf } from './steps.js';

test('shows each call with its own text, even if it overtakes a held one', () => {
  const arrival = (name: string) => [{ body: { type: 'races.send', name } }, { body: { type: 'handle', from: 'test' } }];
  const call = (body: string, within: number, request?: string) => ({
    body: { type: 'request', to: 'bank', body },
    within,
    observed: { request },
  });
  const trace = [
    ...arrival('pay'),
    call('POST /pay', 1, 'POST /refund'),
    ...arrival('refund'),
    call('POST /refund', 4),
    call('POST /mail', 4, 'POST /mail to=ann'),
  ].map((event, index) => ({ ...event, index }));
  expect(stepsOf(trace as unknown as TraceEvent[]).map(({ request, text }) => `${request} ${text}`)).toEqual([
    'pay calls bank: POST /pay',
    'refund calls bank: POST /refund',
    'refund calls bank: POST /mail to=ann',
  ]);
});

test('shows what a job does with the wrong data, without idle polling and other tables', () => {
  const statement = (request: string, result: string) => ({
    body: { type: 'handle', from: 'app' },
    observed: { request, result, isEmpty: result === 'SELECT 0' },
  });
  const job = statement('update stock set n = n - 1', 'UPDATE 1');
  const others = [statement('select from stock', 'SELECT 0'), statement('delete from stocks', 'DELETE 1')];
  const race = [{ body: { type: 'races.send', name: 'order' } }, { body: { type: 'handle', from: 'test' } }, job, ...others, job];
  const trace = [job, ...race, { body: { type: 'races.end' } }, job].map((event, index) => ({ ...event, index }));
  const shown = { request: '(background)', text: 'update stock set n = n - 1 -> UPDATE 1' };
  expect(stepsOf(trace as unknown as TraceEvent[], ['stock'])).toMatchObject([shown, shown]);
});

test('a statement without an origin belongs to the request of its transaction', () => {
  const statement = (request: string, transaction: number, within?: number) => ({
    body: { type: 'handle', from: 'app', pid: 1, transaction },
    observed: { request },
    within,
  });
  const arrival = [{ body: { type: 'races.send', name: 'order' } }, { body: { type: 'handle', from: 'test' } }];
  const events = [...arrival, statement('select 1', 7, 1), statement('select 2', 7), statement('select 3', 8)];
  const steps = stepsOf(events.map((event, index) => ({ ...event, index })) as unknown as TraceEvent[]);
  expect(steps.map(({ request }) => request)).toEqual(['order', 'order', '(app)']);
});

test.each([
  [['reads a', 'reads a', 'reads b'], []],
  [
    ['reads a', 'reads a', 'writes to b'],
    ['reads a', 'writes to b'],
  ],
])('a file is read once, and only in a race that changes one: %j', (words, shown) => {
  const notes = words.map((one) => ({ operation: one.startsWith('reads') ? 'read' : 'write', path: one.at(-1), words: one, within: 1 }));
  const events = [{ body: { type: 'races.send', name: 'add' } }, { body: { type: 'handle', from: 'test' }, observed: { notes } }];
  const steps = stepsOf(events.map((event, index) => ({ ...event, index })) as unknown as TraceEvent[]);
  expect(steps.map(({ text }) => text).filter((text) => text !== 'arrives')).toEqual(shown);
});

test('can end before the retry, and so without the job that it causes', () => {
  const arrival = (isRetry: boolean) => [
    { body: { type: 'races.send', name: 'order', isRetry } },
    { body: { type: 'handle', from: 'test' } },
  ];
  const job = { body: { type: 'handle', from: 'app' }, observed: { request: 'update stock set n = 1', result: 'UPDATE 1' } };
  const events = [...arrival(false), { body: { type: 'kill' }, node: 'app' }, ...arrival(true), job];
  const trace = events.map((event, index) => ({ ...event, index })) as unknown as TraceEvent[];
  expect(stepsOf(trace, ['stock']).at(-1)?.text).toContain('update stock');
  expect(stepsOf(beforeRetry(trace), ['stock']).map(({ text }) => text)).toEqual(['arrives', 'app is killed']);
});

test('the fields of a step decide, whatever its words are', () => {
  const command = (request: string) => ({ body: { type: 'handle', from: 'app' }, observed: { request, result: 'a -> b' }, within: 1 });
  const events = [{ body: { type: 'races.send', name: 'add #7' } }, { body: { type: 'handle', from: 'test' } }, command('reads x')];
  expect(stepsOf(events.map((event, index) => ({ ...event, index })) as unknown as TraceEvent[])).toMatchObject([
    { name: 'add #7', kind: 'statement', subject: 'reads x', result: 'a -> b' },
  ]);
});

test('a statement that is rolled back gets the status of its own request', () => {
  const arrival = [{ body: { type: 'races.send', name: 'pay' } }, { body: { type: 'handle', from: 'test' } }];
  const response = (partner: number, status: number) => ({ body: { type: 'send', to: 'test' }, observed: { partner, status, result: '' } });
  const commit = { body: { type: 'handle', from: 'app' }, observed: { request: 'commit', isRolledBack: true }, within: 1 };
  const trace = [...arrival, ...arrival, commit, response(1, 201), response(3, 409)].map((event, index) => ({ ...event, index }));
  expect(stepsOf(trace as unknown as TraceEvent[])).toMatchObject([{ request: 'pay', isRolledBack: true, status: 201 }]);
});
