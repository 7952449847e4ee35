import { expect, test } from 'vitest';
import type { CallResult } from './client.js';
import { lab, labActor, type LabOperation, type LabStage } from '../fixtures/lab.js';
import { KelpieError } from '../values/errors.js';
import type { Json } from '../values/json.js';
import { LocalCaller } from './local-caller.js';
import type { NodeService } from '../node-service.js';

type Add = (node: string, payload: Json, key?: string, operation?: string) => Promise<Json>;

const codeOf = (result: CallResult): Json => (result.kind === 'ok' ? result.result : `${result.kind} ${result.error.code}`);

/** Calls the actor `lab:a` from the program of a node. */
function fromNodes<T>(operations: Readonly<Record<string, LabOperation>>, script: (add: Add, stage: LabStage) => Promise<T>): Promise<T> {
  const callers = new Map<string, LocalCaller>();
  const caller = {
    name: 'caller',
    start: (access: ConstructorParameters<typeof LocalCaller>[0]) => void callers.set(access.runtime.node, new LocalCaller(access)),
  };
  const add: Add = async (node, payload, key, operation = 'add') => {
    const found = callers.get(node);
    if (found === undefined) throw new Error(`node ${node} has not started`);
    return codeOf(await found.invoke(labActor('a'), operation, payload, key === undefined ? {} : { key }));
  };
  return lab({ operations, services: () => [caller], script: (stage) => script(add, stage) }).then(({ result }) => result);
}

test('a request with an idempotency key takes effect once, on whichever node it comes again', async () => {
  const answers = await fromNodes({}, async (add, { world, owner, sleep }) => {
    const first = [await add('n1', 1, 'pay-1'), await add('n2', 1, 'pay-1'), await add('n3', 2, 'pay-1')];
    const dead = owner('a');
    world.kill(dead, 'test');
    await sleep(10_000_000);
    const alive = dead === 'n3' ? 'n2' : 'n3';
    return [...first, await add(alive, 1, 'pay-1'), await add(alive, 2, 'pay-1'), await add(alive, 2, 'pay-2'), await add(alive, 2)];
  });
  expect(answers).toEqual([1, 1, 'error idempotency-mismatch', 1, 'error idempotency-mismatch', 2, 3]);
});

test('a key whose request has not ended is refused to others, also on another node', async () => {
  let end: (() => void) | undefined;
  const slow: LabOperation = async (ctx) => {
    await new Promise<void>((resolve) => {
      end = resolve;
    });
    ctx.state.n += 10;
    return ctx.state.n;
  };
  const answers = await fromNodes({ slow }, async (add, { until }) => {
    const first = add('n1', 1, 'pay-1', 'slow');
    await until(() => end !== undefined);
    const early = [await add('n1', 1, 'pay-1', 'slow'), await add('n2', 1, 'pay-1', 'slow'), await add('n2', 2, 'pay-1', 'slow')];
    end?.();
    return [...early, await first, await add('n2', 1, 'pay-1', 'slow')];
  });
  expect(answers).toEqual(['error in-progress', 'error in-progress', 'error idempotency-mismatch', 10, 10]);
});

test('calls that different parts of a node make are different requests', async () => {
  const callers: LocalCaller[] = [];
  const part = (name: string): NodeService => ({
    name,
    start(access) {
      if (access.runtime.node === 'n1') callers.push(new LocalCaller(access));
    },
  });
  const { result } = await lab({
    services: () => [part('program'), part('front')],
    async script() {
      const answers: Json[] = [];
      for (const caller of [...callers, ...callers]) answers.push(codeOf(await caller.invoke(labActor('a'), 'add', 1)));
      return answers;
    },
  });
  expect(result).toEqual([1, 2, 3, 4]);
});

test('a call without a key is repeated until its actor has an owner again', async () => {
  const answers = await fromNodes({}, async (add, { world, owner }) => {
    const first = await add('n1', null);
    const dead = owner('a');
    world.kill(dead, 'test');
    return [first, await add(dead === 'n1' ? 'n2' : 'n1', null)];
  });
  expect(answers).toEqual([1, 2]);
});

test('a call that repeats the id of a running one keeps its own deadline', async () => {
  const callers = new Map<string, LocalCaller>();
  let end: (() => void) | undefined;
  const { result } = await lab({
    operations: { slow: () => new Promise((resolve) => void (end = () => resolve('done'))) },
    services: () => [{ name: 'caller', start: (access) => void callers.set(access.runtime.node, new LocalCaller(access)) }],
    async script({ owner, until }) {
      const call = (node: string, deadlineMicros: number) =>
        callers.get(node)?.invoke(labActor('a'), 'slow', null, { requestId: 'r', deadlineMicros }).then(codeOf);
      const first = call('n1', 20_000_000);
      await until(() => end !== undefined);
      const second = await call(owner('a'), 100_000);
      end?.();
      return [second, await first];
    },
  });
  expect(result).toEqual(['unknown timeout', 'done']);
});

test.each(['a node', 'a client'])('a timeout of the last attempt of %s gives the error of the one before', async (from) => {
  let caller: LocalCaller | undefined;
  let runs = 0;
  const save: LabOperation = () => {
    if (++runs === 1) throw new KelpieError('store-unavailable', 'the disk is full');
    return new Promise(() => undefined);
  };
  const { result } = await lab({
    nodes: 1,
    operations: { save },
    services: () => [{ name: 'caller', start: (access) => void (caller = new LocalCaller(access)) }],
    async script({ call }) {
      const options = { deadlineMicros: 2_000_000 };
      return from === 'a client' ? call('a', 'save', null, options) : caller?.invoke(labActor('a'), 'save', null, options);
    },
  });
  expect(runs).toBe(2);
  expect(result).toMatchObject({
    error: { code: 'timeout', message: expect.stringMatching(/ in time.*; an earlier attempt failed: the disk is full$/) },
  });
});
