/** What a real node does and logs when something around it is wrong. */
// @module-tag slow
import { once } from 'node:events';
import { copyFile, cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { connect as connectTcp, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { connect, defineActor, startNode } from '../../../runner/entries/kelpie.js';
import { freePorts } from '../../fixtures/free-ports.js';
import { newAuthority } from '../../real/fixtures/certificates.js';

const host = '127.0.0.1';
const WAIT = { timeout: 20_000, interval: 100 };

let gate;
const File = defineActor({
  name: 'file',
  state: () => 'new',
  idleMicros: 50_000,
  operations: {
    put: (ctx, length) => void (ctx.state = 'x'.repeat(length)),
    size: (ctx) => ctx.state.length,
    remove: (ctx) => (ctx.state = undefined),
    hold: () => gate.promise,
    crash: (ctx) => ctx.state.missing.field,
  },
});

let folder, ports, lines;
const nodes = [];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'kelpie-trouble-'));
  ports = await freePorts(4);
  lines = [];
  gate = {};
  gate.promise = new Promise((resolve) => (gate.open = resolve));
});
afterEach(async () => {
  gate.open();
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
  await rm(folder, { recursive: true });
});

const at = (index) => ({ host, port: ports[index] });
const store = (name, bytesMax = 100_000_000) => ({ kind: 'embedded', directory: join(folder, name), bytesMax });
const logged = (pattern) => lines.filter((line) => pattern.test(line));

async function start(index, options = {}) {
  const node = await startNode({
    node: `n${index}`,
    listen: at(index),
    dataDirectory: join(folder, `n${index}`),
    database: store('store'),
    actors: [File],
    log: { level: 'warn' },
    logs: { write: (line) => void lines.push(line) },
    ...options,
  });
  nodes.push(node);
  return node;
}

const post = (path, body) =>
  fetch(`http://${host}:${ports[3]}/v1/actors/file/${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });

describe('peers with different stores', () => {
  test.each(['an empty store', 'a copy of the store'])('the later node does not start on %s', async (kind) => {
    await (await start(0)).stop();
    if (kind === 'a copy of the store') await cp(join(folder, 'store'), join(folder, 'other'), { recursive: true });
    const first = await start(0, { peers: { n1: at(1) } });
    await expect(start(1, { peers: { n0: at(0) }, database: store('other') })).rejects.toThrow(/n0 uses another database.*other/);
    expect(await first.actor(File, 'a').size()).toBe(3);
  });

  test('a member that has lost its store and its dataDirectory stops, although it has started first', async () => {
    const before = [await start(0, { peers: { n1: at(1) } }), await start(1, { peers: { n0: at(0) } })];
    await before[1].actor(File, 'a').put(7);
    await Promise.all(before.map((node) => node.stop()));
    const empty = await start(0, { peers: { n1: at(1) }, database: store('other'), dataDirectory: join(folder, 'new') });
    const healthy = await start(1, { peers: { n0: at(0) } });
    expect(await empty.ended).toEqual({ kind: 'not-admitted', reason: expect.stringContaining('n1 uses another database') });
    expect(await healthy.actor(File, 'a').size()).toBe(7);
  });

  test('a new node with an empty store stops, although it has started first', async () => {
    const before = await start(1);
    await before.actor(File, 'a').put(7);
    await before.stop();
    const empty = await start(0, { peers: { n1: at(1) }, database: store('other') });
    const healthy = await start(1, { peers: { n0: at(0) } });
    expect(await empty.ended).toEqual({ kind: 'not-admitted', reason: expect.stringContaining('n1 uses another database') });
    expect(await healthy.actor(File, 'a').size()).toBe(7);
  });

  test('a node that met no peer at its start stops when it does', async () => {
    const early = await start(0, { listen: at(2), database: store('other') });
    const late = await start(1, { peers: { n0: at(0) } });
    // Like the end of a partition: the address of the peer begins to work.
    const relay = createServer((socket) => {
      const onward = connectTcp(at(2)).on('error', () => socket.destroy());
      socket
        .on('error', () => onward.destroy())
        .pipe(onward)
        .pipe(socket);
    }).listen(at(0));
    onTestFinished(() => void relay.close());
    expect(await late.ended).toEqual({ kind: 'not-admitted', reason: expect.stringContaining('n0 uses another database') });
    expect(await early.actor(File, 'a').size()).toBe(3);
  });
});

test('a full store refuses writes, and allows reads and deletions', async () => {
  const node = await start(0, { database: store('store', 1_000_000) });
  const file = (id) => node.actor(File, id);
  await file('small').put(5);
  await file('big').put(990_000);
  const isStored = (length) =>
    file('log')
      .put(length, { deadlineMicros: 1_000_000 })
      .then(
        () => true,
        () => false,
      );
  for (let length = 1; await isStored(length); ) length += 50;
  expect(logged(/the store is full/)).not.toEqual([]);
  const sizes = [file('big').size(), file('small').size(undefined, { requestId: 'key' }), file('never-used').size()];
  expect(await Promise.all(sizes)).toEqual([990_000, 5, 3]);
  await file('small').remove();
  expect(await isStored(20_000)).toBe(false);
  await file('big').remove();
  expect(await isStored(20_000)).toBe(true);
});

describe('large requests that wait', () => {
  const LIMITED = { waitingBytesMax: 4_000_000 };
  // 60 KB as JSON, and over 1 MB on the heap.
  const ROWS = Array.from({ length: 20_000 }, () => []);

  test('are refused beyond their memory, while other actors and small calls go on', async () => {
    const node = await start(0, { ...LIMITED, http: { port: ports[3] } });
    const statuses = [];
    const sent = Array.from({ length: 6 }, () => post('slow/hold', ROWS).then(({ status }) => statuses.push(status)));
    await vi.waitFor(() => expect(statuses).toEqual([429, 429, 429, 429, 429]), WAIT);
    expect((await post('other/size', ROWS)).status).toBe(200);
    const small = node.actor(File, 'slow').size();
    gate.open();
    await Promise.all(sent);
    expect([await small, statuses.at(-1), (await post('slow/hold', ROWS)).status]).toEqual([3, 200, 200]);
    expect(logged(/waitingBytesMax/)).toHaveLength(1);
  });

  test('count from their headers on, until their client is gone', async () => {
    await start(0, { ...LIMITED, http: { port: ports[3] } });
    const head = `POST /v1/actors/file/a/size HTTP/1.1\r\nHost: ${host}\r\nContent-Type: application/json\r\nContent-Length: 1000000\r\n\r\n`;
    const sockets = Array.from({ length: 4 }, () => connectTcp(at(3)));
    for (const socket of sockets) socket.write(head);
    const status = async () => (await post('b/size', 'x'.repeat(10_000))).status;
    await vi.waitFor(async () => expect(await status()).toBe(429), WAIT);
    for (const socket of sockets) socket.destroy();
    await vi.waitFor(async () => expect(await status()).toBe(200), WAIT);
  });
});

test('health and metrics respond at the limit of open requests', async () => {
  await start(0, { http: { port: ports[3], openRequestsMax: 1 } });
  const get = (path) => fetch(`http://${host}:${ports[3]}${path}`);
  const held = post('a/hold', null);
  await vi.waitFor(async () => expect(await (await get('/metrics')).text()).toMatch(/^kelpie_calls_open 1$/m), WAIT);
  expect([(await get('/v1/cluster')).status, (await get('/health/ready')).status]).toEqual([429, 200]);
  gate.open();
  await held;
});

test('an unexpected error is logged with its stack, once for each place', async () => {
  const node = await start(0);
  for (const id of ['a', 'b']) await expect(node.actor(File, id).crash()).rejects.toMatchObject({ code: 'actor-error' });
  expect(lines.map((line) => JSON.parse(line).thrown)).toEqual([
    { name: 'TypeError', message: expect.stringContaining('field'), stack: expect.stringContaining('trouble.test.ts') },
  ]);
});

test('a new client leaves a node that refuses its connection at once', async () => {
  await start(0);
  for (let clients = 0; clients < 8; clients++) {
    // Longer than the test may take.
    const client = await connect({ nodes: { n0: at(0), n1: at(1), n2: at(2) }, attemptMicros: 30_000_000 });
    onTestFinished(() => client.close());
    expect(await client.actor(File, 'a').size()).toBe(3);
  }
});

describe('with TLS', () => {
  async function startWithTls() {
    const authority = await newAuthority(folder);
    const tls = await authority.filesFor('n0');
    return { tls, node: await start(0, { tls, http: { port: ports[3], tls }, kelpie: { drainMicros: 100_000 } }) };
  }

  test('both ports take up renewed files', async () => {
    const { tls } = await startWithTls();
    const renewed = await (await newAuthority(folder, 'next')).filesFor('n0');
    for (const file of ['certificate', 'key', 'authority']) await copyFile(renewed[file], tls[file]);
    const [cert, key, ca] = await Promise.all([renewed.certificate, renewed.key, renewed.authority].map((file) => readFile(file)));
    const handshake = async (address) => {
      const socket = connectTls({ ...address, cert, key, ca, checkServerIdentity: () => undefined });
      await once(socket, 'secureConnect').finally(() => socket.destroy());
    };
    await vi.waitFor(() => Promise.all([handshake(at(0)), handshake(at(3))]), WAIT);
  });

  test('a client that never ends its handshake does not hold up a stop', async () => {
    const { node } = await startWithTls();
    const sockets = [at(0), at(3)].map((address) => connectTcp(address).on('error', () => undefined));
    await Promise.all(sockets.map((socket) => once(socket, 'connect')));
    expect(await node.stop()).toEqual({ kind: 'clean' });
  });
});
