import { expect, test } from 'vitest';
import { SECOND } from '../core/time.js';
import { eventsOf, lab, labActor } from './fixtures/lab.js';
import { KelpieError } from './values/errors.js';
import * as store from './storage/store.js';
import { replace } from './fixtures/replace.js';

const leaves = (eventLog) => eventsOf(eventLog, 'node.leave').map(({ body: { abandoned, unreleased } }) => ({ abandoned, unreleased }));
const CLEAN = { abandoned: 0, unreleased: 0 };

async function timeOfStop({ nodes, platform: { clock }, until }, ...names) {
  const begun = clock.monotonicMicros();
  for (const name of names) nodes.get(name).requestStop();
  await until(() => names.every((name) => nodes.get(name).phase === 'stopped'));
  return clock.monotonicMicros() - begun;
}

test.each([[['n1']], [['n1', 'n2']]])('accepted operations make their further calls while %j stop', async (stopping) => {
  let sleep;
  const { result, eventLog } = await lab({
    nodes: 2,
    operations: {
      async work(ctx, targets) {
        await sleep(SECOND);
        for (const id of targets) await ctx.call(labActor(id), 'add', null);
        return 'done';
      },
    },
    async script(stage) {
      ({ sleep } = stage);
      const at = (node, id, ...call) => stage.nodes.get(node).invoke(labActor(id), ...call);
      for (const node of ['n1', 'n2']) await at(node, `on-${node}`, 'add', null);
      const work = Promise.all(['n1', 'n2'].map((node) => at(node, node, 'work', ['on-n1', 'on-n2', `new-${node}`])));
      await sleep(SECOND / 2);
      expect(await timeOfStop(stage, ...stopping)).toBeLessThan(3 * SECOND);
      return work;
    },
  });
  expect(result).toEqual(['done', 'done']);
  expect(leaves(eventLog)).toEqual(stopping.map(() => CLEAN));
});

test('a stopping node activates the actors that it needs itself', async () => {
  const { eventLog } = await lab({
    config: { placement: 'round-robin' },
    hooks: {
      onDeactivate: async (ctx) => ctx.actor.id === 'a' && (await Promise.all(['b', 'c'].map((id) => ctx.call(labActor(id), 'add', null)))),
    },
    async script(stage) {
      await stage.sleep(SECOND);
      await stage.call('a', 'add');
      await timeOfStop(stage, stage.owner('a'));
    },
  });
  const owners = eventsOf(eventLog, 'claim.commit').map(({ node }) => node);
  expect(owners).toEqual([owners[0], owners[0], owners[0]]);
});

test("a hook's call does not enter the mailbox of an actor that the stop has given up, and its next activation serves it", async () => {
  let sleep;
  const { eventLog } = await lab({
    nodes: 1,
    config: { drainMicros: SECOND },
    operations: { work: () => sleep(2 * SECOND) },
    hooks: { onDeactivate: async (ctx) => ctx.actor.id === 'a' && (await ctx.call(labActor('b'), 'add', null)) },
    async script(stage) {
      ({ sleep } = stage);
      for (const id of ['a', 'b', 'c']) await stage.call(id, 'add');
      const working = stage.nodes
        .get('n1')
        .invoke(labActor('c'), 'work', null)
        .catch(() => {});
      await sleep(SECOND / 10);
      await timeOfStop(stage, 'n1');
      await working;
    },
  });
  const ofB = (type) => eventsOf(eventLog, type).flatMap(({ body }) => (body.actor === 'lab:b' ? [body] : []));
  expect(ofB('deactivate.start')[0]).toMatchObject({ token: 1, pending: 0 });
  expect(ofB('commit.done').map(({ token }) => token)).toEqual([1, 2]);
});

const stopWithHooks = (reportsTo, active) =>
  lab({
    nodes: 1,
    hooks: { onDeactivate: (ctx) => reportsTo[ctx.actor.id] && ctx.call(labActor(reportsTo[ctx.actor.id]), 'add', null) },
    async script(stage) {
      for (const id of active) await stage.call(id, 'add');
      return timeOfStop(stage, 'n1');
    },
  });

test('onDeactivate reaches actors that are inactive, or are being deactivated', async () => {
  const { eventLog } = await stopWithHooks({ a: 'b', c: 'd' }, ['a', 'b', 'c']);
  expect(eventsOf(eventLog, 'call.end').map(({ body }) => body.outcome)).toEqual(['ok', 'ok']);
  expect(leaves(eventLog)).toEqual([CLEAN]);
});

test.each([[['a']], [['a', 'b']]])('hooks that call each other leave no actor behind, with %j active', async (active) => {
  const { result, eventLog } = await stopWithHooks({ a: 'b', b: 'a' }, active);
  expect(result).toBeLessThan(11 * SECOND);
  expect(leaves(eventLog)).toMatchObject([{ unreleased: 0 }]);
});

test('hooks that queue at one slow actor get the time of the stop, beyond drainMicros', async () => {
  let sleep;
  const { eventLog } = await lab({
    nodes: 1,
    stopMicrosMax: 60 * SECOND,
    operations: { report: () => sleep(SECOND) },
    hooks: { onDeactivate: (ctx) => ctx.actor.id !== 'sum' && ctx.call(labActor('sum'), 'report', null) },
    async script(stage) {
      ({ sleep } = stage);
      for (let id = 0; id < 25; id++) await stage.call(`a${id}`, 'add');
      await timeOfStop(stage, 'n1');
    },
  });
  expect(eventsOf(eventLog, 'call.end').filter(({ body }) => body.outcome === 'ok')).toHaveLength(25);
  expect(leaves(eventLog)).toEqual([CLEAN]);
});

test('a node releases its actors within a limit below drainMicros, although a call and a service hang', async () => {
  const { result, eventLog } = await lab({
    nodes: 1,
    stopMicrosMax: 3 * SECOND,
    services: () => [{ name: 'stuck', drain: () => new Promise(() => {}) }],
    operations: { wait: ({ signal }) => new Promise((resolve) => signal.addEventListener('abort', () => resolve(null))) },
    async script(stage) {
      void stage.call('a', 'wait', null, { deadlineMicros: 20 * SECOND });
      await stage.sleep(SECOND);
      return timeOfStop(stage, 'n1');
    },
  });
  expect(result).toBeLessThan(3 * SECOND);
  expect(leaves(eventLog)).toEqual([{ abandoned: 1, unreleased: 0 }]);
});

test('a stop does not wait for the pause before a release is tried again', async () => {
  let tries = 0;
  replace(
    store,
    'inTransaction',
    (inTransaction) => (runtime, what, body) =>
      what.startsWith('release of') && ++tries === 1
        ? Promise.reject(new KelpieError('store-unavailable', 'down'))
        : inTransaction(runtime, what, body),
  );
  const { eventLog } = await lab({
    nodes: 1,
    idleMicros: 50_000,
    config: { storeMicros: SECOND / 2 },
    async script(stage) {
      await stage.call('a', 'add');
      await stage.until(() => tries === 1);
      await timeOfStop(stage, 'n1');
    },
  });
  expect(leaves(eventLog)).toEqual([CLEAN]);
  expect(eventsOf(eventLog, 'claim.release')).toHaveLength(1);
});
