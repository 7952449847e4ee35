import { expect, test } from 'vitest';
import { SECOND } from '../../core/time.js';
import { defineActor } from '../actor/define-actor.js';
import { KelpieClient } from '../calls/client.js';
import { eventsOf } from '../fixtures/lab.js';
import { simulateCluster } from '../fixtures/simulated-cluster.js';
import { KelpieNode } from '../node.js';
import { actorRef } from '../values/ids.js';
import { Reminders } from './reminders.js';

const alarm = (version: number) =>
  defineActor({
    name: 'alarm',
    version,
    state: () => ({ isSet: false }),
    operations: {
      async set(ctx) {
        ctx.state.isSet = true;
        await ctx.reminders.set('ring', { afterMicros: 3 * SECOND });
      },
    },
    onReminder() {},
  });

test.each([
  ['has removed its type', [], ['alarm:a']],
  ['has rolled its code back', [alarm(1)], ['alarm:a']],
  ['has changed nothing', [alarm(2)], []],
])('a reminder is reported if it cannot be delivered after a restart that %s', async (_, later, reported) => {
  let actors = [alarm(2)];
  const { eventLog, counts } = await simulateCluster({
    nodes: 1,
    serve: (platform) => new KelpieNode(platform, { actors, services: [new Reminders()] }).run(),
    async script({ platform, world }) {
      await new KelpieClient(platform, { nodes: ['n1'] }).invoke(actorRef('alarm', 'a'), 'set', null);
      world.stop('n1');
      await platform.clock.sleep(SECOND);
      actors = later;
      world.restart('n1');
      await platform.clock.sleep(10 * SECOND);
    },
  });
  const failures = eventsOf(eventLog, 'work.fail');
  expect([...new Set(failures.map(({ body }) => body.actor))]).toEqual(reported);
  expect(counts['work.failed.reminder-delivery'] ?? 0).toBe(failures.length);
});
