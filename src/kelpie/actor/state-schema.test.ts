import { expect, test } from 'vitest';
import { z } from 'zod';
import { SECOND } from '../../core/time.js';
import { KelpieClient } from '../calls/client.js';
import { simulateCluster } from '../fixtures/simulated-cluster.js';
import { KelpieNode } from '../node.js';
import { actorRef } from '../values/ids.js';
import { defineActor } from './define-actor.js';

/** Runs each step as an operation. `{ schema }` ends the activation instead, and gives the next one that schema. */
async function outcomesOf(state, steps) {
  let stateSchema;
  let code;
  const create = (actor) =>
    defineActor({ name: 'one', state: () => state, stateSchema, operations: { run: (ctx) => code(ctx) } }).create(actor);
  const { result } = await simulateCluster({
    nodes: 1,
    serve: (platform) => new KelpieNode(platform, { actors: [{ namespace: 'one', idleMicros: SECOND, create }] }).run(),
    async script({ platform }) {
      const client = new KelpieClient(platform, { nodes: ['n1'] });
      const outcomes = [];
      for (const step of steps) {
        if (typeof step !== 'function') {
          await platform.clock.sleep(3 * SECOND);
          stateSchema = step.schema;
          continue;
        }
        code = step;
        const called = await client.invoke(actorRef('one', 'a'), 'run', null);
        outcomes.push(called.kind === 'ok' ? called.result : `${called.error.code}: ${called.error.message}`);
      }
      return outcomes;
    },
  });
  return result;
}

const write = (fields) => (ctx) => void Object.assign(ctx.state, fields);
const read = (ctx) => ctx.state;
function fail(ctx) {
  ctx.state = null;
  throw new Error('undone');
}

test.each([
  ['no schema', undefined],
  ['z.date()', z.object({ at: z.date().nullable() })],
  ['z.coerce.date()', z.object({ at: z.coerce.date().nullable() })],
  ['z.string()', z.object({ at: z.string().nullable() })],
  ['a string with a fallback', z.object({ at: z.string().nullable().catch('') })],
])('a date stays one after a rollback and a reload, with %s', async (_, schema) => {
  const time = (ctx) => ctx.state.at.getTime();
  const outcomes = await outcomesOf({ at: null }, [{ schema }, write({ at: new Date(7) }), time, fail, time, { schema }, time]);
  expect(outcomes).toEqual([null, 7, 'actor-error: undone', 7, 7]);
});

test('a date stays one in a key', async () => {
  const time = async (ctx) => (await ctx.kv.get('k')).at.getTime();
  const set = (ctx) => ctx.kv.set('k', { at: new Date(7) }).then(() => time(ctx));
  const inRange = async (ctx) => (await ctx.kv.range('a', 'z'))[0].value.at.getTime();
  expect(await outcomesOf(null, [set, time, inRange])).toEqual([7, 7, 7]);
});

test('the defaults and conversions of a schema apply at once, as they do after a reload', async () => {
  const schema = z.object({ rows: z.array(z.object({ count: z.coerce.number(), unit: z.string().default('kg') })) });
  const [, before, after] = await outcomesOf({ rows: [] }, [{ schema }, write({ rows: [{ count: '5' }] }), read, { schema }, read]);
  expect(before).toEqual({ rows: [{ count: 5, unit: 'kg' }] });
  expect(after).toEqual(before);
});

test('a write of a field that the schema lacks is rejected with its path', async () => {
  const schema = z.object({ rows: z.array(z.object({ text: z.string() })) });
  expect(await outcomesOf({ rows: [] }, [{ schema }, write({ rows: [{ text: 'a', by: 'ann' }] }), read])).toEqual([
    'actor-error: the state of one:a has the field rows[0].by, which stateSchema lacks; add it to the schema',
    { rows: [] },
  ]);
});

test('older code keeps the fields that newer code has stored, even in rows that it moves', async () => {
  const older = z.object({ rows: z.array(z.object({ text: z.string() })) });
  const newer = z.object({ rows: z.array(z.object({ text: z.string(), by: z.string().optional() })), credit: z.number().optional() });
  const add = (ctx) => ctx.state.rows.unshift({ text: 'b' });
  const steps = [
    { schema: newer },
    write({ rows: [{ text: 'a', by: 'ann' }], credit: 5 }),
    { schema: older },
    add,
    { schema: newer },
    read,
  ];
  expect(await outcomesOf({ rows: [] }, steps)).toEqual([null, 2, { rows: [{ text: 'b' }, { text: 'a', by: 'ann' }], credit: 5 }]);
});

test('a schema that renames a stored field does not undo a write', async () => {
  const schema = z.preprocess(({ name, title }) => ({ title: name ?? title }), z.object({ title: z.string() }));
  const [, rejected] = await outcomesOf({}, [write({ name: 'old' }), { schema }, write({ title: 'new' })]);
  expect(rejected).toMatch(/^actor-error: stateSchema changes title .* stored field name .* in migrate$/);
});

test('an instance of a class is kept only if the schema creates it again', async () => {
  const schema = z.object({
    link: z
      .string()
      .transform((text) => new URL(text))
      .optional(),
    other: z.any().optional(),
  });
  const link = new URL('https://example.org/a');
  const host = (ctx) => ctx.state.link.host;
  const outcomes = await outcomesOf({}, [{ schema }, write({ link }), fail, host, { schema }, host, write({ other: link })]);
  const lost = expect.stringMatching(/^invalid-argument: .* the URL in other would be lost/);
  expect(outcomes).toEqual([null, 'actor-error: undone', 'example.org', 'example.org', lost]);
});

test.each([
  ['not awaited', (ctx) => void ctx.kv.set('k', Number.NaN)],
  ['caught', (ctx) => ctx.kv.delete('').catch(() => null)],
  ['of a reminder, and long over', (ctx) => ctx.reminders.cancel('no name').catch(() => ctx.kv.get('k'))],
])('an operation commits nothing after a rejected write that is %s', async (_, wrong) => {
  const both = (ctx) => (ctx.state.count++, wrong(ctx));
  expect(await outcomesOf({ count: 0 }, [both, read])).toEqual([expect.stringMatching(/^invalid-argument/), { count: 0 }]);
});

test('onActivate does not change the default of a schema', async () => {
  const shared = { tags: [] };
  const stateSchema = { '~standard': { version: 1, vendor: 'own', validate: (state) => ({ value: { ...shared, ...state } }) } };
  const onActivate = (ctx) => void ctx.state.tags.push('own');
  const actor = defineActor({ name: 'one', state: () => ({}), stateSchema, onActivate, operations: {} }).create();
  const ctx = { actor: actorRef('one', 'a'), state: {} };
  await actor.onActivate(ctx);
  expect([ctx.state, shared]).toEqual([{ tags: ['own'] }, { tags: [] }]);
});
