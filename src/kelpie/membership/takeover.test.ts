import { describe, expect, test, vi } from 'vitest';
import { transact } from '../../core/ports.js';
import { ACTOR, allActive, amongServers, clusterAfter, eventsOf, expectSafe, play } from '../fixtures/member-cluster.js';
import { registryKeys } from '../storage/keys.js';
import { correctParts } from '../parts.js';

vi.setConfig({ testTimeout: 20_000 });

const LEASE_SECONDS = 6;

describe('a cluster whose members are all gone', () => {
  /** `n1` and `n2` are members. `n1` leaves, `n2` dies, and `n1` comes back as a node that nobody can admit. */
  const deserted = (parts = correctParts) =>
    play(
      async ({ world, client, sleep, eventLog, platform }) => {
        await sleep(4);
        await client.invoke(ACTOR, 'add', null);
        world.stop('n1');
        await sleep(4);
        await client.invoke(ACTOR, 'add', null);
        world.kill('n2', 'test');
        world.restart('n1');
        await sleep(LEASE_SECONDS - 1);
        const early = clusterAfter(eventLog);
        await sleep(6);
        const late = clusterAfter(eventLog);
        await sleep(LEASE_SECONDS + 2);
        const answer = await client.invoke(ACTOR, 'add', null);
        world.restart('n2');
        await sleep(5);
        const held = await transact(platform.database, async (transaction) => {
          const { begin, end } = registryKeys.heldBy('n2');
          return (await transaction.getRange(begin, end)).items.length;
        });
        return { early, late, answer, held };
      },
      { nodes: 2, parts, seconds: 60 },
    );

  test('is taken over after their signs of life have ended, in a new term, and their actors are released', async () => {
    const { eventLog, result } = await deserted();
    expectSafe(eventLog);
    expect(result.early.states).toEqual({ n1: 'left', n2: 'active' });
    expect(result.late.states).toEqual({ n1: 'active', n2: 'failed' });
    const [takeover, ...more] = eventsOf(eventLog, 'primary.takeover');
    expect(takeover).toMatchObject({ node: 'n1', members: [{ node: 'n2', nodeLife: 1 }], nodeLife: 2 });
    expect(more).toEqual([]);
    expect(result.late.primary).toEqual({ node: 'n1', term: takeover?.term });
    expect(takeover?.term).toBeGreaterThan(Math.max(...eventsOf(eventLog, 'primary.elect').map(({ term }) => term)));
    expect(eventsOf(eventLog, 'failover.done')).toMatchObject([{ node: 'n1', member: 'n2' }]);
    expect(result).toMatchObject({ answer: { kind: 'ok', result: 3 }, held: 0 });
    expect(clusterAfter(eventLog).states).toEqual(allActive(2));
  });

  test('stays without members if nobody takes it over', async () => {
    const { result } = await deserted({ ...correctParts, takeOver: () => Promise.resolve('undecided') });
    expect(result.late.states).toEqual({ n1: 'left', n2: 'active' });
  });

  test('is taken over by one of several nodes, which admits the others', async () => {
    for (let seed = 0; seed < 5; seed++) {
      const { eventLog } = await play(
        async ({ world, sleep }) => {
          await sleep(4);
          for (const node of ['n1', 'n2', 'n3']) world.stop(node);
          await sleep(4);
          world.kill('n4', 'test');
          for (const node of ['n1', 'n2', 'n3']) world.restart(node);
          await sleep(LEASE_SECONDS + 8);
        },
        { nodes: 4, seed },
      );
      expectSafe(eventLog);
      expect(eventsOf(eventLog, 'primary.takeover')).toHaveLength(1);
      expect(clusterAfter(eventLog).states).toEqual({ n1: 'active', n2: 'active', n3: 'active', n4: 'failed' });
    }
  });
});

describe('a node that cannot reach the members', () => {
  test('does not take the cluster over while they live, however long that takes, and joins them afterwards', async () => {
    const { eventLog, result } = await play(
      async ({ world, judges, sleep, eventLog: sofar }) => {
        await sleep(4);
        world.stop('n1');
        await sleep(4);
        judges.packet = (event) => (amongServers(event) && (event.from === 'n1' || event.to === 'n1') ? { kind: 'drop' } : undefined);
        world.restart('n1');
        await sleep(4 * LEASE_SECONDS);
        const during = clusterAfter(sofar);
        delete judges.packet;
        await sleep(6);
        return during;
      },
      { nodes: 3, seconds: 60 },
    );
    expectSafe(eventLog);
    expect(result.states).toEqual({ n1: 'left', n2: 'active', n3: 'active' });
    expect(eventsOf(eventLog, 'primary.takeover')).toEqual([]);
    expect(clusterAfter(eventLog).states).toEqual(allActive(3));
  });

  test('does not take the cluster over after a time without a database, in which nobody could show life', { tags: 'slow' }, async () => {
    const { eventLog } = await play(
      async ({ world, judges, sleep }) => {
        await sleep(4);
        world.stop('n1');
        await sleep(4);
        judges.packet = (event) => (amongServers(event) && (event.from === 'n1' || event.to === 'n1') ? { kind: 'drop' } : undefined);
        world.restart('n1');
        await sleep(2);
        judges.database = () => ({ kind: 'fail', code: 1007, applied: false });
        await sleep(2 * LEASE_SECONDS);
        delete judges.database;
        await sleep(LEASE_SECONDS);
      },
      { nodes: 3, seconds: 60 },
    );
    expect(eventsOf(eventLog, 'primary.takeover')).toEqual([]);
  });
});
