/** What generated actors do not check of records and journals. */
import { expect, test } from 'vitest';
import { SECOND } from '../../core/time.js';
import { eventsOf, lab, labActor } from '../fixtures/lab.js';
import { KelpieError } from '../values/errors.js';
import { repeatedError, storedError } from './stored-errors.js';

test.each([
  ['its node stops', 3, (stage) => stage.world.stop(stage.owner('a'))],
  ['it takes longer than drainMicros', 30, () => undefined],
])('a record outlives its run and runs once, if %s', async (_, seconds, trouble) => {
  const runs = { code: 0, work: 0 };
  let sleep;
  const work = (ctx) => {
    const record = ctx.record('mail', () => sleep(seconds * SECOND, ++runs.work).then(() => runs.work));
    return Promise.all([record, sleep(SECOND).then(() => ++runs.code === 1 && Promise.reject(new Error('down')))]);
  };
  const script = async (stage) => {
    sleep = (micros) => stage.sleep(micros);
    await stage.call('a', 'work', null, { requestId: 'r' });
    trouble(stage);
    return stage.call('a', 'work', null, { requestId: 'r' });
  };
  expect((await lab({ operations: { work }, script })).result.result).toEqual([1, false]);
});

test('no caller retries a stored error', async () => {
  const add = (ctx, amount) => ctx.call(labActor('gauge'), 'add', amount);
  const operations = {
    busy: () => Promise.reject(new KelpieError('overloaded', 'busy')),
    work: (ctx) => add(ctx, 1).then(() => ctx.call(labActor('b'), 'busy', null, { timeoutMicros: SECOND }).finally(() => add(ctx, -1))),
    relay: (ctx) => ctx.call(labActor('a'), 'work', null),
  };
  const { eventLog } = await lab({ nodes: 1, operations, script: (stage) => stage.call('c', 'relay') });
  const runs = (name) => eventsOf(eventLog, 'invoke.start').filter(({ body }) => body.operation === name).length;
  expect([runs('relay'), runs('work')]).toEqual([1, 1]);
});

const storedCause = (thrown) => repeatedError(storedError(KelpieError.from(thrown), (text) => text.replaceAll('known-4711', '***'))).cause;

test('a stored cause keeps its class, its simple fields and its own causes', () => {
  const thrown = Object.assign(new TypeError('failed', { cause: new DOMException('late', 'TimeoutError') }), {
    status: 402,
    isFinal: true,
  });
  const cause = storedCause(Object.assign(thrown, { self: thrown, socket: new Map() }));
  expect([cause instanceof TypeError, cause.status, cause.isFinal, cause.self, cause.socket]).toEqual([
    true,
    402,
    true,
    undefined,
    undefined,
  ]);
  expect([String(cause), String(cause.cause)]).toEqual(['TypeError: failed', 'TimeoutError: late']);
});

test('a stored cause has no credential', () => {
  const fields = {
    config: { auth: { password: 'private-1' } },
    apiKey: 'private-2',
    url: 'https://a:private-3@b/c?k=private-4',
    hint: 'known-4711',
  };
  const cause = storedCause(
    new AggregateError([Object.assign(new Error('to redis://:private-5@cache'), fields)], 'failed', { cause: fields }),
  );
  const kept = { url: 'https://***@b/***', hint: '***' };
  expect([{ ...cause.errors[0] }, cause.cause]).toEqual([{ name: 'Error', message: 'to redis://***@cache', ...kept }, kept]);
});

test('a stored cause loses its deepest levels until it fits', () => {
  const errors = Array.from({ length: 100 }, () => new Error('x'.repeat(1_000)));
  const cause = storedCause(Object.assign(new AggregateError(errors, 'failed'), { status: 402 }));
  expect([cause.status, cause.errors]).toEqual([402, Array(100).fill(null)]);
});
