import { expect, test } from 'vitest';
import type { TraceEvent } from '../../../src/core/trace.js';
import { stepsOf } from './steps.js';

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
  const statement = (request: string, result: string) => ({ body: { type: 'handle', from: 'app' }, observed: { request, result } });
  const job = statement('update stock set n = n - 1', 'UPDATE 1');
  const others = [statement('select from stock', 'SELECT 0'), statement('delete from stocks', 'DELETE 1')];
  const race = [{ body: { type: 'races.send', name: 'order' } }, { body: { type: 'handle', from: 'test' } }, job, ...others, job];
  const trace = [job, ...race, { body: { type: 'races.end' } }, job].map((event, index) => ({ ...event, index }));
  const shown = { request: '(background)', text: 'update stock set n = n - 1 -> UPDATE 1' };
  expect(stepsOf(trace as unknown as TraceEvent[], ['stock'])).toEqual([shown, shown]);
});
