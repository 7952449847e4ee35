/** Single transactions of the registry, each from records that the test has written. */
import { describe, expect, test } from 'vitest';
import { claimActors } from './claims.js';
import { sweepEarlierIncarnations } from './earlier-incarnations.js';
import { KelpieError } from '../values/errors.js';
import { inside } from '../fixtures/inside.js';
import { eventsOf, labActor } from '../fixtures/lab.js';
import { ActorKeys, registryKeys } from '../storage/keys.js';
import { renewLeases } from './lease-renewal.js';
import { ACTORS_PER_TRANSACTION_MAX } from '../settings/limits.js';
import { movePlacement } from '../migration/move.js';
import { leaveRegistry } from './node-registration.js';
import { HELD_RECORD, leaseRecord, nodeRecord, placementRecord } from '../storage/records.js';
import { actorsPlacedOn, hasEnded, listNodes } from './registry-reads.js';
import { releaseActors, Releases } from './releases.js';
import { SECOND } from '../../core/time.js';
import * as store from '../storage/store.js';
import { termEnd } from './lease-judge.js';
import { replace } from '../fixtures/replace.js';

const DAMAGE = Uint8Array.of(9);
const requestOf = (id, more = {}) => ({
  actor: labActor(id),
  keys: new ActorKeys(labActor(id).key),
  claim: 'c',
  choose: () => 'n1',
  ...more,
});
const { actor, keys } = requestOf('a');

/** Acts as `n1`. */
const registry = (script) =>
  inside(
    (stage) => {
      const { read, write } = stage;
      const { runtime } = stage.access('n1');
      const node = async (name) => nodeRecord.decode(await read(registryKeys.node(name)), name);
      const setLease = (changes) =>
        write(
          keys.lease,
          leaseRecord.encode({ holder: '', life: 1, token: 4, version: 7, micros: SECOND, acquired: 0, expires: 0, ...changes }),
        );
      return script({
        ...stage,
        runtime,
        node,
        setLease,
        claim: async (more) => (await claimActors(runtime, [requestOf('a', more)]))[0],
        lease: async () => leaseRecord.decode(await read(keys.lease), actor.key),
        setNode: async (name, changes) => write(registryKeys.node(name), nodeRecord.encode({ ...(await node(name)), ...changes })),
        async place(holder, life, claim = 'earlier') {
          await setLease({ holder, life });
          await write(keys.placement, placementRecord.encode({ node: holder, life, claim, generation: 4 }));
          await write(registryKeys.held(holder, actor.key), HELD_RECORD);
        },
      });
    },
    { nodes: 2, micros: 20 * SECOND },
  );

describe('a claim', () => {
  test.each([
    [undefined, undefined, 'none'],
    [{}, undefined, 'none'],
    [{ lost: true }, false, 'early'],
    [{ holder: 'n2' }, false, 'early'],
    [{ holder: 'n1', life: 0 }, false, 'early'],
    [{ holder: 'n1' }, false, 'none'],
    [{ holder: 'n1' }, true, 'early'],
    [{ holder: 'n1' }, undefined, 'early'],
    [{ trials: [['r', 3]] }, false, 'all'],
  ])('after the lease %j, by a node with unrecorded losses: %s, has trials: %s', (before, hasLost, trials) =>
    registry(async ({ setLease, claim, lease }) => {
      if (before) await setLease(before);
      expect((await claim(hasLost === undefined ? {} : { mayHaveLost: () => hasLost })).held.trials).toBe(trials);
      const after = await lease();
      expect([after.trials, after.expires - after.acquired]).toEqual([before?.trials, 6 * SECOND]);
    }),
  );

  test.each([
    ['its own earlier attempt', ['n1', 1, 'c'], { token: 4, previous: null, count: 0, version: -1 }, 1],
    ['another claim of its incarnation', ['n1', 1], { token: 5, previous: 'n1', count: 0 }, 1],
    ['an earlier incarnation', ['n1', 0, 'c'], { token: 5, previous: 'n1', count: 1 }, 1],
    ['an expired owner', ['n2', 1], { token: 5, previous: 'n2', count: 1 }, 0],
    ['an expired owner that has started again', ['n2', 0], { token: 5, previous: 'n2', count: 1 }, 1],
  ])('takes the actor from %s', (_, placed, event, countOfOther) =>
    registry(async ({ place, claim, setNode, node, sleep, eventLog, runtime }) => {
      await place(...placed);
      await setNode('n2', { count: 1 });
      if (placed[0] === 'n2') expect(await claim()).toEqual({ kind: 'existing', owner: 'n2' });
      await sleep(3 * SECOND);
      expect((await claim()).held.trials).toBe('early');
      expect(eventsOf(eventLog, 'claim.commit')).toMatchObject([{ body: event }]);
      expect((await node('n2')).count).toBe(countOfOther);
      expect([await actorsPlacedOn(runtime, 'n1', 9), await actorsPlacedOn(runtime, 'n2', 9)]).toEqual([[actor], []]);
    }),
  );

  test('that an earlier attempt has written reports no version, even beside one that is written now', () =>
    registry(async ({ place, runtime, eventLog }) => {
      await place('n1', 1, 'c');
      await claimActors(runtime, [requestOf('a'), requestOf('b')]);
      const versions = eventsOf(eventLog, 'claim.commit').map(({ body }) => [body.actor, Math.sign(body.version)]);
      expect(Object.fromEntries(versions)).toEqual({ 'lab:a': -1, 'lab:b': 1 });
    }));

  test('stamps a new term and one that a migration has written, and no other', () =>
    registry(async ({ runtime, read }) => {
      runtime.termStamps.enable();
      const stamps = async (...requests) => {
        const before = String(await read(registryKeys.termStamp('n1')));
        await claimActors(runtime, requests);
        return before !== String(await read(registryKeys.termStamp('n1')));
      };
      expect(await stamps(requestOf('a'))).toBe(true);
      expect(await stamps(requestOf('a'), requestOf('b'))).toBe(true);
      expect(await stamps(requestOf('a'), requestOf('z', { choose: () => 'n2' }))).toBe(false);
      expect(await stamps(requestOf('a'), requestOf('b', { startMicros: 0 }))).toBe(true);
    }));

  test('that a migration has written counts its lease from before the move', () =>
    registry(async ({ place, claim, runtime }) => {
      await place('n1', 1, 'c');
      const untilMicros = termEnd(5, runtime.config);
      expect((await claim({ startMicros: 5 })).held).toMatchObject({ untilMicros, trials: 'none' });
    }));

  test('names the node that placement has chosen', () =>
    registry(async ({ claim }) => expect(await claim({ choose: () => 'n2' })).toEqual({ kind: 'elsewhere', node: 'n2' })));

  test('of an actor that is placed without a lease fails alone', () =>
    registry(async ({ place, write, runtime }) => {
      await place('n2', 1);
      await write(keys.lease, undefined);
      expect(await claimActors(runtime, [requestOf('a'), requestOf('b')])).toMatchObject([{ code: 'corrupted' }, { kind: 'held' }]);
    }));

  test('is refused to a node that was failed, replaced or removed', () =>
    registry(async ({ setNode, write, claim }) => {
      await setNode('n1', { status: 'failed' });
      await expect(claim()).rejects.toThrow('was failed by the cluster');
      await setNode('n1', { status: 'active', life: 2 });
      await expect(claim()).rejects.toThrow('another process now runs as this node');
      await write(registryKeys.node('n1'), undefined);
      await expect(claim()).rejects.toThrow('has no record in the registry');
    }));
});

test('a renewal stamps the node if it gives any lease a new term', () =>
  registry(async ({ claim, runtime, read }) => {
    const { held } = await claim();
    const lost = { ...held, ...requestOf('b') };
    runtime.termStamps.enable();
    await renewLeases(runtime, [lost]);
    expect(await read(registryKeys.termStamp('n1'))).toBeUndefined();
    await renewLeases(runtime, [lost, held]);
    expect(await read(registryKeys.termStamp('n1'))).toBeDefined();
  }));

test.each([
  ['that it renews', 0, 2],
  ['that has gone', 1, 1],
])('a renewal during a change of a lease %s (number %i) takes %i attempts', (_, changed, attempts) =>
  registry(async ({ claim, runtime, write }) => {
    const { held } = await claim();
    const claims = [held, { ...held, ...requestOf('b') }];
    const { database } = runtime.platform;
    let commits = 0;
    const transaction: typeof database.transaction = (options) => {
      const begun = database.transaction(options);
      const commit = begun.commit.bind(begun);
      return Object.assign(begun, {
        commit: () => (++commits === 1 ? write(claims[changed].keys.lease, undefined).then(commit) : commit()),
      });
    };
    await renewLeases({ ...runtime, platform: { ...runtime.platform, database: { transaction, close: () => database.close() } } }, claims);
    expect(commits).toBe(attempts);
  }),
);

describe('a release', () => {
  test.each([
    [1, undefined, 0],
    [1, true, 0],
    [0, undefined, 1],
  ])('of a claim of incarnation %i, lost: %s, leaves the node a count of %i', (life, lost, count) =>
    registry(async ({ place, setNode, runtime, lease, node }) => {
      await place('n1', life, 'c');
      await setNode('n1', { count: 1 });
      await releaseActors(runtime, [requestOf('a', { lost })]);
      const after = await lease();
      expect([after.holder, after.version, after.lost, (await node('n1')).count]).toEqual(['', 8, lost, count]);
    }),
  );

  test('that stands twice in one transaction counts once', () =>
    registry(async ({ claim, runtime, node }) => {
      await claim();
      await releaseActors(runtime, [requestOf('a'), requestOf('a')]);
      expect((await node('n1')).count).toBe(0);
    }));

  test('leaves other claims and damaged records alone', () =>
    registry(async ({ place, write, runtime, read, eventLog }) => {
      await place('n2', 1);
      await write(requestOf('b').keys.lease, DAMAGE);
      await releaseActors(runtime, [requestOf('a'), requestOf('b')]);
      expect(await read(keys.placement)).toBeDefined();
      expect(eventLog.slice(-2).map(({ body }) => body.type)).toEqual(['claim.release-void', 'claim.release-fail']);
    }));

  test('waits in bounded batches for the database, and is given up after a final error or the end of the node', () =>
    registry(async ({ runtime, sleep, eventLog }) => {
      const sizes = [];
      const errors = ['store-unavailable', undefined, 'corrupted', 'store-unavailable'];
      replace(store, 'inTransaction', (inTransaction) => async (given, what, body) => {
        const [, size] = /^release of (\d+) actors$/.exec(what) ?? [];
        if (size === undefined) return inTransaction(given, what, body);
        const code = errors[sizes.push(Number(size)) - 1];
        if (code) throw new KelpieError(code, 'a test');
        return { value: [], version: 0 };
      });
      const releases = new Releases(runtime);
      void releases.release(requestOf('a'));
      await sleep(1);
      expect(releases.hasLost).toBe(false);
      for (let i = 0; i < ACTORS_PER_TRANSACTION_MAX; i++) void releases.release(requestOf('b', { lost: true }));
      expect([releases.hasLost, sizes]).toEqual([true, [1]]);
      await releases.idle();
      expect([releases.hasLost, releases.size]).toEqual([false, 0]);
      expect(eventsOf(eventLog, 'claim.release-fail')).toMatchObject([{ body: { actor: 'lab:b', code: 'corrupted' } }]);
      void releases.release(requestOf('a', { lost: true }));
      expect(releases.hasLost).toBe(true);
      releases.close();
      await sleep(3 * SECOND);
      expect(sizes).toEqual([1, ACTORS_PER_TRANSACTION_MAX, 1, 1]);
    }));
});

describe('a move', () => {
  const target = { node: 'n2', life: 1, claim: 'moved', leaseMicros: SECOND };

  test.each([
    [{ life: 2 }, 'node-unavailable'],
    [{ status: 'left' }, 'node-unavailable'],
    [{ count: 3, capacity: 3 }, 'overloaded'],
  ])('to a node with %j fails with %s', (changes, code) =>
    registry(async ({ claim, setNode, runtime }) => {
      await setNode('n2', changes);
      await expect(movePlacement(runtime, (await claim()).held, target)).rejects.toMatchObject({ code });
    }),
  );

  test.each([1, 2])('from a node that is now incarnation %i takes effect once, and only for the current claim', (life) =>
    registry(async ({ claim, runtime, node, setNode, lease }) => {
      const { held } = await claim();
      await setNode('n1', { life });
      for (let i = 0; i < 2; i++) expect((await movePlacement(runtime, held, target)).token).toBe(2);
      await expect(movePlacement(runtime, held, { ...target, claim: 'another' })).rejects.toMatchObject({ code: 'lease-lost' });
      const { expires, acquired } = await lease();
      expect([(await node('n1')).count, (await node('n2')).count, expires - acquired]).toEqual([life - 1, 1, SECOND]);
    }),
  );
});

test('a sweep drops the entry of an actor that another node has, and leaves its placement', () =>
  registry(async ({ place, write, read, runtime }) => {
    await place('n2', 1);
    await write(registryKeys.held('n1', actor.key), HELD_RECORD);
    await sweepEarlierIncarnations(runtime);
    expect(await actorsPlacedOn(runtime, 'n1', 9)).toEqual([]);
    expect(await read(keys.placement)).toBeDefined();
  }));

test('the list of nodes has no damaged record, and no sign of life or departure of an earlier incarnation', () =>
  registry(async ({ runtime, setNode, write }) => {
    await setNode('n1', { life: 2 });
    await write(registryKeys.node('n0'), DAMAGE);
    await leaveRegistry(runtime);
    const listed = (await listNodes(runtime)).map(({ node, status, presence }) => `${node} ${status} ${presence?.life}`);
    expect(listed).toEqual(['n1 active undefined', 'n2 active 1']);
  }));

test('an incarnation has ended when it was failed or replaced', () => {
  const ended = (status) => [1, 2, 3].map((incarnation) => hasEnded({ life: 2, status }, incarnation));
  expect(ended('active')).toEqual([true, false, false]);
  expect(ended('failed')).toEqual([true, true, false]);
});
