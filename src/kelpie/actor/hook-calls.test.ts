/** What a hook's calls keep between its runs. The scenario `cyclic-hooks` tests them on nodes. */
import { expect, test } from 'vitest';
import { HookCalls } from './hook-calls.js';

function hookCalls() {
  const sent = [];
  const runtime = { deadlines: { at: () => ({ clear() {} }) }, platform: { clock: { monotonicMicros: () => 0 } } };
  const send = (call) => new Promise((resolve) => sent.push({ ...call, respond: (result) => resolve({ ok: true, result }) }));
  const calls = new HookCalls(runtime, send, () => {});
  const make = (key, request) =>
    calls.make({ target: { key }, request, operation: 'add', payload: 1, deadlineMicros: 5, isAwaited: () => false }).then(
      ({ result }) => result,
      ({ message }) => message,
    );
  return { calls, sent, make };
}

test('a call of an interrupted run is awaited until the hook ends, and stands for one call of a later run', async () => {
  const { calls, sent, make } = hookCalls();
  for (const run of [1, 2]) {
    calls.beginRun();
    const waiting = make('a', `${run}/0`);
    calls.interrupt(new Error('interrupted'));
    expect(await waiting).toBe('interrupted');
  }
  calls.beginRun();
  const results = Promise.all([make('a', '3/0'), make('a', '3/1')]);
  expect(sent.map(({ request, isAwaited }) => [request, isAwaited()])).toEqual([
    ['1/0', true],
    ['3/1', false],
  ]);
  for (const { request, respond } of sent) respond(request);
  expect(await results).toEqual(['1/0', '3/1']);
  calls.end();
  expect(sent[0].isAwaited()).toBe(false);
});

test('a cycle fails only the calls that are part of it', async () => {
  const { calls, sent, make } = hookCalls();
  const results = Promise.all([make('a', '0'), make('b', '1')]);
  calls.fail(['a'], 5, (target) => new Error(`cycle with ${target}`));
  expect([calls.awaits('a'), calls.awaits('b')]).toEqual([false, true]);
  for (const { respond } of sent) respond('done');
  expect(await results).toEqual(['cycle with a', 'done']);
});
