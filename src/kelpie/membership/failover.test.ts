import { expect, test, vi } from 'vitest';
import type { Micros } from '../../core/ports.js';
import { kelpieConfig } from '../settings/config.js';
import { failOverNode } from '../fixtures/dead-node.js';
import { ACTOR, amongServers, eventsOf, holderOf, play } from '../fixtures/member-cluster.js';
import { actorRef } from '../values/ids.js';
import { SECOND } from '../../core/time.js';
import { REAL_CAPACITIES } from '../settings/capacities.js';

vi.setConfig({ testTimeout: 30_000 });

const config = kelpieConfig({ leaseMicros: 6 * SECOND, leaseRenewMicros: SECOND, heartbeatMicros: 300_000 });
/** Two heartbeats until one is missed, one lease, and one second for the work. */
const LIMIT: Micros = 2 * config.heartbeatMicros + config.leaseMicros + SECOND;
/** Fewer leases are remembered than the dead node had. */
const capacities = { ...REAL_CAPACITIES, observedLeases: 50 };

test('the actors of a dead node are free a lease after its first missed heartbeat, and each costs a fixed number of reads', async () => {
  const few = await failOverNode(100, config, LIMIT, capacities);
  const many = await failOverNode(2_100, config, LIMIT, capacities);
  expect([few.freed, many.freed]).toEqual([100, 2_100]);
  expect((many.reads - few.reads) / 2_000).toBeLessThan(3);
});

test('a silent member that still renews keeps its actors for a whole lease after its last renewal', async () => {
  const { eventLog } = await play(
    async ({ client, judges, sleep, eventLog: events, world }) => {
      await sleep(4);
      await client.invoke(ACTOR, 'add', null);
      const silent = holderOf(events);
      judges.packet = (event) => (amongServers(event) && (event.from === silent || event.to === silent) ? { kind: 'drop' } : undefined);
      await sleep(4);
      world.kill(silent, 'a test');
      await sleep(12);
    },
    { config: { heartbeatMicros: SECOND } },
  );
  const lastOf = (type: string): Micros => eventLog.findLast(({ body }) => body.type === type)?.at ?? Number.NaN;
  expect(eventsOf(eventLog, 'failover.actor')).toHaveLength(1);
  expect(lastOf('failover.free') - lastOf('lease.renew')).toBeGreaterThan(config.leaseMicros);
});

test('a node that has died between its registration and its join gets no actors from nodes that start later', async () => {
  const { eventLog } = await play(async ({ client, judges, sleep, world }) => {
    await sleep(3);
    world.kill('n3', 'a test');
    await sleep(8);
    judges.packet = (event) => (amongServers(event) && event.from === 'n3' ? { kind: 'drop' } : undefined);
    world.restart('n3');
    await sleep(0.5);
    for (const node of ['n3', 'n1']) world.kill(node, 'a test');
    world.restart('n1');
    await sleep(1);
    for (let nth = 0; nth < 9; nth++) await client.invoke(actorRef('counter', `c${nth}`), 'add', null);
  });
  expect(eventsOf(eventLog, 'node.register').filter(({ node }) => node === 'n3')).toHaveLength(2);
  expect(new Set(eventsOf(eventLog, 'claim.commit').map(({ node }) => node))).toEqual(new Set(['n1', 'n2']));
  const targets = eventsOf(eventLog, 'forward').map(({ to }) => to);
  expect(targets).not.toContain('n3');
  expect(targets).not.toEqual([]);
});
