// @module-tag slow
import { connect } from 'node:net';
import { Redis } from 'ioredis';
import { expect, test } from 'vitest';
import { draw } from '../../../runner/cases/draw.js';
import { simulation } from '../../node/simulation.js';
import { redis } from '../../servers/redis/server.js';
import { simulate } from '../simulate.js';

async function runOf(worker) {
  const scenario = simulation('spin', { latencyMs: 0.1, timeoutMs: 600_000 }, async (sim) => {
    sim.host('queue', (host) => host.handle(() => null));
    await sim.host('redis', redis()).listening();
    await sim.host('worker', worker).finished;
  });
  const { run } = await simulate(draw(1, scenario, { faults: [] }), { scenario, faults: [] });
  return { ...run, spins: (run.caveats ?? []).filter(({ id }) => id === 'spin/worker').map(({ text }) => text) };
}

const repeating = (times, step) => async (host) => {
  for (let nth = 0; nth < times; nth++) await step(host, nth);
};

test('an endless poll ends the run early, and is named', async () => {
  const run = await runOf(repeating(Infinity, (host) => host.request('queue', 'take')));
  expect([run.verdict, run.reason]).toEqual([
    'hang',
    expect.stringMatching(/^worker repeats its requests to queue without a wait\n.*"take"/),
  ]);
  expect(run.events).toBeLessThan(200_000);
});

let client;
const refused = () => new Promise((resolve) => connect(1, 'queue').on('error', resolve));

test.each([
  ['requests', (host, nth) => host.request('queue', nth % 2), /to queue .* such as: [01]\./],
  ['commands', () => (client ??= new Redis('redis://redis')).lpop('jobs'), /to redis .*lpop jobs/],
  ['connections', refused, /to queue .*a connection to port 1\./],
])('a loop of %s that ends has a caveat', async (_, step, text) =>
  expect(await runOf(repeating(2_500, step))).toMatchObject({ verdict: 'pass', spins: [expect.stringMatching(text)] }),
);

test.each([
  ['waits', (host) => host.request('queue', 'take').then(() => host.sleep(1))],
  ['sends new requests', (host, nth) => host.request('queue', 'begin').then(() => host.request('queue', { put: nth }))],
])('a loop that %s has none', async (_, step) => expect(await runOf(repeating(2_500, step))).toMatchObject({ verdict: 'pass', spins: [] }));
