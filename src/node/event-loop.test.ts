/** The event loop of a host has the orders of Node's, and only those. */
// @module-tag slow
// @own-process AsyncLocalStorage changes how every later promise is printed.
import { expect, test } from 'vitest';
import { expectAsInNode, outputsOf } from './fixtures/as-in-node.js';
import { resultOf } from './fixtures/result-of.js';

const TOOLS = `const fs = require('fs'); const crypto = require('crypto'); const note = (name) => () => console.log(name);
  const hash = (rounds, done) => crypto.pbkdf2('word', 'salt', rounds, 16, 'sha256', done);
  const compute = (ms) => { for (const end = Date.now() + ms; Date.now() < end; ); };`;

const ONE_ORDER: Readonly<Record<string, string>> = {
  'after I/O, immediates come before timers':
    "fs.stat('.', () => { setTimeout(note('timer')); setImmediate(note('immediate')); compute(3); });",
  'timers that are due together come before the immediates that they set':
    "setTimeout(() => setImmediate(note('immediate')), 5); setTimeout(note('timer'), 5); compute(10);",
  'an immediate that is set by another waits for the timers that are due':
    "setImmediate(() => { setTimeout(note('timer'), 2); setImmediate(note('inner')); compute(5); }); setImmediate(note('outer'));",
  'microtasks run between immediates': "setImmediate(() => Promise.resolve().then(note('microtask'))); setImmediate(note('immediate'));",
  'close callbacks follow the immediates of their turn':
    "fs.stat('.', () => { new MessageChannel().port1.close(note('close')); setImmediate(() => setImmediate(note('next turn'))); setImmediate(note('immediate')); });",
  "a socket's close follows the immediates of its turn, and a lookup is no microtask": `const net = require('net');
    const server = net.createServer((socket) => socket.once('data', () => { socket.on('close', note('close')).destroy(); setImmediate(note('immediate')); server.close(); }));
    require('dns').promises.lookup('localhost').then(() => { console.log('address'); server.listen(0, '127.0.0.1', () => net.connect(server.address().port, '127.0.0.1').end('x')); });
    (async () => { for (let step = 0; step < 20; step++) await null; console.log('microtasks'); })();`,
  'a socket that nobody reads lets the process end': `const net = require('net'); process.on('exit', note('exit'));
    const server = net.createServer((socket) => socket.end('unread', () => server.close())).listen(0, '127.0.0.1', () => net.connect(server.address().port, '127.0.0.1').end());`,
  'a loop of immediates lets a timer fire':
    "let turn = setImmediate(function next() { turn = setImmediate(next); }); setTimeout(() => note('timer')(clearImmediate(turn)), 20);",
  'a loop of messages lets a timer fire':
    "const { port1, port2 } = new MessageChannel(); port1.on('message', () => port2.postMessage(0)); port2.postMessage(0); setTimeout(() => port1.close(note('timer')), 5);",
  'loops on each clock end': `for (const now of [Date.now, () => +new Date(), () => performance.now(), () => Number(process.hrtime.bigint()) / 1e6, () => process.uptime() * 1e3, () => require('os').uptime() * 1e3]) {
    for (const end = now() + 2; now() < end; ); console.log('later'); }`,
  'Atomics.wait delays the timers of its process': `const start = Date.now(); setTimeout(() => console.log(Date.now() - start >= 50), 1);
    console.log(Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50), Date.now() - start >= 50);`,
  'the thread pool keeps the async context': `const store = new (require('async_hooks').AsyncLocalStorage)();
    store.run('own', () => hash(1, () => crypto.randomBytes(1, () => console.log(store.getStore()))));`,
  'beforeExit comes again after more work, also from a microtask': `let left = 2; process.on('exit', note('exit'));
    process.on('beforeExit', async () => { await null; console.log('beforeExit'); if (left-- > 0) setImmediate(note('work')); });`,
  'what is not referenced lets the process end':
    "setImmediate(() => setImmediate(note('never')).unref()); setTimeout(note('never'), 9999).unref(); fs.watch('.').unref(); process.on('exit', note('exit'));",
  'a port with a listener keeps the process running':
    "const { port1, port2 } = new MessageChannel(); port1.once('message', note('message')); setTimeout(() => port2.postMessage(0), 20).unref();",
  'an interval can change itself': `let left = 2; const interval = setInterval(() => { console.log(interval._destroyed, interval._repeat); if (--left === 0) interval.close(); }, 2);
    clearImmediate(setImmediate(note('never'))); process.on('exit', () => console.log(interval._destroyed));`,
};

test.each(Object.entries(ONE_ORDER))('as in Node: %s', (_name, program) => expectAsInNode(TOOLS + program));

test.each([
  [
    'a timer and an immediate of the main script',
    "setTimeout(note('timer')); setImmediate(note('immediate'));",
    ['immediate timer', 'timer immediate'],
  ],
  ['two short hashes', "hash(1, note('a')); hash(1, note('b'));", ['a b', 'b a']],
  [
    'a slow hash, a fast one and a timer',
    "hash(1e5, note('slow')); hash(1, note('fast')); setTimeout(note('timer'), 5);",
    ['fast timer slow'],
  ],
  [
    'zlib and a digest',
    "require('zlib').gzip('x', note('a')); crypto.subtle.digest('SHA-256', Buffer.alloc(1)).then(note('b'));",
    ['a b', 'b a'],
  ],
  [
    'four slow hashes and a file call',
    "for (let n = 0; n < 4; n++) hash(5e4, () => {}); fs.stat('.', note('file')); setTimeout(note('timer'), 6);",
    ['timer file'],
  ],
])('the orders of %s', async (_name, program, orders) => {
  expect(await outputsOf(TOOLS + program, 10)).toEqual(orders);
});

test('no fault of the schedule puts anything between the immediates of a turn', async () => {
  const program = `const seen = []; const add = (name) => () => seen.push(name); let left = 200;
    const interval = setInterval(() => { fs.stat('.', add('io')); setImmediate(add('a')); hash(1, add('io')); setImmediate(add('b')); if (--left === 0) setImmediate(report, clearInterval(interval)); }, 1);
    const report = () => console.log(seen.filter((name, at) => name === 'a' && seen[at + 1] === 'b').length); setInterval(() => {}, 1000);`;
  expect(
    await outputsOf(TOOLS + program, 12, ['schedule/event-loop-stall', 'schedule/reverse', 'schedule/yield-storm', 'schedule/starve']),
  ).toEqual(['200']);
});

test('timers that faults make late or early keep their order', async () => {
  const program = `setInterval(() => {}, 1000); const sleep = require('timers/promises').setTimeout; const orders = new Set();
    (async () => { for (let round = 0; round < 8; round++) { const seen = [];
      await Promise.all([30, 10, 10].map((ms, at) => sleep(ms).then(() => seen.push(at)))); orders.add(seen.join('')); }
      console.log(...orders); })();`;
  expect(await outputsOf(program, 20, ['clock/timer-late', 'clock/timer-early'])).toEqual(['120']);
});

test('a write after a block does not share the packet of a write before it', async () => {
  const program = `const net = require('net'); const start = Date.now();
    const server = net.createServer((socket) => {
      socket.on('data', (data) => data.includes('late') && console.log(Date.now() - start >= 1000)).on('end', () => server.close());
    }).listen(0, '127.0.0.1', () => new (require('worker_threads').Worker)(\`
      const socket = require('net').connect(\${server.address().port}, '127.0.0.1', () => {
        socket.write('early'); Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000); socket.end('late');
      });\`, { eval: true }));`;
  expect(await outputsOf(program, 20)).toEqual(['true']);
});

test('what a host sends after it has computed arrives after that time', async () => {
  const seconds = await resultOf(async (sim) => {
    const server = sim.host('server', (host) => host.handle(() => Math.floor(sim.now() / 10_000)));
    const client = sim.host('client', (host) => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20_000);
      return host.request(server.name, null);
    });
    return client.finished;
  });
  expect(seconds).toBe(2);
});
