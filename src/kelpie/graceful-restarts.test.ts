/** A graceful restart loses nothing and leaves no lasting cost, however slow, large or frequent it is. */
import { expect, test } from 'vitest';
import type { Clock } from '../core/ports.js';
import { SECOND } from '../core/time.js';
import { eventsOf, lab, labActor } from './fixtures/lab.js';
import { Membership } from './membership/membership.js';
import * as store from './storage/store.js';
import { replace } from './fixtures/replace.js';

test('a node whose onDeactivate takes many heartbeats is not declared failed, and commits its changes', async () => {
  let clock: Clock;
  const { result, eventLog } = await lab({
    config: { heartbeatMicros: 200_000 },
    services: () => [new Membership({ seeds: ['n1', 'n2', 'n3'] })],
    hooks: { onDeactivate: (ctx) => clock.sleep(4 * SECOND).then(() => void (ctx.state.n = 7)) },
    async script({ call, owner, platform, sleep, world }) {
      ({ clock } = platform);
      await sleep(2 * SECOND);
      await call('a', 'add');
      world.stop(owner('a'));
      await sleep(5 * SECOND);
      return call('a', 'get');
    },
  });
  expect(result).toEqual({ kind: 'ok', result: 7 });
  expect(eventsOf(eventLog, 'failover.plan')).toEqual([]);
});

test('a node releases all its actors, even if that takes longer than one transaction may', async () => {
  replace(
    store,
    'inTransaction',
    (inTransaction) => (runtime, what, body) =>
      what.startsWith('release of')
        ? runtime.platform.clock.sleep(2 * SECOND).then(() => inTransaction(runtime, what, body))
        : inTransaction(runtime, what, body),
  );
  const { eventLog } = await lab({
    nodes: 1,
    async script({ call, sleep, world }) {
      await Promise.all(Array.from({ length: 800 }, (_, i) => call(`a${i}`, 'get')));
      world.stop('n1');
      await sleep(12 * SECOND);
    },
  });
  expect(eventsOf(eventLog, 'node.leave')[0]?.body).toMatchObject({ unreleased: 0 });
});

test('reads through a node that has restarted many times commit nothing', async () => {
  const { eventLog } = await lab({
    nodes: 2,
    async script({ nodes, sleep, world }) {
      await nodes.get('n1')?.invoke(labActor('a'), 'get', null);
      for (let restarts = 0; restarts < 8; restarts++) {
        await nodes.get('n2')?.invoke(labActor('a'), 'get', null);
        world.stop('n2');
        await sleep(SECOND);
        world.restart('n2');
        await sleep(SECOND);
      }
    },
  });
  expect(eventsOf(eventLog, 'forward')).toHaveLength(8);
  // The first read, through n1, stores the initial state.
  expect(eventsOf(eventLog, 'commit.start')).toHaveLength(1);
});
