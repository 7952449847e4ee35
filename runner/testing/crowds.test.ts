import { createServer } from 'node:http';
import { connect } from 'node:net';
import { expect, test } from 'vitest';
import { check, simulation } from '../entries/index.js';

const times = (count, work) => Promise.all(Array.from({ length: count }, (_, index) => work(index)));
const ascending = (count) => Array.from({ length: count }, (_, index) => index);

test.each([
  ['do nothing else', () => undefined],
  ['read the clock', () => Date.now()],
])('a crowd of timers and immediates that %s keeps the order of Node', async (_, work) => {
  const count = 200;
  const crowd = simulation('crowd', async (sim) => {
    const fired = [];
    const start = (schedule, name) => (index) => new Promise((resolve) => schedule(() => resolve(void fired.push([name, index], work()))));
    await sim.host('app', async () => {
      await times(
        count,
        start((callback) => setTimeout(() => callback(), 100), 'timer'),
      );
      await times(count, start(setImmediate, 'immediate'));
    }).finished;
    const named = (name) => ascending(count).map((index) => [name, index]);
    expect(fired.filter(Array.isArray)).toEqual([...named('timer'), ...named('immediate')]);
  });
  await check(crowd, { seeds: 12 });
});

test('a server may close more connections than Node has idle parsers', { tags: 'slow' }, async () => {
  const count = 1_100;
  let closed = 0;
  const crowd = simulation('connections', { faults: 'none' }, async (sim) => {
    const serve = () => createServer().on('connection', (socket) => socket.on('close', () => closed++));
    await sim.host('api', () => void serve().listen({ port: 80, backlog: count })).listening();
    await sim.host('client', async (host) => {
      const open = () =>
        new Promise((resolve) =>
          connect(80, 'api', function () {
            resolve(this);
          }),
        );
      const sockets = await times(count, open);
      await host.sleep(1_000);
      closed = 0;
      for (const socket of sockets) socket.end();
      await host.sleep(5_000);
    }).finished;
  });
  await check(crowd, { seeds: 1 });
  expect(closed).toBe(count);
});
