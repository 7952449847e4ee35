import { expect, test } from 'vitest';
import { type MessageHandler, type NodeId, neverBuggify, type Platform, type ProgramEvent } from '../../core/ports.js';
import { randomOf } from '../../sim/random.js';
import { Deadlines } from '../primitives/deadlines.js';
import { Emitter } from '../emitter.js';
import { Rpc } from './rpc.js';

/** Nodes on a network that delivers every message `copies` times, in order. */
function wire(copies: number, late: (() => void)[] = []) {
  const handlers = new Map<NodeId, MessageHandler>();
  const events: ProgramEvent[] = [];
  const join = (node: NodeId, life = 1): Rpc => {
    const platform = {
      node,
      random: randomOf(life).fork(node),
      clock: { monotonicMicros: () => 0, after: () => ({ cancel: () => {} }) },
      tracer: { emit: (event: ProgramEvent) => void events.push(event), count: () => {} },
      transport: {
        self: node,
        send: (to: NodeId, bytes: Uint8Array) => {
          const again = bytes.slice();
          for (let i = 0; i < copies; i++) queueMicrotask(() => handlers.get(to)?.(node, again.slice()));
          late.push(() => handlers.get(to)?.(node, again));
        },
        listen: (handler: MessageHandler) => void handlers.set(node, handler),
        close: () => Promise.resolve(),
      },
      buggify: neverBuggify,
    } as unknown as Platform;
    return new Rpc(platform, new Deadlines(platform.clock), new Emitter(platform.tracer));
  };
  const deliver = (from: NodeId, to: NodeId, bytes: Uint8Array): void => handlers.get(to)?.(from, bytes);
  return { join, events, deliver };
}

test('a request that arrives twice is handled and answered once', async () => {
  const { join, events } = wire(3);
  const [asking, serving] = [join('a'), join('b')];
  let handled = 0;
  serving.handle('ask', () => ++handled);
  asking.listen();
  serving.listen();
  expect(await asking.request('b', 'ask', null, 1_000)).toEqual({ kind: 'reply', body: 1 });
  expect(await asking.request('b', 'ask', null, 1_000)).toEqual({ kind: 'reply', body: 2 });
  expect(events.filter((event) => event.type === 'rpc.drop' && (event as { why?: string }).why === 'repeated')).not.toHaveLength(0);
});

test('a request for an earlier incarnation of its receiver is not handled', async () => {
  const late: (() => void)[] = [];
  const { join } = wire(1, late);
  const asking = join('a');
  const serving = join('b');
  let handled = 0;
  serving.handle('ask', () => ++handled);
  asking.listen();
  serving.listen();
  expect(await asking.request('b', 'ask', null, 1_000)).toEqual({ kind: 'reply', body: 1 });
  const reborn = join('b', 2);
  let again = 0;
  reborn.handle('ask', () => ++again);
  reborn.listen();
  for (const deliver of late.splice(0)) deliver();
  expect([handled, again]).toEqual([1, 0]);
  // A request for the earlier incarnation fails at once. Later ones are served.
  expect(await asking.request('b', 'ask', null, 1_000)).toEqual({ kind: 'timeout' });
  expect(await asking.request('b', 'ask', null, 1_000)).toEqual({ kind: 'reply', body: 1 });
});

test('messages that are misdelivered, malformed or unexpected are dropped with an event', async () => {
  const { join, events, deliver } = wire(1);
  const serving = join('b');
  serving.handle('ask', () => null);
  serving.listen();
  const message = (change: object): Uint8Array =>
    new TextEncoder().encode(JSON.stringify({ v: 1, to: 'b', k: 'ask', i: 1, t: 0, n: 1, b: null, ...change }));
  for (const bytes of [
    message({ to: 'c' }),
    message({ v: 2 }),
    message({ n: 'one' }),
    new Uint8Array([0xff, 0x00]),
    message({ k: 'reply' }),
    message({ k: 'nobody handles this', n: 0 }),
  ]) {
    deliver('a', 'b', bytes);
  }
  expect(events.map((event) => (event as { why?: string }).why)).toEqual([
    'misdelivered',
    'malformed',
    'malformed',
    'malformed',
    'unexpected',
    'unexpected',
  ]);
});

test.each([
  ['restarts of its sender', 10, () => 'a', [false, true, true]],
  ['other senders', 11_000, (i) => `c${i}`, [false, true, true]],
  ['more senders in an hour than are remembered at all', 101_000, () => 'a', [false, false, false]],
])('a late copy of a request is not fresh after many %s', (_, count, senderOf, expected) => {
  const { join, deliver } = wire(0);
  const serving = join('b');
  const seen: boolean[] = [];
  serving.handle('ask', (__, { fresh }) => void seen.push(fresh));
  serving.listen();
  const t =
    1 +
    randomOf(1)
      .fork('b')
      .fork('rpc')
      .int(2 ** 52);
  const send = (from: NodeId, i: number, n: number) =>
    deliver(from, 'b', Buffer.from(JSON.stringify({ v: 1, to: 'b', k: 'ask', i, t, n })));
  send('a', 1, 1);
  for (let i = 2; i < count; i++) send(senderOf(i), i, 1);
  // The copy, a new request of the same process, and one of a new process.
  send('a', 1, 1);
  send('a', 1, 2);
  send('a', count, 1);
  expect(seen.slice(-3)).toEqual(expected);
});
