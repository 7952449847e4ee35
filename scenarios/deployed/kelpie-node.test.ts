/** Real node processes over TCP on loopback with the embedded store. No acknowledged write is lost when a node dies. */
// @module-tag slow
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { freePort } from '../../src/fixtures/free-ports.js';
import { type Child, type Compiled, compile, startNode } from '../../src/fixtures/compiled.js';
import { KelpieClient } from '../../src/kelpie/calls/client.js';
import { actorRef } from '../../src/kelpie/values/ids.js';
import type { NodeId, Platform } from '../../src/core/ports.js';
import { RealClock } from '../../src/real/clock.js';
import { RealRandom } from '../../src/real/random.js';
import { openTcpTransport, type PeerAddress } from '../../src/real/tcp-transport.js';

const clock = new RealClock();
const random = new RealRandom();
/** Short leases, so that the actors of a dead node move during the test. */
const kelpie = {
  leaseMicros: 1_500_000,
  leaseRenewMicros: 300_000,
  leaseGraceMicros: 100_000,
  leaseSkewMicros: 50_000,
  suspectMicros: 500_000,
  forwardMicros: 500_000,
};

let compiled: Compiled;
let folder: string;
const children: Child[] = [];
const closing: (() => Promise<void>)[] = [];

beforeAll(async () => {
  compiled = await compile(['runner/kelpie-node.ts']);
  folder = await mkdtemp(join(tmpdir(), 'kelpie-node-'));
});

afterEach(async () => {
  await Promise.all(closing.splice(0).map((close) => close()));
  for (const child of children) child.kill('SIGKILL');
  await Promise.all(children.splice(0).map(({ ended }) => ended));
});

afterAll(async () => {
  await Promise.all([compiled.remove(), rm(folder, { recursive: true })]);
});

const freeAddress = async (): Promise<PeerAddress> => ({ host: '127.0.0.1', port: await freePort() });

const run = (...args: readonly string[]): Child => runWith([], args);

function runWith(flags: readonly string[], args: readonly string[]): Child {
  const child = startNode([...flags, compiled.path('runner/kelpie-node.ts'), ...args]);
  children.push(child);
  return child;
}

interface Cluster {
  readonly addresses: ReadonlyMap<NodeId, PeerAddress>;
  /** Starts the node and waits until it serves. */
  start(node: NodeId, flagsOfNode?: readonly string[]): Promise<Child>;
}

async function cluster(name: string, nodes: readonly NodeId[], change: object = {}): Promise<Cluster> {
  const addresses = new Map<NodeId, PeerAddress>();
  for (const node of nodes) addresses.set(node, await freeAddress());
  return {
    addresses,
    async start(node, flagsOfNode = []) {
      const file = join(folder, `${name}-${node}.json`);
      const peers = Object.fromEntries([...addresses].filter(([peer]) => peer !== node));
      const database = { kind: 'embedded', directory: `${name}-store` };
      const listen = addresses.get(node);
      await writeFile(file, JSON.stringify({ node, listen, peers, dataDirectory: `${name}-${node}`, database, kelpie, ...change }));
      const child = runWith(flagsOfNode, ['--config', file]);
      await child.line(`${node} serves`, (line) => line.includes('"msg":"serving"'), 20_000);
      return child;
    },
  };
}

/** A client without an address. It gets answers over the connections that it opens. */
async function connect({ addresses }: Cluster): Promise<KelpieClient> {
  const tracer = { emit: () => undefined, count: () => undefined };
  const transport = await openTcpTransport({ self: 'client', addressOf: (node) => addresses.get(node), clock, random, tracer });
  // A client uses only these ports.
  const platform = { node: 'client', clock, random, transport, tracer } as unknown as Platform;
  const client = new KelpieClient(platform, { nodes: [...addresses.keys()], attemptMicros: 1_000_000, deadlineMicros: 15_000_000 });
  closing.push(() => client.close());
  return client;
}

describe('kelpie-node', () => {
  test('two nodes serve a client, one is killed, and no acknowledged write is lost', async () => {
    const change = { kelpie: { ...kelpie, placement: 'round-robin' }, log: { level: 'debug' } };
    const both = await cluster('kill', ['n1', 'n2'], change);
    const [first, second] = await Promise.all([both.start('n1'), both.start('n2')]);
    const client = await connect(both);
    const counters = Array.from({ length: 8 }, (_, i) => actorRef('counter', `c${i}`));
    const acknowledged = counters.map(() => 0);
    const unsure = counters.map(() => 0);
    let stop = false;
    const writers = counters.map(async (actor, i) => {
      while (!stop) {
        const result = await client.invoke(actor, 'add', 1);
        if (result.kind === 'ok') acknowledged[i] = (acknowledged[i] ?? 0) + 1;
        else if (result.kind === 'unknown') unsure[i] = (unsure[i] ?? 0) + 1;
      }
    });
    const total = (): number => acknowledged.reduce((sum, count) => sum + count, 0);
    const until = async (what: string, done: () => boolean): Promise<void> => {
      for (let waited = 0; !done(); waited += 10) {
        if (waited > 20_000) expect.fail(`did not happen within 20 s: ${what}; acknowledged ${acknowledged.join(', ')}`);
        await clock.sleep(10_000);
      }
    };
    await until('each counter grows', () => acknowledged.every((count) => count >= 5));
    const activated = ({ lines }: Child): number => lines.filter((line) => line.includes('"type":"activate.done"')).length;
    expect(activated(first), 'counters on the node that will be killed').toBeGreaterThan(0);
    expect(activated(second), 'counters on the other node').toBeGreaterThan(0);
    first.kill('SIGKILL');
    expect(await first.ended).toBe('SIGKILL');
    const atKill = [...acknowledged];
    await until('each counter grows again, on the other node', () => acknowledged.every((count, i) => count >= (atKill[i] ?? 0) + 5));
    stop = true;
    await Promise.all(writers);
    for (const [i, actor] of counters.entries()) {
      const result = await client.invoke(actor, 'get', null);
      const sum = result.kind === 'ok' ? Number(result.result) : -1;
      expect(sum, `counter ${i}`).toBeGreaterThanOrEqual(acknowledged[i] ?? 0);
      expect(sum, `counter ${i}`).toBeLessThanOrEqual((acknowledged[i] ?? 0) + (unsure[i] ?? 0));
    }
    expect(total()).toBeGreaterThanOrEqual(80);
  });

  test('a node with a heap of 128 MB serves states of 200 MB that are all written at once', async () => {
    const module = join(folder, 'documents.mjs');
    const invoke = `(ctx, operation) => (operation === 'write' ? (ctx.state = Array.from({ length: 30_000 }, () => ({}))) : ctx.state).length`;
    await writeFile(
      module,
      `export const actors = [{ namespace: 'document', create: () => ({ initialState: () => [], invoke: ${invoke} }) }];`,
    );
    const one = await cluster('capped', ['n1'], { actors: [module], kelpie: {} });
    const node = await one.start('n1', ['--max-old-space-size=128']);
    const client = await connect(one);
    const documents = Array.from({ length: 100 }, (_, i) => actorRef('document', `d${i}`));
    const all = { kind: 'ok', result: 30_000 };
    const written = await Promise.all(documents.map((actor) => client.invoke(actor, 'write', null)));
    for (const [i, actor] of documents.entries()) {
      // A busy node may refuse a call, which has no effect then.
      if (written[i]?.kind !== 'ok') expect(await client.invoke(actor, 'write', null)).toEqual(all);
    }
    for (const actor of documents) expect(await client.invoke(actor, 'size', null)).toEqual(all);
    expect(node.lines.filter((line) => line.includes('deactivates actors early'))).not.toEqual([]);
  });

  test('after SIGTERM a node stops gracefully, and another node serves its actors at once', { tags: 'full' }, async () => {
    const both = await cluster('stop', ['n1', 'n2'], { kelpie: { ...kelpie, leaseMicros: 30_000_000, leaseRenewMicros: 10_000_000 } });
    const [first, second] = await Promise.all([both.start('n1'), both.start('n2')]);
    const client = await connect(both);
    const ledger = actorRef('ledger', 'main');
    await client.invoke(ledger, 'deposit', { account: 'a', amount: 100 });
    expect(await client.invoke(ledger, 'move', { from: 'a', to: 'b', amount: 30 })).toMatchObject({ kind: 'ok', result: 1 });
    first.kill('SIGTERM');
    expect(await first.ended, first.errors()).toBe(0);
    expect(first.lines.some((line) => line.includes('"msg":"stopped"') && line.includes('"kind":"clean"'))).toBe(true);
    // Leases last 30 s here, so the other node can answer this early only if they were released.
    const balances = await client.invoke(ledger, 'balances', null, { deadlineMicros: 10_000_000 });
    expect(balances).toEqual({ kind: 'ok', result: { a: 70, b: 30 } });
    expect(await client.invoke(ledger, 'move', { from: 'b', to: 'a', amount: 31 })).toMatchObject({
      kind: 'error',
      error: { code: 'invalid-argument' },
    });
    second.kill('SIGINT');
    expect(await second.ended, second.errors()).toBe(0);
    const again = await both.start('n1');
    expect(await client.invoke(ledger, 'balances', null)).toEqual({ kind: 'ok', result: { a: 70, b: 30 } });
    for (const line of again.lines) expect(() => JSON.parse(line) as unknown).not.toThrow();
  });

  test('actors come from a configured module; a module without actors is refused', { tags: 'full' }, async () => {
    const own = join(folder, 'own-actors.mjs');
    await writeFile(
      own,
      `export const actors = [{ namespace: 'echo', create: () => ({ initialState: () => ({}), invoke: (ctx, operation, payload) => [operation, payload] }) }];`,
    );
    const one = await cluster('own', ['n1'], { actors: ['own-actors.mjs'] });
    await one.start('n1');
    const client = await connect(one);
    expect(await client.invoke(actorRef('echo', 'e'), 'say', 'hello')).toEqual({ kind: 'ok', result: ['say', 'hello'] });
    await writeFile(join(folder, 'no-actors.mjs'), 'export const actors = [{ name: "echo" }];');
    const child = run('--config', await configFile({ actors: ['no-actors.mjs'] }));
    expect(await child.ended).toBe(2);
    expect(child.errors()).toMatch(/actors\.0: expected .*no-actors\.mjs to export `actors`/);
  });

  test('an unhandled error of ctx fails its operation or is logged, and only other unhandled rejections end the node', {
    tags: 'full',
  }, async () => {
    await writeFile(
      join(folder, 'hasty.mjs'),
      `const other = { namespace: 'hasty', id: 'other' };
      let kept;
      const operations = {
        succeed: () => 1,
        refuse: () => { throw new Error('out of stock'); },
        outlive: (ctx) => void ctx.call(other, 'succeed', null),
        outliveFailure: (ctx) => [1].forEach(async () => { await ctx.call(other, 'refuse', null); }),
        callItself: (ctx) => void ctx.call(ctx.actor, 'succeed', null),
        async outlast(ctx) { void ctx.call(other, 'refuse', null); await ctx.call(other, 'succeed', null); },
        keep: (ctx) => void (kept = ctx),
        useKept: () => void kept.call(other, 'succeed', null),
        reject: () => void Promise.reject(new Error('a mistake')),
      };
      export const actors = [{ namespace: 'hasty', create: () => ({ initialState: () => 0, invoke: (ctx, name) => operations[name](ctx) }) }];`,
    );
    const one = await cluster('hasty', ['n1'], { actors: ['hasty.mjs'] });
    const node = await one.start('n1');
    const client = await connect(one);
    const invoke = (operation: string) => client.invoke(actorRef('hasty', operation), operation, null);
    expect(await invoke('outlive')).toMatchObject({ kind: 'ok' });
    const errors = { outliveFailure: 'out of stock', callItself: 'waits in this chain', outlast: 'out of stock' };
    for (const [operation, error] of Object.entries(errors))
      expect(await invoke(operation)).toMatchObject({ kind: 'error', error: { message: expect.stringContaining(error) } });

    // The operation of this ctx has ended, so only the log can tell of the error.
    for (const operation of ['keep', 'useKept']) expect(await invoke(operation)).toMatchObject({ kind: 'ok' });
    const logged = await node.line('the late call', (line) => line.includes('the code of hasty:keep did not handle'), 20_000);
    expect(node.lines.filter((line) => line.includes('did not handle'))).toEqual([logged]);

    void invoke('reject');
    expect(await node.ended).toBe(1);
  });

  test('a CommonJS module can export the actors', { tags: 'full' }, async () => {
    await writeFile(join(folder, 'actors.cjs'), "module.exports = { actors: [{ namespace: 'echo', create: () => ({}) }] };");
    const child = run('--config', await configFile({ actors: ['actors.cjs'] }));
    expect(await child.line('the node serves', (one) => one.includes('"msg":"serving"'), 20_000)).toContain('"echo"');
    child.kill('SIGTERM');
    expect(await child.ended).toBe(0);
  });

  test('at the default level, a node tells of a peer that died and came back', { tags: 'full' }, async () => {
    const both = await cluster('peers', ['n1', 'n2']);
    const [first, second] = await Promise.all([both.start('n1'), both.start('n2')]);
    // A node that is no member yet watches nobody.
    for (const node of [first, second]) await node.line('the node is a member', (one) => one.includes('"msg":"member.join"'), 20_000);
    second.kill('SIGKILL');
    await second.ended;
    const line = (text: string) => first.line(text, (one) => one.includes(text), 20_000);
    const unreachable = JSON.parse(await line('peer n2 cannot be reached: ')) as { readonly level: number; readonly msg: string };
    expect(unreachable).toMatchObject({ level: 40, msg: expect.stringMatching(/ECONN(?:REFUSED|RESET)/) });
    await line('member n2 does not respond');
    await both.start('n2');
    await line('peer n2 can be reached again');
    // Once, however often it tries.
    expect(first.lines.filter((one) => one.includes('peer n2 cannot be reached')).length).toBeLessThanOrEqual(2);
  });

  test('at the default level, a node tells of a full store', { tags: 'full' }, async () => {
    const database = { kind: 'embedded', directory: 'full-store', bytesMax: 1_000_000 };
    const one = await cluster('full', ['n1'], { database });
    const node = await one.start('n1');
    const client = await connect(one);
    const isTold = (): boolean => node.lines.some((line) => line.includes('the store refuses commits: the store is full'));
    for (let i = 0; i < 400 && !isTold(); i++) {
      await client.invoke(actorRef('ledger', `l${i}`), 'deposit', { account: 'a'.repeat(6_000), amount: 1 }, { deadlineMicros: 1_000_000 });
    }
    expect(isTold()).toBe(true);
  });

  test('a data directory that another node uses is refused', { tags: 'full' }, async () => {
    const one = await cluster('shared', ['n1']);
    await one.start('n1');
    const child = run('--config', await configFile({ node: 'n2', listen: await freeAddress(), dataDirectory: 'shared-n1' }));
    expect(await child.ended).toBe(1);
    expect(child.errors()).toMatch(
      /the data directory .*shared-n1 is in use by node n1, process \d+; give each node a directory of its own/,
    );
  });

  test('a configuration with a byte-order mark or in UTF-16 is read', { tags: 'full' }, async () => {
    const text = `\ufeff${JSON.stringify({ ...good, kelpie: { leseMicros: 1 } })}`;
    for (const encoding of ['utf8', 'utf16le'] as const) {
      const file = join(folder, `${encoding}.json`);
      await writeFile(file, text, encoding);
      const child = run('--config', file);
      // It was read, since the runtime refuses its setting.
      expect(await child.ended).toBe(2);
      expect(child.errors()).toContain('config.leseMicros is not a setting');
    }
  });

  const good = {
    node: 'n1',
    listen: { host: '127.0.0.1', port: 7101 },
    dataDirectory: 'd',
    database: { kind: 'embedded', directory: 's' },
  };
  const sandboxes = { isolation: 'wasm', image: { name: 'tools', version: '1.0.0' }, programs: {} };
  let files = 0;
  async function configFile(change: object): Promise<string> {
    const file = join(folder, `config-${files++}.json`);
    await writeFile(file, JSON.stringify({ ...good, ...change }));
    return file;
  }

  test('a wrong field ends with exit code 2 and names file, field, expected and actual value; nothing is created', {
    tags: 'full',
  }, async () => {
    const file = await configFile({ listen: { host: 'h', port: 'http' } });
    const child = run('--config', file);
    expect(await child.ended).toBe(2);
    expect(child.errors()).toContain(`kelpie-node: ${file}: listen.port: `);
    expect(child.errors()).toMatch(/expected number.*got "http"/);
    expect(child.lines).toEqual([]);
  });

  test.each([
    [{ node: 'n 1!' }, 'node id must be'],
    [{ peers: { 'n 2': good.listen } }, 'peers: node id must be'],
    [{ http: { port: good.listen.port } }, 'http.port: expected another port'],
    [{ dataDirectory: 'config-0.json' }, 'dataDirectory: expected a directory'],
    [{ database: { kind: 'embedded', directory: 'config-0.json/s' } }, 'database.directory: expected a directory'],
    [{ services: { tools: { baseUrl: 'http://127.0.0.1', headers: { 'a b': 'c' } } } }, 'services.tools.headers.a b: expected the name'],
    [{ sandboxes: { ...sandboxes, programs: { a: 'none.wasm' } } }, 'sandboxes.programs: program a'],
    [
      { services: { tools: { baseUrl: 'http://tools', headersFromEnvironment: { key: 'NOT_SET_ANYWHERE' } } } },
      'NOT_SET_ANYWHERE is not set',
    ],
  ])('%j ends with exit code 2', { tags: 'full' }, async (change, message) => {
    const child = run('--config', await configFile(change));
    expect(await child.ended).toBe(2);
    expect(child.errors()).toContain(message);
  });

  test('contradictory settings of the runtime end with exit code 2 and name the setting', { tags: 'full' }, async () => {
    const child = run('--config', await configFile({ kelpie: { leaseMicros: 1_000_000, leaseRenewMicros: 2_000_000 } }));
    expect(await child.ended).toBe(2);
    expect(child.errors()).toMatch(/kelpie: config\.leaseRenewMicros must be shorter/);
    const agents = run('--config', await configFile({ agents: { takeOverMicros: 1_000_000 } }));
    expect(await agents.ended).toBe(2);
    expect(agents.errors()).toMatch(/agents: agents\.takeOverMicros must be at least peerMicros \* peerTries/);
    const unknown = run('--config', await configFile({ kelpie: { leseMicros: 1 } }));
    expect(await unknown.ended).toBe(2);
    expect(unknown.errors()).toMatch(/config\.leseMicros is not a setting; they are .*leaseMicros/);
  });

  test.each([
    [[{ namespace: 'agents' }], 'actors: namespace agents is reserved for agents'],
    [[{ namespace: 'sandboxes' }], 'actors: namespace sandboxes is reserved for sandboxes'],
    [[{ namespace: 'a' }, { namespace: 'a' }], 'actors.0: namespace a has two types of actors; rename one'],
    [[{ namespace: 'a b' }], 'actors.0: namespace must be'],
    [[{ namespace: 'a', idleMicros: 0 }], 'actors.0: idleMicros of namespace a must be'],
  ])('the actors %j end with exit code 2', { tags: 'full' }, async (types, message) => {
    await writeFile(join(folder, 'wrong.mjs'), `export const actors = ${JSON.stringify(types)}.map((type) => ({ ...type, create() {} }));`);
    const file = await configFile({ actors: ['wrong.mjs'], sandboxes });
    const child = run('--config', file);
    expect(await child.ended).toBe(2);
    expect(child.errors()).toContain(`${file}: ${message}`);
  });

  test('a stop that exceeds its time limit ends with exit code 1, and logs nothing else', { tags: 'full' }, async () => {
    const node = await (await cluster('hasty', ['n1'], { stopMicrosMax: 1 })).start('n1');
    await node.line('n1 is a member', (line) => line.includes('"msg":"member.join"'));
    node.kill('SIGTERM');
    expect(await node.ended).toBe(1);
    expect(node.lines.filter((line) => line.includes('"level":50'))).toEqual([expect.stringContaining('too-slow')]);
  });

  test('a node that no member admits ends with exit code 1 and the reason', { tags: 'full' }, async () => {
    const change = { kelpie: { ...kelpie, joinTries: 2 }, log: { level: 'debug' } };
    const first = await (await cluster('outside', ['n1', 'n2'], change)).start('n1');
    await first.line('n1 is a member', (line) => line.includes('"msg":"member.join"'));
    // The same cluster, but n2 has a wrong address of n1.
    const second = await (await cluster('outside', ['n1', 'n2'], change)).start('n2');
    expect(await second.ended).toBe(1);
    expect(second.lines.join('\n')).toContain('no member admitted this node to the cluster');
  });

  test('a node whose only peer died before it was admitted takes the cluster over', { tags: 'full' }, async () => {
    const both = await cluster('deserted', ['n1', 'n2']);
    const first = await both.start('n1');
    await first.line('n1 is a member', (line) => line.includes('"msg":"member.join"'));
    first.kill('SIGKILL');
    await first.ended;
    const second = await both.start('n2');
    await second.line('n2 takes over', (line) => line.includes('this node takes the cluster over'), 20_000);
    await both.start('n1');
    await second.line('n1 is a member again', (line) => line.includes('member n1 changed from failed to joining'), 20_000);
  });

  test('without a configuration the exit code is 2, with --help it is 0', { tags: 'full' }, async () => {
    for (const args of [[], ['--konfig', 'x'], ['--config'], ['stray']]) {
      const child = run(...args);
      expect(await child.ended, args.join(' ')).toBe(2);
      expect(child.errors()).toContain('Usage: kelpie-node --config FILE');
    }
    const help = run('--help');
    expect(await help.ended).toBe(0);
    expect(help.lines.join('\n')).toContain('"database": { "kind": "embedded"');
  });

  test('an address in use ends with exit code 1 and names the address', { tags: 'full' }, async () => {
    const holder = createServer();
    await new Promise<void>((resolve) => {
      holder.listen(0, '127.0.0.1', resolve);
    });
    closing.push(
      () =>
        new Promise((resolve) => {
          holder.close(() => resolve());
        }),
    );
    const { port } = holder.address() as { port: number };
    const child = run('--config', await configFile({ listen: { host: '127.0.0.1', port } }));
    expect(await child.ended).toBe(1);
    expect(child.errors()).toMatch(new RegExp(`cannot listen at 127\\.0\\.0\\.1:${port}`));
  });
});
