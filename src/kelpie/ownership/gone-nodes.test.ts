import { expect, test, vi } from 'vitest';
import { type Database, transact } from '../../core/ports.js';
import { clusterAfter, eventsOf, expectSafe, play } from '../fixtures/member-cluster.js';
import { registryKeys } from '../storage/keys.js';
import { NODES_MAX } from '../settings/limits.js';
import { HELD_RECORD, nodeRecord, type NodeStatus, presenceRecord } from '../storage/records.js';
import { readNodes } from './registry-reads.js';
import { SECOND } from '../../core/time.js';

vi.setConfig({ testTimeout: 20_000 });

const LIFE = 7;

/** Records of nodes that were there once. */
const fill = (database: Database, count: number, status: NodeStatus): Promise<void> =>
  transact(database, async (transaction) => {
    for (let i = 0; i < count; i++) {
      const node = `pod-${i}`;
      transaction.set(registryKeys.node(node), nodeRecord.encode({ node, life: LIFE, boot: 'b', status, capacity: 10, count: 0 }));
      transaction.set(registryKeys.presence(node), presenceRecord.encode({ node, life: LIFE, version: 3, micros: 2 * SECOND }));
    }
  });

const names = async (database: Database): Promise<readonly string[]> =>
  (await transact(database, (transaction) => readNodes(transaction))).map(({ node }) => node);

test('a full registry of nodes that have left lets a node with a new name start at once, above all their incarnations', async () => {
  const { eventLog, result } = await play(
    async ({ platform, start, sleep }) => {
      await fill(platform.database, NODES_MAX - 1, 'left');
      await transact(platform.database, async (transaction) =>
        transaction.set(registryKeys.held('pod-5', 'counter:a' as never), HELD_RECORD),
      );
      start('pod-new');
      await sleep(2);
      const after = await names(platform.database);
      start('pod-8');
      await sleep(2);
      return after;
    },
    { nodes: 1 },
  );
  // An actor is placed on `pod-5`.
  expect(result).toEqual(['n1', 'pod-5', 'pod-new']);
  expect(eventsOf(eventLog, 'node.forget')).toHaveLength(NODES_MAX - 2);
  const registered = eventsOf(eventLog, 'node.register').map(({ node, nodeLife }) => [node, nodeLife]);
  expect(registered).toEqual([
    ['n1', 1],
    ['pod-new', LIFE + 1],
    ['pod-8', LIFE + 1],
  ]);
  expect(eventsOf(eventLog, 'node.register-fail')).toEqual([]);
});

test('a full registry of nodes that died lets a node start when they have shown no life for a lease, and says why it waits', async () => {
  const { eventLog, result } = await play(
    async ({ platform, start, sleep }) => {
      await fill(platform.database, NODES_MAX - 1, 'active');
      const began = platform.clock.monotonicMicros();
      start('pod-new');
      await sleep(6);
      return { began, after: await names(platform.database) };
    },
    { nodes: 1 },
  );
  expect(result.after).toEqual(['n1', 'pod-new']);
  expect(eventsOf(eventLog, 'node.register-fail')).toEqual([
    {
      type: 'node.register-fail',
      node: 'pod-new',
      code: 'overloaded',
      reason: expect.stringMatching(/^node pod-new cannot be registered: /),
    },
  ]);
});

test('few nodes that have left are remembered', async () => {
  const { result } = await play(
    async ({ platform, start, sleep }) => {
      await fill(platform.database, 3, 'left');
      start('pod-new');
      await sleep(2);
      return names(platform.database);
    },
    { nodes: 1 },
  );
  expect(result).toEqual(['n1', 'pod-0', 'pod-1', 'pod-2', 'pod-new']);
});

test('a node that was failed and forgotten while it was paused registers anew and joins again', async () => {
  const { eventLog, result } = await play(
    async ({ world, start, sleep, platform, eventLog: sofar }) => {
      await sleep(4);
      const victim = ['n1', 'n2', 'n3'].find((node) => node !== clusterAfter(sofar).primary?.node) ?? 'none';
      world.pause(victim);
      await sleep(10);
      start('n4');
      await sleep(3);
      const without = await names(platform.database);
      world.resume(victim);
      await sleep(6);
      return { victim, without };
    },
    { config: { goneNodesKept: 0 } },
  );
  expectSafe(eventLog);
  expect(result.without).not.toContain(result.victim);
  expect(clusterAfter(eventLog).states).toEqual({ n1: 'active', n2: 'active', n3: 'active', n4: 'active' });
  const lives = eventsOf(eventLog, 'node.register').filter(({ node }) => node === result.victim);
  expect(lives.map(({ nodeLife }) => nodeLife)).toEqual([1, 2]);
});
