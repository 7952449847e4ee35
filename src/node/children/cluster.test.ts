import { join } from 'node:path';
import { expect, test } from 'vitest';
import { expectAsInNode } from '../fixtures/as-in-node.js';
import { resultOf } from '../fixtures/result-of.js';
import { projectWith } from '../loader/fixtures/projects.js';

const program = (primary: string, port = 0): string => `
  const cluster = require('cluster'); const http = require('http'); const { once } = require('events'); const log = (...all) => console.log(JSON.stringify(all));
  const start = async (env) => { const worker = cluster.fork(env); const [{ port }] = await once(worker, 'listening'); return Object.assign(worker, { port }); };
  const get = (port, path = '/') => new Promise((resolve) => http.get({ host: '127.0.0.1', port, path, agent: false }, (response) => response.on('data', (id) => resolve(String(id)))).on('error', ({ code }) => resolve(code)));
  if (cluster.isPrimary) (async () => { ${primary} })();
  else {
    http.createServer(({ url }, response) => (url === '/exit' ? process.exit(3) : response.end(String(cluster.worker.id)))).listen({ port: ${port}, exclusive: 'OWN' in process.env });
    process.on('message', (message) => (message === 'leave' ? cluster.worker.disconnect() : process.send([message, cluster.isWorker])));
  }`;

test.each(
  Object.entries({
    'workers share a port and take turns': `const [a, b, own] = [await start(), await start(), cluster.fork({ OWN: 1 })]; await once(own, 'online'); const ids = [];
      for (let n = 0; n < 4; n++) ids.push(await get(a.port)); log(a.port === b.port, ids.sort(), Object.keys(cluster.workers));
      own.process.kill(); await once(own, 'exit'); cluster.disconnect(async () => log(await get(a.port)));`,
    'the primary sees the life of a worker': `for (const name of ['fork', 'online', 'listening', 'message', 'disconnect', 'exit']) cluster.on(name, (worker) => log(name, worker.id));
      const worker = await start(); worker.send('echo'); log((await once(worker, 'message'))[0]); worker.send('leave');
      await once(worker, 'disconnect'); cluster.removeAllListeners('exit'); log(await once(worker, 'exit'), worker.exitedAfterDisconnect, worker.isDead(), cluster.workers);`,
    'a worker that dies breaks its connections and can be replaced': `const first = await start(); const exited = once(first, 'exit');
      log(await get(first.port, '/exit'), await exited, first.exitedAfterDisconnect); const second = await start(); log(await get(second.port));
      second.process.kill('SIGKILL'); log(await once(second, 'exit'));`,
  }),
)('as in Node: %s', (_name, primary) => expectAsInNode(program(primary)));

test('other hosts reach the workers, which end with their primary', async () => {
  const entry = join(projectWith({ 'main.cjs': program('await start(); await start();', 80) }), 'main.cjs');
  const seen = await resultOf(async (sim) => {
    const server = sim.host('server', entry);
    await server.listening(80);
    await sim.sleep(100);
    const get = (name: string) =>
      sim.host(name, () =>
        fetch('http://server').then(
          (response) => response.text(),
          () => 'down',
        ),
      ).finished;
    const ids = [await get('a'), await get('b')];
    await server.stop();
    return [...ids, await get('c')];
  });
  expect(seen).toEqual(['1', '2', 'down']);
});
