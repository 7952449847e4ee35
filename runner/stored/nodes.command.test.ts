/** Real nodes go on with the data and the configuration files that nodes of each release have left. */
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { type Child, startNode } from '../../src/fixtures/compiled.js';
import { AgentService } from '../../src/kelpie/agents/agent-service.js';
import { KelpieClient } from '../../src/kelpie/calls/client.js';
import { actorRef } from '../../src/kelpie/values/ids.js';
import type { Json } from '../../src/kelpie/values/json.js';
import type { Platform } from '../../src/core/ports.js';
import { RealClock } from '../../src/real/clock.js';
import { RealRandom } from '../../src/real/random.js';
import { openTcpTransport } from '../../src/real/tcp-transport.js';
import { freePortPair, freePorts } from '../../src/fixtures/free-ports.js';
import { binOf, copyOf, SAMPLES } from './fixtures/command.js';

const program = binOf('kelpie-node');
const SERVING_MILLIS_MAX = 60_000;
const PATIENT = { deadlineMicros: 60_000_000 };

let folder: string;
const children: Child[] = [];

function start(...args: readonly string[]): Child {
  const child = startNode(args);
  children.push(child);
  return child;
}

const startServices = (): Promise<string> => start(join(folder, 'services.mjs')).line('the port of the services', () => true);

async function startNodes(configurations: readonly string[]): Promise<readonly Child[]> {
  const nodes = configurations.map((file) => start(program, '--config', file));
  await Promise.all(nodes.map((node) => node.line('serving', (line) => line.includes('"msg":"serving"'), SERVING_MILLIS_MAX)));
  return nodes;
}

async function stopped(nodes: readonly Child[]): Promise<readonly (number | string)[]> {
  for (const node of nodes) node.kill('SIGTERM');
  return Promise.all(nodes.map(({ ended }) => ended));
}

interface Connection {
  readonly agents: AgentService;
  call(namespace: string, id: string, operation: string, payload: Json): Promise<Json>;
  close(): Promise<void>;
}

/** A client of the nodes that listen at these ports. */
async function connect(ports: readonly number[]): Promise<Connection> {
  const clock = new RealClock();
  const random = new RealRandom();
  const tracer = { emit: () => undefined, count: () => undefined };
  const addresses = new Map(ports.map((port, i) => [`n${i + 1}`, { host: '127.0.0.1', port }]));
  const transport = await openTcpTransport({ self: 'reader', addressOf: (node) => addresses.get(node), clock, random, tracer });
  // It uses nothing else of a platform.
  const platform = { node: 'reader', clock, random, transport, tracer } as unknown as Platform;
  const client = new KelpieClient(platform, { nodes: [...addresses.keys()] });
  return {
    agents: new AgentService(client, clock),
    call: async (namespace, id, operation, payload) => done(client.invoke(actorRef(namespace, id), operation, payload, PATIENT)),
    close: () => client.close(),
  };
}

async function done<T>(
  call: Promise<{ readonly kind: 'ok'; readonly result: T } | { readonly kind: string; readonly error: Error }>,
): Promise<T> {
  const answer = await call;
  if ('error' in answer) throw answer.error;
  return answer.result;
}

describe('of 0fd875a', () => {
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-nodes-'));
    cpSync(join(SAMPLES, '0fd875a', 'cluster'), folder, { recursive: true });
  });
  afterEach(async () => {
    vi.unstubAllEnvs();
    for (const child of children) child.kill('SIGKILL');
    await Promise.all(children.splice(0).map(({ ended }) => ended));
    rmSync(folder, { recursive: true });
  });

  test.each(['stopped-in-order', 'killed'])('nodes go on with the data of a cluster that was %s', async (cluster) => {
    const { status, stderr } = spawnSync('tar', ['xzf', `${cluster}.tar.gz`], { cwd: folder, encoding: 'utf8' });
    expect(status, stderr).toBe(0);
    const ports = await freePorts(3);
    const moved = new Map([7601, 7602, 7603].map((port, i) => [`${port}`, `${ports[i]}`])).set('7610', await startServices());
    const configurations = ['n1', 'n2', 'n3'].map((node) => join(folder, cluster, `${node}.json`));
    for (const file of configurations) {
      writeFileSync(
        file,
        readFileSync(file, 'utf8').replaceAll(/\b76\d\d\b/g, (port) => moved.get(port) ?? port),
      );
    }
    const nodes = await startNodes(configurations);
    const { call, agents, close } = await connect(ports);

    const seen: Record<string, unknown> = {};
    for (const id of ['c1', 'c2', 'c3', 'c4', 'c5']) seen[`counter:${id}`] = await call('counter', id, 'get', null);
    seen['ledger:bank'] = await call('ledger', 'bank', 'balances', null);
    seen['agent:helper'] = await done(agents.get('helper', PATIENT));
    seen['agents'] = (await done(agents.list({}, PATIENT))).agents;
    expect(seen).toMatchObject(JSON.parse(readFileSync(join(folder, cluster, 'expected.json'), 'utf8')) as object);
    const question = 'use working_get {"key":"n"}\nuse archival_search {"query":"sea"}\nuse add {"a":2,"b":3}';
    const { answer } = await done(agents.sendMessage('helper', question, PATIENT));
    expect(answer).toMatch(/7.* \| .*the sea is blue.* \| 5$/);

    expect(await call('counter', 'c5', 'add', 1)).toBe(16);
    await close();
    expect(await stopped(nodes)).toEqual([0, 0, 0]);
  });

  test('a node takes every setting, and actors that use all of their context', async () => {
    vi.stubEnv('SERVICE_SECRET', 'secret');
    const url = `http://127.0.0.1:${await startServices()}`;
    const [port = 0] = await freePorts(1);
    const service = { headers: { 'x-static': 'static' }, headersFromEnvironment: { 'x-secret': 'SERVICE_SECRET' } };
    const configuration = {
      node: 'n1',
      listen: { host: '127.0.0.1', port },
      peers: {},
      dataDirectory: 'data',
      database: { kind: 'embedded', directory: 'store', bytesMax: 100_000_000 },
      services: Object.fromEntries(['model', 'tools', 'http'].map((name) => [name, { baseUrl: `${url}/${name}`, ...service }])),
      ...(JSON.parse(readFileSync(join(folder, 'settings.json'), 'utf8')) as object),
    };
    writeFileSync(join(folder, 'n1.json'), JSON.stringify(configuration));
    const nodes = await startNodes([join(folder, 'n1.json')]);
    const { call, agents, close } = await connect([port]);

    expect(await call('whole', 'one', 'look', { any: ['json'] })).toEqual({
      operation: 'look',
      payload: { any: ['json'] },
      actor: { namespace: 'whole', id: 'one', key: 'whole:one' },
      request: 'string',
      get: { key: 'a' },
      has: [true, false],
      list: ['d', 'c'],
      range: [
        { key: 'a', value: { key: 'a' } },
        { key: 'c', value: { key: 'c' } },
      ],
      random: 0,
      wallMicros: true,
      called: ['one', 'say', 'hello'],
      cleared: [],
    });
    await vi.waitFor(async () => expect(await call('whole', 'one', 'lives', null)).toEqual({ activated: 2, deactivated: 1 }), {
      timeout: 20_000,
      interval: 500,
    });

    await done(agents.create('helper', { name: 'Helper', system: 'You help.', tools: [{ name: 'add', repeatable: true }] }, PATIENT));
    const question = 'use http_put {"key":"a","value":1}\nuse http_get {"key":"a"}\nuse http_delete {"key":"a"}\nuse add {"a":2,"b":3}';
    const { answer } = await done(agents.sendMessage('helper', question, PATIENT));
    expect(answer).toBe('{"stored":true} | {"value":1} | {"deleted":true} | 5');
    await close();
    expect(await stopped(nodes)).toEqual([0]);
  });
});

/** The files of the store and the snapshots are those of x64. Killed nodes wait a minute for their leases to expire, so they wait together. */
describe.skipIf(process.arch !== 'x64')('the reader beside the samples finds what was written', () => {
  async function read(release, name, args, variables = {}) {
    const root = copyOf(release);
    try {
      const cwd = join(root, 'cluster');
      execFileSync('tar', ['xzf', `${name}.tar.gz`], { cwd });
      // The changelog's step for a program that sets this option to false.
      if (release === '3dc023ad') execFileSync('sed', ['-i', '/^ *strictCalls,$/d', 'actors.mjs'], { cwd });
      return (await promisify(execFile)(process.execPath, args, { cwd, env: { ...process.env, ...variables } })).stdout;
    } finally {
      rmSync(root, { recursive: true });
    }
  }

  test.concurrent.each(['dec4951', '5138d65'].flatMap((release) => ['stopped-in-order', 'killed'].map((name) => [release, name])))(
    'in a cluster of %s that was %s',
    async (release, name) => {
      expect(await read(release, name, ['cluster.mjs', 'read', name, (await freePorts(5)).join(',')])).toMatch(/\] all as expected$/m);
    },
  );

  const releases = ['959c4da4', 'eec0c061', '21a6e594', '3dc023ad', 'a4085a10', 'e388dd63', '08499adb', '89f1f385'];
  test.concurrent.each(releases.flatMap((release) => ['after-SIGTERM', 'after-SIGKILL'].map((name) => [release, name])))(
    'in a store of %s %s',
    async (release, name) => {
      expect(await read(release, name, ['node.mjs', 'read', name], { PORT: `${await freePortPair()}` })).toMatch(/^all as expected$/m);
    },
  );
});
