import { expect, test } from 'vitest';
import { SECOND } from '../../core/time.js';
import { simulateCluster } from '../fixtures/simulated-cluster.js';
import { Membership } from '../membership/membership.js';
import { KelpieNode } from '../node.js';

const FIRST = { id: 'first', isUsed: false };
const OTHER = { id: 'other', isUsed: false };

/** Machine n2 starts a second process as node n1. Returns how many seconds it has waited, and what became of the first. */
async function replace(homes, script) {
  const nodes = {};
  const { eventLog } = await simulateCluster({
    nodes: 1,
    micros: 60 * SECOND,
    serve(platform) {
      const options = { actors: [], services: [new Membership()], home: homes[platform.node] };
      const node = new KelpieNode({ ...platform, node: 'n1' }, options);
      nodes[platform.node] ??= node;
      return node.run();
    },
    async script(stage) {
      stage.start('n2');
      await script(stage.world, (seconds) => stage.platform.clock.sleep(seconds * SECOND));
    },
  });
  const timeOf = (type) => eventLog.find(({ node, body }) => node === 'n2' && body.type === type)?.at ?? Number.POSITIVE_INFINITY;
  return { seconds: (timeOf('node.register') - timeOf('boot')) / SECOND, first: nodes.n1 };
}

const kill = (world) => world.kill('n1', 'test');

test.each([
  ['runs', { n1: FIRST, n2: OTHER }, () => {}, Number.POSITIVE_INFINITY],
  ['runs an earlier version', { n2: OTHER }, () => {}, Number.POSITIVE_INFINITY],
  ['stops after 5 s', { n1: FIRST, n2: OTHER }, (world, sleep) => sleep(5).then(() => world.stop('n1')), 5],
  ['has died elsewhere', { n1: FIRST, n2: OTHER }, kill, 30],
  ['has died in the same home', { n1: FIRST, n2: FIRST }, kill, 0],
  ['ran an earlier version in this directory', { n2: { ...OTHER, isUsed: true } }, kill, 0],
])('a process waits as long as needed for a predecessor that %s', async (_, homes, script, expected) => {
  const { seconds } = await replace(homes, script);
  expect(seconds).toBeGreaterThanOrEqual(expected);
  expect(seconds).toBeLessThanOrEqual(expected + 2);
});

test('a process that was replaced during a pause gives way', async () => {
  const { first } = await replace({ n1: FIRST, n2: OTHER }, async (world, sleep) => {
    world.pause('n1');
    await sleep(40);
    world.resume('n1');
  });
  expect(first).toMatchObject({ wasReplaced: true, phase: 'stopped' });
});
