/** What a simulation puts around the actors and the client of a user. */
import { expect, test, vi } from 'vitest';
import { defineActor } from '../../src/kelpie/actor/define-actor.js';
import { actorRef } from '../../src/kelpie/values/ids.js';
import { recordedClient } from './recorded-client.js';
import { watchedActors } from './watched-actors.js';

const cart = actorRef('cart', 'a');

test('onEnd is called without a context', () => {
  const onEnd = vi.fn();
  const Cart = defineActor({ name: 'cart', state: () => ({}), operations: { look: () => null }, onEnd });
  const [watched] = watchedActors([Cart], { emit() {} } as never, () => undefined);
  expect(watched?.create(cart).onEnd?.()).toBeUndefined();
  expect(onEnd.mock.calls).toEqual([[]]);
});

test('a request is recorded again after it has failed, and not after it has succeeded', async () => {
  const types: string[] = [];
  const ok = { kind: 'ok', result: 1 };
  const results = [{ kind: 'error', error: { code: 'actor-error' } }, ok, ok];
  const client = recordedClient(
    { node: 'client', tracer: { emit: ({ type }: { type: string }) => void types.push(type) } } as never,
    { invoke: async () => results.shift() } as never,
    { names: () => 'op', requests: new Map(), deadlineMicros: 1 },
  );
  while (results.length > 0) await client.invoke(cart, 'add', null, { requestId: 'r1' });
  expect(types).toEqual(['op.invoke', 'op.fail', 'op.invoke', 'op.ok']);
});

test('a failed call may have taken effect while another one with its id is open', async () => {
  const types: string[] = [];
  const results = [
    { kind: 'error', error: { code: 'node-unavailable' } },
    { kind: 'ok', result: 1 },
    { kind: 'ok', result: 1 },
  ];
  const client = recordedClient(
    { node: 'client', tracer: { emit: ({ type }: { type: string }) => void types.push(type) } } as never,
    { invoke: async () => results.shift() } as never,
    { names: () => 'op', requests: new Map(), deadlineMicros: 1 },
  );
  const add = (): Promise<unknown> => client.invoke(cart, 'add', null, { requestId: 'r1' });
  await Promise.all([add(), add()]);
  await add();
  expect(types).toEqual(['op.invoke', 'op.info']);
});
