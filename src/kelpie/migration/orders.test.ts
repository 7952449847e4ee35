/** The messages of migrations, one at a time. */
import { expect, test } from 'vitest';
import { KelpieError } from '../values/errors.js';
import { inside } from '../fixtures/inside.js';
import { eventsOf, labActor } from '../fixtures/lab.js';
import { findPlacement } from '../ownership/registry-reads.js';
import { ADMIN, encodeOrder, MIGRATE_ABORT, MIGRATE_COMPLETE, MIGRATE_PREPARE, MIGRATE_TRANSFER } from './messages.js';
import { Migrations } from './migrations.js';
import { SECOND } from '../../core/time.js';
import * as moves from './move.js';
import { claimActors } from '../ownership/claims.js';
import { replace } from '../fixtures/replace.js';

const actor = labActor('a');

/** The actor is on `n1`. Answers are `ok` or a code, with a question mark if it is unsure. */
const cluster = (script, nodeHooks = {}) =>
  inside(
    async (stage) => {
      await stage.nodes.get('n1').invoke(actor, 'add', null);
      const send = async (from, to, kind, fields) => {
        const { body } = await stage.access(from).rpc.request(to, kind, fields, 100 * SECOND);
        return body.ok ? 'ok' : `${body.code}${body.unsure ? '?' : ''}`;
      };
      await script({
        ...stage,
        order: (asked, more) => send('n3', asked, ADMIN, encodeOrder({ actor, to: 'n2', passedOn: false, again: false, ...more })),
        step: (kind, more, from = 'n1') => send(from, 'n2', kind, { actor: actor.key, migration: 'm', stateVersion: 1, ...more }),
        placed: async () => (await findPlacement(stage.access('n3').runtime, actor))?.node,
      });
    },
    {
      nodeHooks,
      services: () => [new Migrations()],
      config: {
        invocationMicros: 10 * SECOND,
        storeMicros: 5 * SECOND,
        migrationStepMicros: 2 * SECOND,
        migrationCooldownMicros: 5 * SECOND,
      },
    },
  );

test.each([
  ['n2', {}, 'ok', 'n2'],
  ['n2', { again: true }, 'ok', 'n2'],
  ['n1', { again: true }, 'ok', 'n2'],
  ['n2', { passedOn: true, to: 'n3' }, 'not-owner', 'n1'],
  ['n2', { to: 'n1' }, 'invalid-argument', 'n1'],
  ['n2', { to: 'n1', again: true }, 'ok', 'n1'],
  ['n1', { to: 'n1', again: true }, 'ok', 'n1'],
  ['n1', { to: 'nowhere' }, 'node-unavailable', 'n1'],
  ['n2', { to: 'nowhere' }, 'node-unavailable', 'n1'],
  ['n2', { actor: labActor('b') }, 'not-found', 'n1'],
])('%s answers the order %j with %s', (asked, more, answer, holder) =>
  cluster(async ({ order, placed }) => expect([await order(asked, more), await placed()]).toEqual([answer, holder])),
);

test.each([true, false])('a target that is only trying to claim the actor passes the order on; repeated: %s', (again) =>
  cluster(
    async ({ access, order, placed }) => {
      access('n2').dispatcher.activate(actor);
      expect([await order('n2', { again }), await placed()]).toEqual(['ok', 'n2']);
    },
    { claim: (runtime, requests) => runtime.platform.clock.sleep(SECOND / 10).then(() => claimActors(runtime, requests)) },
  ),
);

test('a target that cannot start the actor any more releases it', () =>
  cluster(async ({ access, order, placed, sleep }) => {
    access('n2').dispatcher.activate = () => undefined;
    await order('n1');
    await sleep(SECOND);
    expect(await placed()).toBeUndefined();
  }));

test('an order that the owner does not answer may have been carried out', () =>
  cluster(async ({ order, world }) => {
    world.kill('n1', 'a test');
    expect(await order('n2')).toBe('timeout?');
  }));

test('an actor is moved once at a time, and again after its cool-down', () =>
  cluster(async ({ order, sleep }) => {
    expect(await Promise.all([order('n1'), order('n1', { to: 'n3' })])).toEqual(['ok', 'overloaded']);
    await sleep(4 * SECOND);
    expect(await order('n2', { to: 'n1' })).toBe('overloaded');
    await sleep(SECOND);
    expect(await order('n2', { to: 'n1' })).toBe('ok');
  }));

test('a target takes the steps only in their order, from their source, and for types that it has', () =>
  cluster(async ({ step }) => {
    expect(await step(MIGRATE_PREPARE, { actor: 'other:a' })).toBe('not-found');
    expect(await step(MIGRATE_TRANSFER)).toBe('not-found');
    expect(await step(MIGRATE_PREPARE)).toBe('ok');
    expect(await step(MIGRATE_PREPARE)).toBe('invalid-argument');
    expect(await step(MIGRATE_COMPLETE)).toBe('invalid-argument');
    expect(await step(MIGRATE_TRANSFER, {}, 'n3')).toBe('not-found');
    expect(await step(MIGRATE_ABORT)).toBe('ok');
    expect(await step(MIGRATE_TRANSFER)).toBe('not-found');
  }));

test('a target agrees to a thousand migrations, and keeps each for two invocations, stopped code, a transaction and three steps', () =>
  cluster(async ({ step, access, sleep, eventLog }) => {
    const answers = await Promise.all(Array.from({ length: 1_001 }, (_, nth) => step(MIGRATE_PREPARE, { migration: `m${nth}` })));
    expect(answers.filter((answer) => answer !== 'ok')).toEqual(['overloaded']);
    const { invocationMicros, drainMicros } = access('n2').runtime.config;
    await sleep(20 * SECOND + invocationMicros + drainMicros);
    expect(await step(MIGRATE_TRANSFER, { migration: 'm0' })).toBe('ok');
    await sleep(2 * SECOND);
    expect(await step(MIGRATE_TRANSFER, { migration: 'm1' })).toBe('not-found');
    expect(eventsOf(eventLog, 'claim.release-void')).toHaveLength(1);
  }));

test('a source moves a thousand actors at once, and no more', { tags: 'full' }, () => {
  const ends = [];
  return cluster(
    async ({ nodes, order, sleep }) => {
      const actors = Array.from({ length: 1_001 }, (_, nth) => labActor(`m${nth}`));
      await Promise.all(actors.map((one) => nodes.get('n1').invoke(one, 'get', null)));
      const answers = Promise.all(actors.map((one) => order('n1', { actor: one })));
      await sleep(SECOND);
      for (const end of ends) end();
      expect((await answers).filter((answer) => answer !== 'ok')).toEqual(['overloaded']);
    },
    { migrate: () => new Promise((end) => ends.push(end)) },
  );
});

test('a target that stops releases what may have been moved to it, before and after it leaves the registry', () =>
  cluster(async ({ step, access, sleep, eventLog }) => {
    await step(MIGRATE_PREPARE);
    await step(MIGRATE_TRANSFER);
    access('n2').requestStop();
    await sleep(SECOND);
    expect(eventsOf(eventLog, 'claim.release-void')).toMatchObject([{ node: 'n2' }, { node: 'n2' }]);
  }));

test.each([
  ['overloaded', true, 'overloaded', 'n1'],
  ['store-unavailable', false, 'store-unavailable?', undefined],
])('a source whose move fails with %s releases the actor unless it can claim it again: %s', (code, canClaim, answer, holder) => {
  let claims = 0;
  const fail = () => Promise.reject(new KelpieError(code, 'a test'));
  replace(moves, 'movePlacement', () => fail);
  return cluster(
    async ({ order, sleep, placed }) => {
      expect(await order('n1')).toBe(answer);
      await sleep(SECOND);
      expect(await placed()).toBe(holder);
    },
    { claim: (...args) => (claims++ === 0 || canClaim ? claimActors(...args) : fail()) },
  );
});
