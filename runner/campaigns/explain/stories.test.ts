/** What the report of a failure says about small systems, each with one known cause. */
// @module-tag slow
import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { faultBefore, type StepAction } from '../../../faults/step-actions.js';
import { faultsSentence } from '../../../reports/explanation-text.js';
import { logsText } from '../../../reports/logs.js';
import { plainLog } from '../../../reports/plain-log.js';
import { Happenings } from '../../../reports/story/happenings.js';
import type { FaultDraw } from '../../../src/core/run.js';
import type { Step } from '../../../src/core/steps.js';
import { encodeEvent } from '../../../src/core/trace.js';
import { simulation } from '../../../src/node/simulation.js';
import { SCHEMA } from '../../../src/servers/postgres/fixtures/clients.js';
import { postgres } from '../../../src/servers/postgres/server.js';
import { redis } from '../../../src/servers/redis/server.js';
import { simulate } from '../../../src/sim/simulate.js';
import { plainCase } from '../../../src/simulation-api/discovery.js';
import type { HostContext, SimulationProgram } from '../../../src/simulation-api/sim.js';
import { draw } from '../../cases/draw.js';
import { programs } from '../../fixtures/recorded.js';
import { prepareHere, rerunHere, runHere } from '../../testing/run-here.js';
import { explainByReruns } from './explain-by-reruns.js';
import { Budgeted } from '../../runs/reruns.js';

type Placed = readonly (readonly [host: string, operation: string, action: StepAction])[];

/** Runs the program with faults before the first steps that contain these words. Paths in the text are cut to their file names. */
async function report(
  program: SimulationProgram,
  placed: Placed = [],
  work = Infinity,
  timed: readonly FaultDraw[] = [],
  failsOnCrash = true,
) {
  const scenario = simulation('story', { failsOnCrash }, program);
  await prepareHere(scenario);
  const plain = plainCase(scenario);
  const base = {
    ...plain,
    chaosMicros: 30_000_000,
    workload: draw(0, scenario, { faults }).workload,
    limits: { ...plain.limits, simMicros: 1e9 },
  };
  const drawn: FaultDraw[] = [...timed];
  for (const [host, operation, action] of placed) {
    const steps: Step[] = [];
    await simulate({ ...base, faults: drawn }, { scenario, faults, onStep: (step) => steps.push(step) });
    const step = steps.find((one) => one.host === host && one.step.split(' > ')[1]?.includes(operation));
    if (step === undefined) throw new Error(`${host} has no step ${operation}`);
    drawn.push(faultBefore(step, { action, durationMicros: 1_000 }, drawn.length + 1));
  }
  const failing = { ...base, faults: drawn };
  const { run, trace } = await runHere(failing, { scenario, faults, record: true });
  const runs = new Budgeted((variation, record, limit) => rerunHere(failing, { scenario, faults, record, ...variation }, limit), work);
  const explanation = await explainByReruns({ run, trace }, runs);
  const text = plainLog(run, trace, { explanation })
    .join('\n')
    .replace(/\S*project\//g, (path) => (path.startsWith('(') ? '(' : ''))
    .replace(/ +/g, ' ');
  const [story = '', failingSide = '', passingSide = ''] = text.split(/\nIt passes|\nand the passing one/);
  return { run, trace, explanation, story, failingSide, passingSide };
}

const COUNTER = `let value = '0';
  require('http').createServer((request, response) => {
    if (request.method === 'GET') return response.end(value);
    request.on('data', (body) => (value = String(body))).on('end', () => response.writeHead(201).end('{"password":"hunter22"}'));
  }).listen(80);`;

const lostUpdate =
  (server: string): SimulationProgram =>
  async (sim) => {
    await sim.host('server', server).listening();
    const read = async (): Promise<number> => Number(await (await fetch('http://server/count?api_key=abcdef123')).text());
    const headers = { authorization: 'Bearer abcdef123456' };
    const add = async () => fetch('http://server/count', { method: 'PUT', headers, body: String((await read()) + 1) });
    const together = (host: HostContext) => host.sleep(1_000 - sim.now()).then(add);
    await Promise.all(['ann', 'ben'].map((name) => sim.host(name, together).finished));
    sim.assert((await sim.host('reader', read).finished) === 2, 'an increment is lost');
  };

test('a lost update over HTTP shows both reads with their bodies, and the run with the other order', async () => {
  const { story, failingSide, passingSide, trace } = await report(lostUpdate(programs({ 'counter.js': COUNTER })('counter.js')));
  expect(story.match(/handles GET \/count\?api_key=\*\*\* from (?:ann|ben) -> 200 0/g)).toHaveLength(2);
  expect(story.match(/handles PUT \/count 1 from \w+ -> 201 \{"password":"\*\*\*"\}/g)).toHaveLength(2);
  expect(story).toContain('got in between this request of');
  expect(failingSide).toMatch(/^ if GET \S+ from \w+ reaches server .* later/);
  expect(passingSide).toContain('handles PUT /count 2');
  expect(story + failingSide + passingSide).not.toMatch(/abcdef123|hunter22/);
  expect(trace.map(({ observed }) => observed?.headers?.['authorization']).filter(Boolean)).toEqual(['***', '***']);
});

test('an explanation says when its budget has run out, and still tells the run', async () => {
  const { explanation, story } = await report(lostUpdate(programs({ 'counter.js': COUNTER })('counter.js')), [], -1);
  expect(explanation.outOfBudget).toMatch(/ran out before finding the nearest passing run/);
  expect(explanation.story?.parting).toBeUndefined();
  expect(story).toContain('handles PUT');
});

const BANK = `const pool = new (require('pg').Pool)({ host: 'db', user: 'postgres' });
  require('http').createServer(async (request, response) => {
    await pool.query('update t set v = v - $1 where k = 1', [5]);
    await pool.query('update t as second set v = v + $1 where k = 2', [5]);
    response.end();
  }).listen(80);`;

test('a lost update that db.query finds is shown, although its requests end with a write to another table', async () => {
  const server = `const pool = new (require('pg').Pool)({ host: 'db', user: 'postgres' });
    require('http').createServer(async (request, response) => {
      const { rows } = await pool.query('select n from counter');
      await pool.query('update counter set n = $1', [rows[0].n + 1]);
      await pool.query('insert into audit values (1)');
      response.end();
    }).listen(80);`;
  const app = programs({ 'app.js': server })('app.js');
  const { story } = await report(async (sim) => {
    const db = sim.host('db', postgres({ schema: 'create table counter as select 0 as n; create table audit (n int)' }));
    await db.ready;
    await sim.host('app', app).listening();
    const together = (host: HostContext) => host.sleep(1_000 - sim.now()).then(() => fetch('http://app'));
    await Promise.all(['ann', 'ben'].map((name) => sim.host(name, together).finished));
    sim.assert(db.query('select from counter where n = 2').length === 1, 'an increment is lost');
  });
  expect(story).toMatch(/read table counter, another request has written to it/);
});

test('a lost update is shown although its requests read another row before they write', { tags: 'full' }, async () => {
  const server = `const pool = new (require('pg').Pool)({ host: 'db', user: 'postgres' });
    require('http').createServer(async (request, response) => {
      const { rows } = await pool.query('select v from t where k = 1');
      await pool.query('select v from t where k = 2');
      await pool.query('update t set v = $1 where k = 1', [rows[0].v + 1]);
      response.end();
    }).listen(80);`;
  const app = programs({ 'app.js': server })('app.js');
  const { story } = await report(async (sim) => {
    await sim.host('db', postgres({ schema: SCHEMA })).ready;
    await sim.host('app', app).listening();
    const together = (host: HostContext) => host.sleep(1_000 - sim.now()).then(() => fetch('http://app'));
    await Promise.all(['ann', 'ben'].map((name) => sim.host(name, together).finished));
    sim.assert(false, 'an increment is lost');
  });
  expect(story).toMatch(/read table t, another request has written to it/);
});

test('a kill shows the interrupted request with its statements, and only the fault that is needed', async () => {
  const bank = programs({ 'bank.js': BANK })('bank.js');
  const { story, passingSide, explanation } = await report(
    async (sim) => {
      const db = sim.host('db', postgres({ schema: SCHEMA }));
      await db.ready;
      await sim.host('bank', bank, { restart: 'always' }).listening();
      await sim.host('client', () => fetch('http://bank/transfer', { method: 'POST' }).catch(() => undefined)).finished;
      sim.assert(db.query<{ sum: string }>('select sum(v)::text from t')[0]?.sum === '30', 'money is lost');
    },
    [
      ['bank', 'receive POST', 'pause'],
      ['bank', 'send update t as', 'kill'],
    ],
  );
  expect(faultsSentence(explanation)).toBe('it needs crash/kill on bank, but not the other one');
  expect(story).toContain('request 1: handles POST /transfer from client');
  expect(story).toContain('[1] runs for bank: update t set v = v - 5 where k = 1 -> UPDATE 1 (bank.js:3)');
  expect(story).toMatch(/is killed .* \(bank\.js:4\)\n - in flight: request 1, after 1 statement; 1 write outside of a transaction/);
  expect(passingSide).toContain('set v = v + 5 where k = 2');
});

test.each([
  ['its client disconnects', 'await client.end()'],
  ['the server ends its session', "await client.query('set idle_in_transaction_session_timeout = 100')"],
  [
    'its commit fails',
    "await client.query('create table u (k int unique initially deferred); insert into u values (1), (1)'); await client.query('commit')",
  ],
])('a transaction is not open any more when %s', async (_name, last) => {
  const file = programs({
    'app.js': `const client = new (require('pg').Client)({ host: 'db', user: 'postgres' }).on('error', String);
      setInterval(String, 60_000);
      client.connect().then(async () => {
        await client.query('begin');
        await client.query('update t set v = 1 where k = 1');
        ${last};
      }).catch(String);`,
  });
  const { story, explanation } = await report(async (sim) => {
    await sim.host('db', postgres({ schema: SCHEMA })).ready;
    await sim.host('app', file('app.js')).finished;
  });
  expect(story).not.toContain('keeps transaction');
  expect(explanation.story?.bars.map(({ kind, to }) => [kind, to > 0])).toEqual([['transaction', true]]);
});

test('a deadlock of the application shows who waits for whom, with bars for the transaction and the wait', async () => {
  const file = programs({
    'app.js': `const pool = new (require('pg').Pool)({ host: 'db', user: 'postgres' });
      pool.connect().then(async (client) => {
        await client.query('begin');
        await client.query('update t set v = 1 where k = 1');
        await pool.query('update t set v = 2 where k = 1');
      });`,
  });
  const { story, explanation } = await report(async (sim) => {
    await sim.host('db', postgres({ schema: SCHEMA })).ready;
    await sim.host('app', file('app.js')).finished;
  });
  expect(story).toMatch(/app keeps transaction 1 open; its last statement was update t set v = 1 .* since \d.* \(app\.js:4\)/);
  expect(story).toMatch(/db makes app wait for app in transaction 1: update t set v = 2 .* since \d.* \(app\.js:5\)/);
  expect(explanation.story?.bars.map(({ kind, to }) => `${kind} ${to}`)).toEqual(['transaction -1', 'lock-wait -1']);
});

test.each([
  ['power-loss', true],
  ['kill', false],
] as const)('a transaction whose client has died of a %s is named if it still blocks others', async (action, isNamed) => {
  const file = programs({
    'app.js': `const client = new (require('pg').Client)({ host: 'db', user: 'postgres' });
      setInterval(String, 60_000);
      client.connect().then(async () => {
        await client.query('begin');
        await client.query('update t set v = 1 where k = 1');
        await new Promise((resolve) => setTimeout(resolve, 1000));
        await client.query('commit');
      });`,
  });
  const { story } = await report(
    async (sim) => {
      await sim.host('db', postgres({ schema: SCHEMA })).ready;
      sim.host('first', file('app.js'));
      await sim.sleep(500);
      await sim.host('second', file('app.js')).finished;
    },
    [['first', 'send commit', action]],
  );
  expect(story).toContain('At the end:');
  expect(story.includes('db keeps transaction 1 and its locks, although that process of first has been dead')).toBe(isNamed);
});

test('a key that expires between two commands of a request', async () => {
  const file = programs({
    'app.js': `const redis = new (require('ioredis'))({ host: 'cache', password: 'hunter22' });
      (async () => {
        await redis.set('left', 3, 'PX', 50);
        await redis.get('left');
        await new Promise((resolve) => setTimeout(resolve, 60));
        await redis.decr('left');
        process.exit((await redis.pttl('left')) === -1 ? 0 : 1);
      })();`,
  });
  const { story, trace } = await report(async (sim) => {
    await sim.host('cache', redis()).listening();
    sim.assert((await sim.host('app', file('app.js')).finished) !== 0, 'the key has no TTL');
  });
  expect(story).toMatch(
    /get left -> "3" \(app\.js:4\)\n.* the key left expires\n.* decr left -> -1 \(app\.js:6\)\n - since app read key left, the key has expired/,
  );
  expect(trace.map(({ observed }) => observed?.request).join()).toMatch(/auth \*\*\*/i);
});

test('an expired key shows the script that has renewed it last', async () => {
  const file = programs({
    'app.js': `const redis = new (require('ioredis'))({ host: 'cache' });
      (async () => {
        await redis.set('lock', 'me', 'PX', 5000);
        await redis.eval("redis.call('get', KEYS[1]) return redis.call('pexpire', KEYS[1], 50)", 1, 'lock');
        await new Promise((resolve) => setTimeout(resolve, 60));
        await redis.set('lock', 'other', 'NX');
        process.exit(0);
      })();`,
  });
  const { story } = await report(async (sim) => {
    await sim.host('cache', redis()).listening();
    await sim.host('app', file('app.js')).finished;
    sim.assert(false, 'the lock has two holders');
  });
  expect(story).toMatch(/a script \(pexpire lock 50\).*\n.* the key lock expires/);
});

test('a power loss names the writes that were not synced, and not those that were', async () => {
  const file = programs({
    'app.js': `const fs = require('fs');
      console.log(fs.existsSync('state') ? fs.readFileSync('state', 'utf8') : 'nothing');
      fs.writeFileSync('safe', 'yes', { flush: true });
      fs.writeFileSync('state', 'saved');
      setInterval(() => undefined, 100);`,
  });
  const { story, trace } = await report(
    async (sim) => {
      const app = sim.host('app', file('app.js'));
      await sim.sleep(1_000);
      sim.assert(
        app.logs.slice(1).every((line) => line === 'saved'),
        'the state is lost',
      );
    },
    [['app', 'timer', 'power-loss']],
  );
  expect(story).toMatch(/loses power .*\n - not synced: writes to app\/state \(app\.js:4\)\n.* app loses unsynced data\n/);
  expect(logsText(trace)).toMatch(/\d\.\d{6} s {2}app {2}nothing\n.* -- is killed: power loss.*\n.* -- starts again\n.* app {2}nothing\n$/);
});

test.each([
  ['sync', 'writes to app/log (app.js:6)'],
  ['truncate', 'renames app/next (app.js:4); writes to app/log (app.js:6)'],
])('a power loss before a %s shows it as unfinished, and as having no effect', async (verb, unsynced) => {
  const file = programs({
    'app.js': `const fs = require('fs');
      console.log('ready');
      require('http').createServer((request, response) => {
        fs.writeFileSync('next', 'state'); fs.renameSync('next', 'state');
        const log = fs.openSync('log', 'a');
        fs.writeSync(log, 'entry');
        fs.${verb === 'sync' ? 'fsyncSync' : 'ftruncateSync'}(log);
        response.end();
      }).listen(80);`,
  });
  const { story } = await report(
    async (sim) => {
      await sim.host('app', file('app.js')).listening();
      const hasResponse = await sim.host('client', () =>
        fetch('http://app', { signal: AbortSignal.timeout(500) }).then(Boolean, () => false),
      ).finished;
      await sim.sleep(1_000);
      sim.assert(hasResponse, 'no response');
    },
    [['app', verb, 'power-loss']],
  );
  expect(story).toMatch(new RegExp(`begins to ${verb} app/log, but does not finish .*\\n.*before its ${verb} of app/log takes effect`));
  expect(story).not.toContain(`${verb}s app/log`);
  expect(/not synced: .*/.exec(story)?.[0]).toContain(unsynced);
});

test('a write that was not synced comes with the rename and the truncation that relied on it', async () => {
  const file = programs({
    'app.js': `const fs = require('fs');
      console.log(fs.existsSync('state') ? fs.readFileSync('state', 'utf8') : 'nothing');
      const log = fs.openSync('log', 'a');
      fs.writeFileSync('next', 'saved');
      fs.renameSync('next', 'state');
      fs.fsyncSync(fs.openSync('.', 'r'));
      fs.ftruncateSync(log);
      fs.fsyncSync(log);
      for (const name of 'abcdefghij') fs.writeFileSync(name, 'other', { flush: true });
      setInterval(() => undefined, 100);`,
  });
  const { story } = await report(
    async (sim) => {
      const app = sim.host('app', file('app.js'));
      await sim.sleep(1_000);
      sim.assert(
        app.logs.slice(1).every((line) => line === 'saved'),
        'it is lost',
      );
    },
    [['app', 'timer', 'power-loss']],
  );
  expect(story).toMatch(/writes to app\/next .*\n.*renames app\/next .*\n.*truncates app\/log .*loses power/s);
});

test('a kill that loses no data does not name unsynced writes', async () => {
  const file = programs({
    'app.js': `require('fs').appendFileSync('starts', '.');
      console.log(require('fs').readFileSync('starts', 'utf8'));
      setInterval(() => undefined, 100);`,
  });
  const { story } = await report(
    async (sim) => {
      const app = sim.host('app', file('app.js'));
      await sim.sleep(1_000);
      sim.assert(!app.logs.includes('..'), 'it has started twice');
    },
    [],
    Infinity,
    [{ id: 'crash/kill-process', label: 'kill', params: { nodes: ['app'], startMicros: 300_000, durationMicros: 1_000 } }],
  );
  expect(story).toContain('is killed');
  expect(story).not.toContain('not synced');
});

test('the logs show the stack of a printed error, which is no part of the stored trace', async () => {
  const file = programs({
    'app.js': `function pay() { console.error(new Error('declined')); }
      pay();
      console.log('next');`,
  });
  const { trace } = await report(async (sim) => {
    await sim.host('app', file('app.js')).finished;
    sim.assert(false, 'it fails');
  });
  expect(logsText(trace)).toMatch(/app {2}Error: declined\n.* app {6}at pay \(\S*app\.js:1:\d+\)\n(?:.* app {6}at .*\n)*.* app {2}next\n/);
  expect(trace.map(encodeEvent).join('')).not.toContain('at pay');
});

test('a stall does not take a response for something that the waiting host sent', async () => {
  const file = programs({
    'client.mjs': "export default async (host) => { await host.request('server', 1); await new Promise(() => undefined); };",
  });
  const { default: client } = await import(file('client.mjs'));
  const { story } = await report(async (sim) => {
    sim.host('server', (host) => host.handle(() => 1));
    await sim.host('client', client).finished;
  });
  expect(story).toContain('client awaits a promise');
  expect(story).not.toContain('last sent client');
});

const reportWithCrashes = (program: SimulationProgram) => report(program, [], Infinity, [], false);

test('a stall names the line that waits, the last progress and the errors of a restarted host', async () => {
  const file = programs({
    'worker.js': `setInterval(() => console.log('alive'), 1000);
      (async () => {
        console.log('job 1 done');
        await new Promise(() => undefined);
      })();`,
    'flaky.js': "setTimeout(() => { throw new Error('no configuration'); }, 10);",
  });
  const { story } = await reportWithCrashes(async (sim) => {
    const worker = sim.host('worker', file('worker.js'));
    sim.host('flaky', file('flaky.js'), { restart: 'always' });
    await sim.eventually('two jobs are done', () => worker.logs.includes('job 2 done'), { withinMs: 10_000 });
  });
  expect(story).toContain('worker prints job 1 done (worker.js:3)');
  expect(story).toMatch(/flaky throws Error: no configuration \(flaky\.js:1\)\n - this happens \d+ times/);
  expect(story).toMatch(/worker awaits a promise since 0\.\d+ s, for \d+ s \(worker\.js:4\)/);
  expect(story).toMatch(/\d+ times: worker prints alive/);
});

test.each([
  ["throw new Error('no configuration')", /^app failed at each of its last 20 starts: Error: no configuration\n/],
  [
    "console.error('no configuration'); process.exit(2)",
    /^app failed at each of its last 20 starts: exit code 2, after printing "no configuration"/,
  ],
])('a program that fails at every start ends the run: %s', async (source, reason) => {
  const app = programs({ 'app.js': source })('app.js');
  const { run } = await reportWithCrashes((sim) => sim.host('app', app, { restart: 'always' }).listening());
  expect(run.verdict).toBe('crash');
  expect(run.reason).toMatch(reason);
});

test('a program that fails until its database is there goes on restarting', async () => {
  const app = programs({ 'app.js': "require('net').connect(6379, 'cache', () => process.exit(0))" })('app.js');
  const { run, trace } = await reportWithCrashes(async (sim) => {
    const { finished } = sim.host('app', app, { restart: 'on-failure' });
    await sim.sleep(50_000);
    sim.host('cache', redis());
    await finished;
  });
  expect(trace.filter(({ body }) => body.type === 'crash').length).toBeGreaterThan(20);
  expect(run.verdict).toBe('pass');
});

test('a message that was held long ago is shown with the crash that it causes', async () => {
  const path = programs({
    'receiver.js': `require('dgram').createSocket('udp4').on('message', (data) => { if (String(data) === 'fatal') throw new Error('boom'); }).bind(9);`,
    'sender.js': `const socket = require('dgram').createSocket('udp4');
      process.argv.slice(2).forEach((text, nth) => setTimeout(() => socket.send(text, 9, 'receiver'), 100 * nth + 100));`,
  });
  const { story } = await report(async (sim) => {
    sim.host('receiver', path('receiver.js'));
    sim.host('early', path('sender.js'), { args: ['fatal'] });
    sim.hold('early', 'receiver');
    sim.host('late', path('sender.js'), { args: [...'abcdefghijklmnopqrstuvwxyz'] });
    await sim.sleep(9_100);
    sim.release('early', 'receiver');
    await sim.sleep(1_000);
  });
  expect(story).toMatch(/early sends receiver the datagram .*fatal.*\n - held for 9 s/);
});

test('a copy of a message is called a copy, and its handler is not said to give no response', async () => {
  const params = {
    startMicros: 0,
    durationMicros: 10_000_000,
    rate: { numerator: 1, denominator: 1 },
    among: ['store', 'shop'],
    copies: 1,
    spreadMicros: 500_000,
  };
  const { story } = await report(
    async (sim) => {
      let handled = 0;
      sim.host('store', (host) => host.handle(() => sim.assert(++handled < 2, 'it is handled twice')));
      await sim.host('shop', (host) => host.request('store', 'order')).finished;
      await sim.sleep(1_000);
    },
    [],
    Infinity,
    [{ id: 'network/duplicate', label: 'copies', params }],
  );
  expect(story).toContain('duplicated by network/duplicate');
  expect(story).not.toMatch(/held for|no response/);
});

test('a request that is refused does not count as the same request to another host', async () => {
  const server = programs({ 'server.js': `require('http').createServer((_, response) => response.end('fine')).listen(80);` })('server.js');
  const { story } = await report(async (sim) => {
    const [down, up] = [sim.host('down', server), sim.host('up', server)];
    await Promise.all([down.listening(), up.listening()]);
    await (await fetch('http://up/')).text();
    await down.stop();
    await Promise.allSettled([fetch('http://down/'), fetch('http://up/')]);
    sim.assert(false, 'one is missing');
  });
  expect(story).toMatch(/test gets no response from down/);
});

test('a message that has the id of the failure is shown, even if its line ends before that', async () => {
  const path = programs({
    'receiver.js': `require('dgram').createSocket('udp4').bind(9);`,
    'sender.js': `const socket = require('dgram').createSocket('udp4');
      const send = (nth) => socket.send('\\x01' + JSON.stringify({ padding: 'x'.repeat(200), id: 'item-' + nth }) + '\\x02{}', 9, 'receiver');
      for (let nth = 0; nth < 40; nth++) setTimeout(send, 100 + 10 * nth, nth);`,
  });
  const { story } = await report(async (sim) => {
    sim.host('receiver', path('receiver.js'));
    sim.host('sender', path('sender.js'));
    await sim.sleep(1_000);
    sim.assert(false, 'item-3 is lost');
  });
  expect(story).toMatch(/sender sends receiver the datagram \.\{"padding".*\n - the rest of it contains item-3/);
});

test('a check of the output of a host shows that output, however much has happened since', async () => {
  const path = programs({
    'quiet.js': `console.log('the total is 7'); setInterval(() => {}, 1000);`,
    'noisy.js': `let nth = 0; setInterval(() => console.log('round', nth++), 10);`,
  });
  const { story } = await report(async (sim) => {
    const quiet = sim.host('quiet', path('quiet.js'));
    sim.host('noisy', path('noisy.js'));
    await sim.sleep(1_000);
    sim.assert(quiet.logs.includes('the total is 8'), 'it is wrong');
  });
  expect(story).toContain('quiet prints the total is 7');
});

test('a timer that a fault has delayed says by how much, and names the fault', async () => {
  const late = {
    id: 'clock/timer-late',
    label: 'late',
    params: { startMicros: 0, durationMicros: 30_000_000, nodes: ['worker'], rate: { numerator: 1, denominator: 1 }, micros: 500_000 },
  };
  const worker = programs({ 'worker.cjs': `for (let nth = 1; nth < 6; nth++) setTimeout(() => {}, nth * 1000);` })('worker.cjs');
  const program: SimulationProgram = async (sim) => {
    await sim.host('worker', worker).finished;
    sim.assert(false, 'it is late');
  };
  const { story } = await report(program, [], 0, [late]);
  expect(story).toMatch(/runs a timer that was set .* ago, .* late.*\n - clock\/timer-late has delayed timers of worker/);
});

test('requests over HTTP/2 have their statuses, even if one write has several responses', async () => {
  const path = programs({
    'h2-server.js': `require('http2').createServer((request, response) => response.writeHead(request.method === 'GET' ? 404 : 201).end()).listen(80);`,
    'h2-client.js': `const session = require('http2').connect('http://server');
      const send = (method) => new Promise((done) => session.request({ ':method': method, ':path': '/a' }).on('close', done).resume().end());
      Promise.all([send('PUT'), send('GET')]).then(() => session.close());`,
  });
  const { story, trace } = await report(async (sim) => {
    await sim.host('server', path('h2-server.js')).listening();
    await sim.host('client', path('h2-client.js')).finished;
    sim.assert(false, 'it is lost');
  });
  expect(story).toContain('handles PUT /a from client -> 201');
  expect(story).toContain('handles GET /a from client -> 404');
  expect(new Happenings(trace).all.filter(({ kind, response }) => kind === 'request' && response !== undefined)).toHaveLength(2);
});

test('a bug within one process shows its timers, aborts and file calls, in the order in which they took effect', async () => {
  const program = `const { open, stat, unlink } = require('node:fs/promises');
    const controller = new AbortController();
    setTimeout(() => controller.abort(new Error('too slow')), 100);
    controller.signal.addEventListener('abort', async () => {
      await (await open('job.lock', 'wx')).close();
      await stat('job.lock');
      await unlink('job.lock');
      await unlink('job.lock');
    });`;
  const worker = programs({ 'worker.cjs': program })('worker.cjs');
  const { story } = await report(async (sim) => {
    sim.host('worker', worker);
    await sim.sleep(1_000);
  });
  const steps = [
    'runs a timer that was set 100 ms ago',
    'aborts a signal: too slow',
    'opens \\S*job.lock for writing',
    'reads the status of',
    'removes \\S*job.lock ',
    'removes \\S*job.lock: ENOENT',
  ];
  expect(story).toMatch(new RegExp(steps.join('.*\\n.*')));
  expect(Object.hasOwn(AbortSignal.prototype, 'dispatchEvent')).toBe(false);
});

test('a story shows the writes to the table that the failed check has read, and one of the later heartbeats', async () => {
  const worker = programs({
    'worker.js': `const client = new (require('pg').Client)({ host: 'db', user: 'postgres' });
      client.connect().then(async () => {
        await client.query('insert into t values (7, 70)');
        for (let beat = 0; beat < 15; beat++) await client.query('update leases set beats = beats + 1');
        await client.end();
      });`,
  })('worker.js');
  const { story } = await report(async (sim) => {
    const db = sim.host('db', postgres({ schema: `${SCHEMA}; create table leases as select 0 as beats` }));
    await db.ready;
    await sim.host('worker', worker).finished;
    sim.assert(db.query('select from t').length === 0, 'a row is left');
  });
  expect(story).toContain('insert into t values (7, 70)');
  expect(story.match(/update leases/g)).toHaveLength(1);
});

test.each([
  ['returns as usual', Infinity, false],
  ['has not returned for much longer', 2, true],
])('a long poll that %s', async (_, responses, isBlamed) => {
  const file = programs({
    'queue.js': `let left = ${responses};
      require('http').createServer((request, response) => left-- > 0 && setTimeout(() => response.end('{}'), 5000)).listen(80);`,
    'worker.js': "(async () => { for (;;) await (await fetch('http://queue/')).text(); })();",
  });
  const { story } = await report(async (sim) => {
    await sim.host('queue', file('queue.js')).listening();
    sim.host('worker', file('worker.js'));
    await sim.eventually('a mail is sent', () => false, { withinMs: 33_000 });
  });
  expect([/no timeout has ended/.test(story), /which has not responded/.test(story)]).toEqual([isBlamed, isBlamed]);
});

test('a key of Redis is named as it was written, and leads from a failed check to its write', async () => {
  const worker = programs({
    'worker.js': `const client = new (require('ioredis'))('redis://cache');
      (async () => {
        await client.set('在庫', 'sold', 'PX', 1);
        for (let beat = 0; beat < 15; beat++) await client.incr('beats');
        client.disconnect();
      })();`,
  })('worker.js');
  const { story } = await report(async (sim) => {
    const cache = sim.host('cache', redis());
    await cache.listening();
    await sim.host('worker', worker).finished;
    await sim.sleep(10);
    sim.assert(cache.command('GET', '在庫') !== null, 'it is gone');
  });
  expect(story).toMatch(/set 在庫 sold[^]*the key 在庫 expires/);
});
