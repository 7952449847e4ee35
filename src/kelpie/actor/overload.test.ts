/** Which calls an actor no longer starts. The scenario `steady-load` tests that it recovers. */
import { expect, test } from 'vitest';
import { SECOND } from '../../core/time.js';
import { KelpieClient } from '../calls/client.js';
import { eventsOf } from '../fixtures/lab.js';
import { simulateCluster } from '../fixtures/simulated-cluster.js';
import { KelpieNode } from '../node.js';
import { DatabaseError, databaseErrorCode } from '../../core/ports.js';
import { actorRef } from '../values/ids.js';
import * as commits from '../storage/commit.js';
import { replace } from '../fixtures/replace.js';

const worker = (clock) => ({
  namespace: 'worker',
  create: () => ({ initialState: () => 0, invoke: (ctx, _, micros) => clock.sleep(micros).then(() => ++ctx.state) }),
});

const onNode = (options, script) =>
  simulateCluster({
    nodes: 1,
    serve: (platform) => new KelpieNode(platform, { actors: [worker(platform.clock)], ...options }).run(),
    script({ platform, world }) {
      const client = new KelpieClient(platform, { nodes: ['n1'], deadlineMicros: 2 * SECOND });
      return script({ work: (micros) => client.invoke(actorRef('worker', 'a'), 'work', micros), clock: platform.clock, world });
    },
  });

/** Makes a call every 100 ms, each with so much work. */
const arriving = (works) =>
  onNode({}, ({ work, clock }) => Promise.all(works.map((micros, at) => clock.sleep(at * 100_000).then(() => work(micros)))));

test.each([200_000, 700_000, 1_200_000])('an overloaded actor spends most of its time on calls of %i us that succeed', async (micros) => {
  const { result } = await arriving(Array.from({ length: 200 }, () => micros));
  expect(result.filter(({ kind }) => kind === 'ok').length * micros).toBeGreaterThan(12 * SECOND);
});

test('a call that is slow by itself causes no rejection', async () => {
  const { result, counts } = await arriving([2_020_000, 1, 1, 1]);
  expect(result.map(({ kind }) => kind === 'ok')).toEqual([false, true, true, true]);
  expect(counts['requests.shed']).toBeUndefined();
});

test('a call whose commit fails after drainMicros does not run again', async () => {
  replace(commits, 'commitWrites', () => async ({ platform }) => {
    await platform.clock.sleep(SECOND);
    return { kind: 'conflict', error: new DatabaseError(databaseErrorCode.notCommitted, 'a conflict') };
  });
  const { eventLog } = await onNode({ config: { drainMicros: 0 } }, ({ work, clock, world }) =>
    Promise.all([work(1), clock.sleep(SECOND / 2).then(() => world.stop('n1'))]),
  );
  expect(eventsOf(eventLog, 'commit.start')).toHaveLength(1);
});
