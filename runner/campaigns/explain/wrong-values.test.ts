/** What a report says about the values of a workload, about connections and about errors, for small systems with one known bug. */
// @module-tag slow
import { connect } from 'node:net';
import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { plainFailure, plainLog } from '../../../reports/plain-log.js';
import { simulation } from '../../../src/node/simulation.js';
import type { HostContext } from '../../../src/simulation-api/sim.js';
import type { Simulation } from '../../../src/simulation-api/simulation.js';
import type { WorkloadClient } from '../../../src/simulation-api/workloads/workload-types.js';
import { draw } from '../../cases/draw.js';
import { workload } from '../../entries/index.js';
import { programs } from '../../fixtures/recorded.js';
import { prepareHere, runHere } from '../../testing/run-here.js';

async function report(scenario: Simulation): Promise<string> {
  await prepareHere(scenario);
  const drawn = draw(0, scenario, { faults });
  const { run, trace } = await runHere(drawn, { scenario, faults, record: true });
  expect((await runHere(drawn, { scenario, faults })).run.traceHash).toBe(run.traceHash);
  return [...plainFailure(run), ...plainLog(run, trace)]
    .join('\n')
    .replace(/\(\S*project\//g, '(')
    .replace(/ +/g, ' ');
}

const nodes = ['a', 'b', 'c'];
const OPTIONS = { faults: 'none', operations: 12, withinMs: 1_000 } as const;

/** Replicas that pass each value on. The expressions say when one does not send, and when one does not keep what it gets. */
function replicas(skips: string, ignores: string) {
  const store = programs({
    'store.js': `const [self, members] = [process.env.HOSTNAME, []];
      require('http').createServer((request, response) => {
        const value = Number(request.url.slice(1));
        if (value && !(${ignores})) members.push(value);
        const peers = request.method === 'POST' ? ['a', 'b', 'c'].filter((peer) => peer !== self && !(${skips})) : [];
        for (const peer of peers) fetch('http://' + peer + '/' + value, { method: 'PUT' });
        response.end(JSON.stringify(members));
      }).listen(80);`,
  })('store.js');
  const call = async (method: string, path: number | string, { node }: WorkloadClient) =>
    (await (await fetch(`http://${node}/${path}`, { method })).json()) as number[];
  return workload('replicas', { ...OPTIONS, guarantee: 'set', staleReads: true }, (sim) => {
    for (const node of nodes) sim.host(node, store);
    return {
      nodes: ['a', 'a', 'b', 'c'],
      add: (value, client) => call('POST', value, { ...client, node: 'a' }),
      read: (client) => call('GET', '', client),
    };
  });
}

test('a value that is never sent shows the node that took it, the peer that got it, and the step that is missing', async () => {
  const text = await report(replicas("value === 3 && peer === 'b'", 'false'));
  expect(text).toMatch(/a request 1: handles POST \/3 from client-\d/);
  expect(text).toContain('c [1] handles PUT /3 from a');
  expect(text).toMatch(/> .* read at b: ok/);
  expect(text).toMatch(/took 3; a, c have it in the end; b lacks it/);
  expect(text).toContain('none that it handles shows 3');
  expect(text).not.toMatch(/read at c|got in between|handles POST \/[^3]/);
});

test('a value that arrives and is not kept shows its arrival', async () => {
  const text = await report(replicas('false', "value === 3 && self === 'b'"));
  expect(text).toContain('b [1] handles PUT /3 from a');
  expect(text).toContain('3 is in 1 message to b');
});

test('a duplicate names the node that repeats it, and the rule', async () => {
  const text = await report(
    workload('twice', { ...OPTIONS, guarantee: 'broadcast' }, () => {
      const sent: number[] = [];
      const read = async ({ node }: WorkloadClient) => (node === 'b' && sent.includes(2) ? [...sent, 2] : sent);
      return { nodes, broadcast: async (value) => sent.push(value), read };
    }),
  );
  expect(text).toMatch(/^Violated: no node delivers a message twice\.\n seen b repeats 2 \(duplicated/);
  expect(text).toMatch(/> .* broadcast 2 at \w: ok/);
  expect(text).toMatch(/> .* read at b: ok/);
  expect(text).not.toContain('read at c');
});

test('a queue shows the enqueue of the value that it has lost', async () => {
  const text = await report(
    workload('queue', { ...OPTIONS, guarantee: 'queue' }, () => {
      const values: number[] = [];
      return {
        nodes,
        enqueue: async (value) => value === 2 || values.push(value),
        dequeue: async () => values.shift() ?? null,
        acknowledge: async () => {},
      };
    }),
  );
  expect(text).toMatch(/> .* enqueue 2 at (\w): ok[^]*- \1 took 2; no node delivers it/);
});

test('replicas that differ show the update that one of them lacks', async () => {
  const text = await report(
    workload('replicas', { ...OPTIONS, guarantee: 'convergence' }, () => {
      const values: number[] = [];
      return {
        nodes,
        update: async (value) => values.push(value),
        read: async ({ node }) => values.filter((value) => node !== 'b' || value !== 3),
      };
    }),
  );
  expect(text).toMatch(/> .* update 3 at \w: ok[^]*a, c have it in the end; b lacks it/);
});

test('a register shows the operations that have no order', async () => {
  const text = await report(
    workload('register', { ...OPTIONS, guarantee: 'register' }, () => ({ nodes, write: async () => {}, read: async () => null })),
  );
  expect(text).toMatch(/> .* write (\w+) \d+ at \w: ok[^]*> .* read \1 -> null at \w: ok/);
});

test.each([
  ["socket.destroy(new Error('no such packet'))", 'broker closes its connection with client: Error: no such packet (broker.js:2)'],
  ['socket.destroy()', 'broker closes its connection with client (broker.js:2)'],
  ['socket.end()', 'broker closes its connection with client (broker.js:2)'],
])('a stall says who closes the connections: %s', async (closing, line) => {
  const broker = programs({
    'broker.js': `require('net').createServer((socket) => socket.on('error', String)
      .on('data', () => ${closing})).listen(1883);`,
  })('broker.js');
  const text = await report(
    simulation('closed', async (sim) => {
      await sim.host('broker', broker).listening();
      sim.host('client', async (host) => {
        for (; ; await host.sleep(1_000))
          connect(1883, 'broker')
            .on('error', String)
            .resume()
            .write(Uint8Array.of(0x62, 2, 0, 7));
      });
      await sim.eventually('a response arrives', () => false, { withinMs: 10_000 });
    }),
  );
  expect(text).toContain(line);
  expect(text).not.toContain('client closes');
});

test('an id that the failure names is followed, however much happens afterwards', async () => {
  const text = await report(
    simulation('ids', async (sim) => {
      const lines = ['takes order-7', 'drops order-7', ...'abcdefghijklmnop'];
      const work = async (host: HostContext) => {
        for (const line of lines) await host.sleep(10).then(() => console.log(line));
      };
      await sim.host('worker', work).finished;
      sim.assert(false, 'order-7 is not shipped');
    }),
  );
  expect(text).toMatch(/prints takes order-7.*\n.*prints drops order-7/);
});

test('the error of a handler, the body of a 500 and a warning keep their text', async () => {
  const long = `${'the lease is '.repeat(20)}gone`;
  const app = programs({
    'app.js': `require('http').createServer((request, response) => {
      console.warn('the pool is empty\\nand stays so');
      response.writeHead(500).end('${long}');
    }).listen(80);`,
  })('app.js');
  const text = await report(
    simulation('errors', async (sim) => {
      await sim.host('app', app).listening();
      sim.host('store', (host) => host.handle(() => Promise.reject(new Error('the disk is full'))));
      await sim.host('client', (host) => fetch('http://app').then(() => host.request('store', 1).catch(String))).finished;
      sim.assert(false, 'it fails');
    }),
  );
  expect(text).toContain('gets no response from store to 1: failed (the disk is full)');
  expect(text).toContain(`500 ${long}`);
  expect(text).toMatch(/prints the pool is empty.*\n and stays so/);
});
