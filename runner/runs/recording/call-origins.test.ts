/** The lines and requests of events and steps, behind pools, queues, timers and promises. */
// @own-process It prints a promise, and a package in another test may use AsyncLocalStorage.
import { basename } from 'node:path';
import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { faultBefore } from '../../../faults/step-actions.js';
import type { Step } from '../../../src/core/steps.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { simulation } from '../../../src/node/simulation.js';
import { SCHEMA } from '../../../src/servers/postgres/fixtures/clients.js';
import { postgres } from '../../../src/servers/postgres/server.js';
import { redis } from '../../../src/servers/redis/server.js';
import { simulate } from '../../../src/sim/simulate.js';
import { plainCase } from '../../../src/simulation-api/discovery.js';
import type { SimulationProgram } from '../../../src/simulation-api/sim.js';
import { programs, recorded } from '../../fixtures/recorded.js';

const textOf = ({ body }: TraceEvent): string => ('body' in body ? String(body.body) : '');
const lineOf = ({ source = '' }: Pick<TraceEvent, 'source'>): string => basename(source);
const served = (trace: readonly TraceEvent[], host: string): readonly TraceEvent[] =>
  trace.filter(({ node, body }) => node === host && body.type === 'handle');

test('a statement has its own line and request, through a new, an idle and a full pool, and through the queue of a client', async () => {
  const file = programs({
    'app.js': `const pool = new (require('pg').Pool)({ host: 'db', user: 'postgres', max: 2 });
      require('express')().use(require('express').json()).post('/:name', async ({ params: { name } }, response) => {
        await pool.query('select 3, $1::text', [name]);
        await Promise.all([
          pool.query('select 5, $1::text', [name]),
          pool.query('select 6, $1::text', [name]),
        ]);
        const client = await pool.connect();
        await Promise.all([
          client.query('select 10, $1::text', [name]),
          client.query('select 11, $1::text', [name]),
        ]);
        client.release();
        console.log(Promise.resolve(name));
        response.end();
      }).listen(80);`,
  });
  const { trace } = await recorded(async (sim) => {
    await sim.host('db', postgres({ schema: SCHEMA })).ready;
    await sim.host('app', file('app.js')).listening();
    const init = { method: 'POST', body: '{}', headers: { 'content-type': 'application/json' } };
    await sim.host('client', () => Promise.all(['a', 'b', 'c', 'd'].map((name) => fetch(`http://app/${name}`, init)))).finished;
  });
  const statements = served(trace, 'db');
  expect(statements).toHaveLength(20);
  const seen = statements.map((event) => `${lineOf(event)} ${textOf(trace[event.within ?? -1] ?? event)}`);
  const valuesOf = ({ body }: TraceEvent): string => ('values' in body ? String(body.values) : '');
  expect(seen).toEqual(statements.map((event) => `app.js:${/\d+/.exec(textOf(event))?.[0]} POST /${valuesOf(event)}`));
});

/** Sends a statement as postgres.js does. It has a connection for each value. */
const TWO_STEPS = `const { serialize: to } = require('pg-protocol');
  const connect = (path) => new Promise((resolve) => {
    const socket = require('net').connect(5432, 'db').on('data', (data) => data.includes('Z\\0\\0\\0') && resolve([path, socket]));
    socket.write(to.startup({ user: 'postgres' }));
  });
  module.exports = Promise.all(['/a', '/b'].map(connect)).then((sockets) => ({
    query: (text, values) => new Promise((resolve) => {
      const socket = new Map(sockets).get(values[0]);
      socket.write(Buffer.concat([to.parse({ text }), to.flush()]));
      socket.once('data', () => socket.once('data', resolve).write(Buffer.concat([to.bind({ values }), to.execute(), to.sync()])));
    }),
  }));`;

test.each([
  ['a driver that binds after a round trip', "require('./node_modules/two-steps')"],
  ['TypeORM', "new (require('typeorm').DataSource)({ type: 'postgres', url }).initialize()"],
])('a statement has its line and request through %s, including one that is returned and not awaited', async (_name, client) => {
  const file = programs({
    'src/node_modules/two-steps/index.js': TWO_STEPS,
    'src/app.js': `const url = 'postgres://postgres@db/postgres', ready = ${client};
      async function work(db, path) {
        await db.query('select 3, $1::text', [path]);
        return db.query('select 4, $1::text', [path]);
      }
      require('http').createServer(async ({ url }, response) => { await work(await ready, url); response.end() }).listen(80);`,
  });
  const { trace } = await recorded(async (sim) => {
    await sim.host('db', postgres({ schema: SCHEMA })).ready;
    await sim.host('app', file('src/app.js')).listening();
    await Promise.all([fetch('http://app/a'), fetch('http://app/b')]);
  });
  const statements = served(trace, 'db').filter((event) => /^select \d/.test(textOf(event)));
  const seen = statements.map((event) => `${event.observed?.request} ${lineOf(event)} ${textOf(trace[event.within ?? -1] ?? event)}`);
  expect(seen.sort()).toEqual(
    [3, 4].flatMap((line) => ['/a', '/b'].map((path) => `select ${line}, '${path}'::text app.js:${line} GET ${path}`)),
  );
});

test('statements that one helper sends in the same turn have the lines of its callers', async () => {
  const file = programs({
    'app.js': `const pool = new (require('pg').Pool)({ host: 'db', user: 'postgres' });
      const query = (sql) => pool.query(sql);
      Promise.all([query('select 3'),
        query('select 4')]).then(() => pool.end());`,
  });
  const { trace } = await recorded(async (sim) => {
    await sim.host('db', postgres({ schema: SCHEMA })).ready;
    await sim.host('app', file('app.js')).finished;
  });
  expect(
    served(trace, 'db')
      .map((event) => `${textOf(event)} ${lineOf(event)}`)
      .sort(),
  ).toEqual(['select 3 app.js:3', 'select 4 app.js:4']);
});

test('a Redis command has its line, also if it waited for the connection', async () => {
  const file = programs({
    'app.js': `const redis = new (require('ioredis'))({ host: 'cache' });
      redis.set('2', 'x');
      redis.get('3').then(async () => {
        await redis.incr('4');
        redis.disconnect();
      });`,
  });
  const { trace } = await recorded(async (sim) => {
    await sim.host('cache', redis()).listening();
    await sim.host('app', file('app.js')).finished;
  });
  const commands = served(trace, 'cache').filter((event) => /^(?:set|get|incr) /.test(textOf(event)));
  expect(commands.map(lineOf)).toEqual(['app.js:2', 'app.js:3', 'app.js:4']);
});

const SHOP = `import { writeFileSync } from 'node:fs';
  import { writeFile } from 'node:fs/promises';
  import { setTimeout as sleep } from 'node:timers/promises';
  const note = (text: string): string => text;
  await sleep(20);
  await fetch('http://bank/charge');
  await writeFile('paid', note('yes'));
  for (let turn = 0; turn < 2; turn++) writeFileSync('log', 'usual');
  writeFileSync('log', 'rare');`;

const shop =
  (path: string): SimulationProgram =>
  async (sim) => {
    await sim.host('bank', path.replace('shop.ts', 'bank.js')).listening();
    await Promise.race([sim.host('shop', path).finished, sim.sleep(1_000)]);
  };
const BANK = "require('http').createServer((_, response) => response.end()).listen(80)";

async function stepsOf(program: SimulationProgram): Promise<readonly (Step & { readonly place: string })[]> {
  const scenario = simulation('steps', program);
  const steps: (Step & { place: string })[] = [];
  await simulate(plainCase(scenario), { scenario, faults, onStep: (step) => steps.push({ ...step, place: step.site?.() ?? '' }) });
  return steps.filter(({ host }) => host === 'shop');
}

test('steps with one label have different sites on different lines', async () => {
  const steps = await stepsOf(shop(programs({ 'shop.ts': SHOP, 'bank.js': BANK })('shop.ts')));
  const [first, second, third] = steps.filter(({ step }) => step.endsWith('> write app/log'));
  expect(third?.step).toBe(first?.step);
  expect(second?.place).toBe(first?.place);
  expect(third?.place).not.toBe(first?.place);
});

test.each([
  ['timer 20 ms', 'shop.ts:5'],
  ['send GET /charge to bank', 'shop.ts:6'],
  ['open app/paid', 'shop.ts:7'],
  ['write app/paid', 'shop.ts:7'],
])('a fault before "%s" names %s', async (operation, line) => {
  const program = shop(programs({ 'shop.ts': SHOP, 'bank.js': BANK })('shop.ts'));
  const step = (await stepsOf(program)).find((one) => one.step.endsWith(`> ${operation}`))?.step ?? '';
  const fault = faultBefore({ host: 'shop', step, occurrence: 1 }, { action: 'isolate', durationMicros: 1 });
  const { trace } = await recorded(program, { faults: [fault], chaosMicros: 10_000_000 });
  expect(lineOf(trace.find(({ body }) => body.type === 'fault') ?? {})).toBe(line);
});

test('a statement names the line that states it, through two helpers of which one is called only once', async () => {
  const file = programs({
    'app.js': `const pool = new (require('pg').Pool)({ host: 'db', user: 'postgres' });
      const all = async (sql) => (await pool.query(sql)).rows;
      const one = async (sql) => (await all(sql))[0];


      (async () => {
        await one('select 7 as line');
        await all('select 8 as line');
        await pool.end();
      })();`,
  });
  const { trace } = await recorded(async (sim) => {
    await sim.host('db', postgres({ schema: SCHEMA })).ready;
    await sim.host('app', file('app.js')).finished;
  });
  expect(served(trace, 'db').map(lineOf)).toEqual(['app.js:7', 'app.js:8']);
});

test('a statement that waits behind another keeps its request while a later request overtakes it', async () => {
  const file = programs({
    'app.js': `const pool = new (require('pg').Pool)({ host: 'db', user: 'postgres' });
      require('http').createServer(async ({ url }, response) => {
        const client = await pool.connect();
        await Promise.all([
          client.query('select pg_sleep($1), $2::text', [url === '/a' ? 2 : 0, url]),
          client.query('select 6, $1::text', [url]),
        ]);
        response.end();
      }).listen(80);`,
  });
  const { trace } = await recorded(async (sim) => {
    await sim.host('db', postgres({ schema: SCHEMA })).ready;
    await sim.host('app', file('app.js')).listening();
    await Promise.all([fetch('http://app/a'), sim.sleep(500).then(() => fetch('http://app/b'))]);
  });
  const queued = served(trace, 'db').filter((event) => textOf(event).startsWith('select 6'));
  expect(queued.map((event) => `${event.observed?.request} ${lineOf(event)} ${textOf(trace[event.within ?? -1] ?? event)}`)).toEqual([
    "select 6, '/b'::text app.js:6 GET /b",
    "select 6, '/a'::text app.js:6 GET /a",
  ]);
});
