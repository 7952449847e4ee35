/** When a cluster must not be taken over. The storm and the drills test the takeover itself. */
import { describe, expect, test, vi } from 'vitest';
import { allActive, amongServers, clusterAfter, eventsOf, expectSafe, play } from '../fixtures/member-cluster.js';

vi.setConfig({ testTimeout: 20_000 });

const LEASE_SECONDS = 6;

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
