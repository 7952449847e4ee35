/** Nodes and clients as a program uses them, on real ports. */
// @module-tag slow
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { RealClock } from '../../real/clock.js';
import { newAuthority } from '../../real/fixtures/certificates.js';
import type { TlsFiles } from '../../real/node-identity.js';
import { freePort } from '../../fixtures/free-ports.js';
import {
  actorRef,
  connect,
  defineActor,
  type KelpieError,
  type NodeOptions,
  type RunningNode,
  startNode,
} from '../../../runner/entries/kelpie.js';

const Counter = defineActor({
  name: 'counter',
  state: () => ({ value: 0 }),
  operations: {
    add: (ctx, amount: number) => (ctx.state.value += amount),
    async addTo(ctx, other: string) {
      return ctx.actor<typeof Counter>('counter', other).add(ctx.state.value);
    },
  },
});

let folder: string;
let ports: readonly [number, number];
const open: { stop(): Promise<unknown> }[] = [];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'kelpie-hosting-'));
  ports = [await freePort(), await freePort()];
});
afterEach(async () => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  await Promise.all(open.splice(0).map((one) => one.stop()));
  await rm(folder, { recursive: true });
});

const optionsOf = (index: 0 | 1): NodeOptions => {
  const other = 1 - index;
  return {
    node: `n${index + 1}`,
    listen: { host: '127.0.0.1', port: ports[index] },
    peers: { [`n${other + 1}`]: { host: '127.0.0.1', port: ports[other] ?? 0 } },
    dataDirectory: join(folder, `n${index + 1}`),
    database: { kind: 'embedded', directory: join(folder, 'store') },
    actors: [Counter],
    log: { level: 'silent' },
  };
};

const logged = (lines: string[]): Partial<NodeOptions> => ({ log: { level: 'warn' }, logs: { write: (line) => void lines.push(line) } });

async function start(options: NodeOptions): Promise<RunningNode> {
  const node = await startNode(options);
  open.push(node);
  return node;
}

describe('a node in a program', () => {
  test('serves clients and its own program, and leaves the process as it was', async () => {
    const signals = process.listenerCount('SIGTERM') + process.listenerCount('SIGINT');
    const node = await start(optionsOf(0));
    const client = await connect({ nodes: { n1: node.address } });
    open.push({ stop: () => client.close() });

    expect(await client.actor(Counter, 'a').add(2)).toBe(2);
    expect(await node.actor(Counter, 'a').add(3, { requestId: 'r1' })).toBe(5);
    expect(await client.actor(Counter, 'a').add(3, { requestId: 'r1' })).toBe(5);
    expect(await client.actor(Counter, 'a').addTo('b')).toBe(5);
    expect(await node.agents.create('ada', { name: 'Ada' })).toMatchObject({ kind: 'ok' });
    expect(await client.agents.list()).toMatchObject({ result: { agents: ['ada'] } });
    expect(process.listenerCount('SIGTERM') + process.listenerCount('SIGINT')).toBe(signals);

    expect(await node.stop()).toEqual({ kind: 'clean' });
    const refused = await client
      .actor(Counter, 'a')
      .add(1, { deadlineMicros: 200_000 })
      .catch((error: KelpieError) => error);
    expect(refused).toMatchObject({ name: 'KelpieError', retriable: true });
  });

  test('reaches the actors of other nodes', async () => {
    const [first, second] = [await start(optionsOf(0)), await start(optionsOf(1))];
    expect(await first.actor(Counter, 'a').add(1)).toBe(1);
    expect(await second.actor(Counter, 'a').add(1)).toBe(2);
  });

  test('is ready only as a member of its cluster', async () => {
    const port = await freePort();
    const get = (path: string): Promise<Response> => fetch(`http://127.0.0.1:${port}${path}`);
    const lines: string[] = [];
    const first = await start({ ...optionsOf(0), peers: {} });
    await first.actor(Counter, 'a').add(1);
    // Neither has the address of the other, so n2 can only join after n1 has left.
    await start({ ...optionsOf(1), ...logged(lines), peers: {}, http: { port } });
    expect([(await get('/health/ready')).status, (await get('/health/live')).status]).toEqual([503, 200]);
    expect(await (await get('/metrics')).text()).toContain('\nkelpie_ready 0');
    expect(lines.join('')).toContain('not a member of the cluster yet');
    await first.stop();
    await vi.waitFor(async () => expect((await get('/health/ready')).status).toBe(200), 60_000);
  });

  test('is ready when startNode resolves, if a member can be reached', async () => {
    for (const index of [0, 1] as const) {
      const port = await freePort();
      await start({ ...optionsOf(index), http: { port } });
      expect((await fetch(`http://127.0.0.1:${port}/health/ready`)).status).toBe(200);
    }
  });

  test('keeps the stored state when migrate returns nothing', async () => {
    const addWith = async (change: object): Promise<number> => {
      const node = await start({ ...optionsOf(0), actors: [{ ...Counter, ...change }] });
      try {
        return await node.actor(Counter, 'a').add(1);
      } finally {
        await node.stop();
      }
    };
    await addWith({});
    await expect(addWith({ version: 1, migrate: () => undefined })).rejects.toThrow('migrate failed: it returned undefined');
    expect(await addWith({ version: 1, migrate: (state: unknown) => state })).toBe(2);
  });

  test('does not mix up actors whose address was not made by actorRef', async () => {
    const node = await start(optionsOf(0));
    for (const id of ['a', 'b']) expect(await node.call({ namespace: 'counter', id } as never, 'add', 1)).toBe(1);
    await expect(node.call('counter:a' as never, 'add', 1)).rejects.toThrow('use actorRef(namespace, id)');
  });

  test('explains the failure of a call that begins after its operation', async () => {
    let failure: Promise<unknown> | undefined;
    const Hasty = defineActor({
      name: 'hasty',
      state: () => 0,
      operations: { run: (ctx) => void (failure = sleep(200).then(() => ctx.actor(Counter, 'a').add(1).catch(String))) },
    });
    await (await start({ ...optionsOf(0), actors: [Counter, Hasty] })).actor(Hasty, 'h').run();
    expect(await failure).toContain('await every use of ctx');
  });

  test('refuses a service that agents never call', async () => {
    const service = { baseUrl: `http://127.0.0.1:${ports[1]}` };
    await expect(start({ ...optionsOf(0), services: { model: service, tool: service } })).rejects.toThrow(
      'services.tool: agents call only',
    );
  });

  test('refuses wrong settings, and names them', async () => {
    const wrong = {
      ...optionsOf(0),
      listen: { host: '127.0.0.1', port: -1 },
      kelpie: { leaseMicros: -1 },
      actors: [{}],
    } as unknown as NodeOptions;
    await expect(startNode(wrong)).rejects.toThrow('startNode: listen.port: ');
    await expect(startNode({ ...wrong, listen: optionsOf(0).listen })).rejects.toThrow('startNode: kelpie: config.leaseMicros');
    await expect(startNode(undefined as never)).rejects.toThrow('startNode: expected the settings as an object');
    await expect(startNode({ ...optionsOf(0), logs: 'node.log' as never })).rejects.toThrow('logs: expected a stream');
    await expect(startNode({ ...optionsOf(0), actors: undefined as never })).rejects.toThrow('startNode: actors: expected an array');
    await expect(startNode({ ...optionsOf(0), actors: wrong.actors })).rejects.toThrow('startNode: actors.0: expected a type of actors');
  });
});

describe('a node with sandboxes', () => {
  const sandboxes = {
    isolation: 'limits-only' as const,
    reachesEverything: true as const,
    image: { name: 'sh', version: '1.0.0' },
    programs: { sh: ['/bin/sh', '-c'] },
  };

  test('cancels the timer of the next sweep when it stops', async () => {
    const sweepMicros = 61_000_000;
    const after = vi.spyOn(RealClock.prototype, 'after');
    const node = await start({ ...optionsOf(0), sandboxes, sandboxPool: { sweepMicros } });
    const cancel = await vi.waitFor(() => {
      const timer = after.mock.results[after.mock.calls.findIndex(([micros]) => micros === sweepMicros)];
      return timer?.type === 'return' ? vi.spyOn(timer.value, 'cancel') : expect.fail('no sweep is scheduled yet');
    }, 10_000);
    await node.stop();
    expect(cancel).toHaveBeenCalled();
  });
});

describe('the node port', () => {
  const SECRET = 'the-secret-of-this-test';
  const add = async (node: RunningNode, secret: string | undefined, deadlineMicros: number): Promise<number> => {
    const client = await connect({ nodes: { n1: node.address }, ...(secret === undefined ? {} : { secret }) });
    open.push({ stop: () => client.close() });
    return client.actor(Counter, 'a').add(1, { deadlineMicros });
  };

  test('with a secret serves only nodes and clients that have it', async () => {
    const lines: string[] = [];
    const secretFile = join(folder, 'secret');
    await writeFile(secretFile, `${SECRET}\n`);
    vi.stubEnv('KELPIE_TEST_SECRET', SECRET);
    const first = await start({ ...optionsOf(0), ...logged(lines), secretFile });
    const second = await start({ ...optionsOf(1), secretFromEnvironment: 'KELPIE_TEST_SECRET' });
    await expect(add(first, undefined, 1_000_000)).rejects.toThrow('requires a shared secret');
    await expect(add(first, `${SECRET}!`, 1_000_000)).rejects.toThrow('different shared secret');
    expect(await add(first, `${SECRET}\n`, 30_000_000)).toBe(1);
    expect(await second.actor(Counter, 'a').add(1)).toBe(2);
    expect(lines.join('')).toMatch(/has no shared secret.*different shared secret/s);
    expect(lines.join('')).not.toContain(SECRET);
  });

  test('without a secret is refused by a client that has one', async () => {
    await expect(add(await start(optionsOf(0)), SECRET, 1_000_000)).rejects.toThrow('has no shared secret');
  });

  test('needs a usable secret', async () => {
    vi.stubEnv('KELPIE_TEST_SECRET', 'short');
    const short = { ...optionsOf(0), secretFromEnvironment: 'KELPIE_TEST_SECRET' };
    await expect(start(short)).rejects.toThrow('secretFromEnvironment: expected a secret of 16 to');
    await expect(start({ ...short, secretFile: 'secret' })).rejects.toThrow('expected either this or secretFile');
    await expect(start({ ...optionsOf(0), secretFile: join(folder, 'none') })).rejects.toThrow('secretFile: cannot be read');
    await expect(connect({ nodes: {}, secret: '' })).rejects.toThrow('secret must be a string of 16 to');
  });

  test.each([{ secretFromEnvironment: 'KELPIE_TEST_SECRET' }, { allowsUnauthenticated: true }])(
    'starts beyond loopback only with %j',
    async (settings) => {
      vi.stubEnv('KELPIE_TEST_SECRET', SECRET);
      const open = { ...optionsOf(0), peers: {}, listen: { host: '0.0.0.0', port: 0 } };
      await expect(start(open)).rejects.toThrow('listen: the node would listen at 0.0.0.0 without authentication');
      expect((await start({ ...open, ...settings })).name).toBe('n1');
    },
  );
});

describe('a client', () => {
  test('says why no node answers', async () => {
    const client = await connect({ nodes: { n1: { host: '127.0.0.1', port: ports[0] } } });
    open.push({ stop: () => client.close() });
    await expect(client.actor(Counter, 'a').add(1, { deadlineMicros: 200_000 })).rejects.toThrow(/n1 cannot be reached: .*ECONNREFUSED/);
  });

  test('says that TLS is why no node answers', async () => {
    const [own, other] = [await newAuthority(folder), await newAuthority(folder, 'other')];
    const [tls, foreign] = [await own.filesFor('n1'), await other.filesFor('client')];
    const node = await start({ ...optionsOf(0), tls });
    const add = async (settings: { readonly tls?: TlsFiles }): Promise<number> => {
      const client = await connect({ nodes: { n1: node.address }, ...settings });
      open.push({ stop: () => client.close() });
      return client.actor(Counter, 'a').add(1, { deadlineMicros: 1_000_000 });
    };
    await expect(add({ tls: { ...foreign, authority: tls.authority } })).rejects.toThrow(
      /TLS handshake, probably because it rejects the certificate/,
    );
    await expect(add({ tls: foreign })).rejects.toThrow('the TLS certificate of the other side is not accepted');
    await expect(add({})).rejects.toThrow('perhaps because it uses TLS');
  });

  test('stops retrying when it is closed', async () => {
    const client = await connect({ nodes: { n1: { host: '127.0.0.1', port: ports[0] } } });
    const outcomes = (): Promise<unknown> =>
      Promise.allSettled([client.actor(Counter, 'a').add(1), client.migrate(actorRef('counter', 'a'), 'n1')]);
    // No node has received them.
    const closed = Array.from({ length: 2 }, () => ({ reason: { code: 'shutting-down', unsure: false } }));
    const before = outcomes();
    await client.close();
    expect(await before).toMatchObject(closed);
    expect(await outcomes()).toMatchObject(closed);
  });

  test('refuses an address that cannot work', async () => {
    await expect(connect({ nodes: { n1: { host: '127.0.0.1', port: 70_000 } } })).rejects.toThrow('node n1 needs an address');
    await expect(connect({ nodes: {} })).rejects.toThrow('a client needs at least one node to call');
  });

  const address = { host: '127.0.0.1', port: 7101 };
  test.each([
    [undefined, 'nodes must have the addresses by node name'],
    [{}, 'nodes must have the addresses by node name'],
    [{ nodes: address }, 'nodes must have the addresses by node name'],
    [{ nodes: [address] }, 'nodes must have the addresses by node name'],
    [{ nodes: { n1: address }, tls: null }, 'tls has no certificate'],
    [{ nodes: { n1: address }, tls: { certificate: 'c.pem', key: 'c.key' } }, 'tls has no authority'],
  ])('refuses the options %j', async (options, message) => {
    await expect(connect(options as never)).rejects.toMatchObject({ code: 'invalid-argument', message: expect.stringContaining(message) });
  });

  test('refuses what is not the type or the address of an actor', async () => {
    const client = await connect({ nodes: { n1: { host: '127.0.0.1', port: ports[0] } } });
    open.push({ stop: () => client.close() });
    expect(() => client.actor(undefined as never, 'a')).toThrow('actor takes the result of defineActor');
    await expect(client.migrate(client.actor('counter', 'a') as never, 'n1', { deadlineMicros: 1 })).rejects.toThrow('use actorRef');
  });
});

describe('an argument that its caller changes after the call', () => {
  const sendThree = (send: (item: { count: number }) => Promise<number>): Promise<number[]> => {
    const item = { count: 0 };
    return Promise.all([1, 2, 3].map((count) => send(Object.assign(item, { count }))));
  };
  const Echo = defineActor({ name: 'echo', state: () => 0, operations: { echo: (_, item: { count: number }) => item.count } });

  test('arrives unchanged on the same node', async () => {
    const Relay = defineActor({ name: 'relay', state: () => 0, operations: { relay: (ctx) => sendThree(ctx.actor(Echo, 'a').echo) } });
    const node = await start({ ...optionsOf(0), actors: [Echo, Relay] });
    expect(await sendThree(node.actor(Echo, 'a').echo)).toEqual([1, 2, 3]);
    expect(await node.actor(Relay, 'a').relay()).toEqual([1, 2, 3]);
  });

  test('arrives unchanged when a client retries', async () => {
    const node = await start({ ...optionsOf(0), actors: [Echo], kelpie: { pendingPerActor: 1 } });
    const client = await connect({ nodes: { n1: node.address } });
    open.push({ stop: () => client.close() });
    expect(await sendThree(client.actor(Echo, 'a').echo)).toEqual([1, 2, 3]);
  });
});

test('a node logs the failures of hooks that no caller sees', async () => {
  const Broken = defineActor({
    name: 'broken',
    state: () => false,
    idleMicros: 1,
    operations: {
      arm(ctx, failsToActivate: boolean) {
        ctx.state = failsToActivate;
        return ctx.reminders.set('r', { afterMicros: 300_000 });
      },
    },
    onActivate(ctx) {
      if (ctx.state) throw new Error('no connection');
    },
    onDeactivate: () => Promise.reject(new Error('no flush')),
    onReminder: () => Promise.reject(new Error('no invoice')),
  });
  const lines: string[] = [];
  const node = await start({ ...optionsOf(0), ...logged(lines), actors: [Broken] });
  await node.actor(Broken, 'a').arm(true);
  await node.actor(Broken, 'b').arm(false);
  for (const line of [
    /onDeactivate of broken:a failed/,
    /broken:a cannot be activated.*no connection/,
    /reminder r of broken:b.*no invoice/,
  ]) {
    await expect.poll(() => lines.join(''), { timeout: 10_000 }).toMatch(line);
  }
});

test('a second process under the name of a node says why it waits, and serves when the first has stopped', async () => {
  const first = await startNode({ ...optionsOf(0), peers: {} });
  open.push(first);
  await first.actor(Counter, 'a').add(1);
  const lines: string[] = [];
  const starting = startNode({ ...optionsOf(1), node: 'n1', peers: {}, ...logged(lines) });
  await vi.waitFor(() => expect(lines.join()).toContain('another process may still run as node n1'), { timeout: 30_000 });
  await first.stop();
  const second = await starting;
  open.push(second);
  expect(await second.actor(Counter, 'a').add(1)).toBe(2);
});
