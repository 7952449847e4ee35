import dns from 'node:dns';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import https from 'node:https';
import net, { type AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import tls from 'node:tls';
import { expect, test } from 'vitest';
import { programs, recorded } from '../../../runner/fixtures/recorded.js';
import { redis } from '../../servers/redis/server.js';
import type { SimulationOptions } from '../../simulation-api/sim.js';
import { certificate, testBothWays } from '../fixtures/both-ways.js';
import { codeOf, resultOf } from '../fixtures/result-of.js';

const HOST = '127.0.0.1';
/** Longer than anything takes on a loopback interface. */
const SETTLE_MS = 100;
const identity = await certificate();

async function withPort<T>(server: net.Server, use: (port: number) => Promise<T>, host = HOST): Promise<T> {
  await once(server.listen(0, host), 'listening');
  return use((server.address() as AddressInfo).port).finally(() => server.close());
}

const accepted = async (server: net.Server, event = 'connection'): Promise<net.Socket> => ((await once(server, event)) as [net.Socket])[0];

testBothWays({
  'writes of one turn arrive together': () => {
    const server = net.createServer();
    return withPort(server, async (port) => {
      const client = net.connect(port, HOST);
      const [socket] = await Promise.all([accepted(server), once(client, 'connect')]);
      client.write('a');
      client.end('b');
      return String((await once(socket, 'data'))[0]);
    });
  },
  'a large write waits for its reader, and destroy drops the rest': () => {
    const size = 32 << 20;
    const server = net.createServer({ pauseOnConnect: true });
    return withPort(server, async (port) => {
      const client = net.connect(port, HOST);
      const [socket] = await Promise.all([accepted(server), once(client, 'connect')]);
      let isWritten = false;
      const isTaken = client.write(Buffer.alloc(size), () => (isWritten = true));
      await sleep(SETTLE_MS);
      const seen = [isTaken, isWritten];
      client.destroy();
      await once(socket.resume(), 'close');
      return [seen, socket.bytesRead > 0, socket.bytesRead < size];
    });
  },
  'drain follows a large write': () =>
    withPort(
      net.createServer((socket) => socket.resume()),
      async (port) => {
        const client = net.connect(port, HOST);
        await once(client, 'connect');
        const isTaken = client.write(Buffer.alloc(16 << 20));
        await once(client, 'drain');
        client.end();
        return isTaken;
      },
    ),
  'a socket that does not read learns of a reset when it writes': () => {
    const server = net.createServer({ pauseOnConnect: true });
    return withPort(server, async (port) => {
      const client = net.connect(port, HOST);
      const [socket] = await Promise.all([accepted(server), once(client, 'connect')]);
      client.resetAndDestroy();
      await sleep(SETTLE_MS);
      const wasDestroyed = socket.destroyed;
      socket.write('x');
      return [wasDestroyed, ((await once(socket, 'error')) as [Error])[0].message];
    });
  },
  'addresses on loopback': () => {
    const server = net.createServer();
    return withPort(
      server,
      async (port) => {
        const client = net.connect({ port, host: '127.0.0.2', localAddress: '127.0.0.3' });
        const [socket] = await Promise.all([accepted(server), once(client, 'connect')]);
        const seen = [client, socket].map((end) => [end.localAddress, end.remoteAddress, end.remoteFamily]);
        const arePaired = client.localPort === socket.remotePort;
        client.end();
        return [seen, arePaired];
      },
      '0.0.0.0',
    );
  },
  'a listener has its own address only': () =>
    withPort(net.createServer(), async (port) => {
      const other = net.createServer().listen(port, '127.0.0.2');
      const codes = [await codeOf(once(other, 'listening')), await codeOf(once(net.createServer().listen(port, '0.0.0.0'), 'listening'))];
      other.close();
      return [codes, await codeOf(once(net.connect(port, '127.0.0.3'), 'connect'))];
    }),
  'lookup with several addresses, and onread': () =>
    withPort(
      net.createServer((socket) => socket.end('hello')),
      async (port) => {
        const parts: string[] = [];
        const addresses = ['127.0.0.2', HOST].map((address) => ({ address, family: 4 }));
        const client = net.connect({
          port,
          host: 'both.test',
          autoSelectFamily: true,
          lookup: (_name, _options, found) => found(null, addresses),
          onread: {
            buffer: Buffer.alloc(2),
            callback: (length, buffer) => parts.push(Buffer.from(buffer).toString('utf8', 0, length)) > 0,
          },
        });
        await once(client, 'close');
        return [parts, client.autoSelectFamilyAttemptedAddresses.length];
      },
    ),
  'a Unix socket has a file, which blocks its path until it is removed': async () => {
    const path = join(tmpdir(), `kelpie-dst-${process.pid}.sock`);
    const listen = (): Promise<unknown> => codeOf(once(server.listen(path), 'listening'));
    const connect = (): Promise<unknown> => codeOf(text(net.connect(path)));
    const server = net.createServer((socket) => socket.end());
    const seen = [await connect(), await listen(), fs.existsSync(path), await connect()];
    await once(server.close(), 'close');
    fs.writeFileSync(path, '', { flag: 'wx' });
    seen.push(await listen());
    fs.rmSync(path);
    return seen;
  },
  'a reset ends a write that waits': () => {
    const server = net.createServer();
    return withPort(server, async (port) => {
      const client = net.connect(port, HOST);
      const socket = await accepted(server);
      socket.write(Buffer.alloc(32 << 20));
      await sleep(SETTLE_MS);
      client.destroy();
      return codeOf(once(socket, 'close'));
    });
  },
  'a wrong callback of setTimeout is rejected': async () => {
    const socket = new net.Socket().setTimeout(1_000);
    return codeOf(sleep(0).then(() => socket.setTimeout(1, 'late' as never))).finally(() => socket.destroy());
  },
  'a full server drops connections': () => {
    const server = Object.assign(net.createServer(), { maxConnections: 1 });
    return withPort(server, async (port) => {
      const first = net.connect(port, HOST);
      await accepted(server);
      const [[dropped], rest] = await Promise.all([once(server, 'drop'), text(net.connect(port, HOST))]);
      first.end();
      return [(dropped as net.DropArgument).remoteAddress, rest];
    });
  },
  'an https server has connections before their handshake': () => {
    const server = https.createServer(identity);
    const seen: string[] = [];
    for (const event of ['connection', 'secureConnection']) server.on(event, () => seen.push(event));
    return withPort(server, async (port) => {
      const silent = net.connect(port, HOST);
      await sleep(SETTLE_MS);
      silent.destroy();
      return seen;
    });
  },
  'TLS begins in the middle of a connection': () => {
    const server = net.createServer((plain) => {
      plain.write('!');
      const socket = new tls.TLSSocket(plain, { isServer: true, ...identity });
      socket.once('secure', () => socket.pipe(socket));
    });
    return withPort(server, async (port) => {
      let clear = '';
      const socket = net.connect(port, HOST).on('data', (part) => (clear += String(part)));
      await once(socket, 'data');
      const secure = tls.connect({ socket, rejectUnauthorized: false }, () => secure.end('secret'));
      return [await text(secure), clear];
    });
  },
  'a TLS client gets a session, and resumes it': () => {
    const server = tls.createServer(identity, (socket) => socket.end('hello'));
    return withPort(server, async (port) => {
      const first = tls.connect(port, HOST, { rejectUnauthorized: false }).resume();
      const [session] = await once(first, 'session');
      const second = tls.connect(port, HOST, { rejectUnauthorized: false, session }).resume();
      await once(second, 'secureConnect');
      const isReused = second.isSessionReused();
      for (const socket of [first, second]) socket.destroy();
      return isReused;
    });
  },
  'TLS agrees on a protocol and a name': () => {
    const server = tls.createServer({ ...identity, ALPNProtocols: ['b', 'a'] });
    return withPort(server, async (port) => {
      const connect = (...ALPNProtocols: string[]): tls.TLSSocket =>
        tls.connect(port, HOST, { ALPNProtocols, servername: 'shop.test', rejectUnauthorized: false });
      const client = connect('a', 'b');
      const [socket] = await Promise.all([accepted(server, 'secureConnection'), once(client, 'secureConnect')]);
      client.end();
      const seen = [client, socket.resume()].map((end) => [end instanceof tls.TLSSocket, (end as tls.TLSSocket).alpnProtocol]);
      return [seen, Reflect.get(socket, 'servername'), await codeOf(once(connect('c'), 'secureConnect'))];
    });
  },
});

test('between hosts, the seed decides which writes arrive together and which in parts', async () => {
  const chunks = new Set<string>();
  await resultOf(async (sim) => {
    sim.host('server', () => void net.createServer((socket) => socket.on('data', (chunk) => chunks.add(String(chunk)))).listen(7));
    return sim.host('client', async (host) => {
      const socket = net.connect(7, 'server');
      for (let pair = 0; pair < 100; pair++) {
        await host.sleep(100);
        socket.write('ab');
        socket.write('cd');
      }
      return 'sent';
    }).finished;
  });
  expect([...chunks]).toEqual(expect.arrayContaining(['abcd', 'ab', 'cd', 'a']));
});

/** What a client sees, and after how many seconds, when the network is cut for a time. */
const afterSilence = (ms: number, act: (socket: net.Socket) => unknown, options: SimulationOptions = {}): Promise<string> =>
  resultOf(
    async (sim) => {
      await sim
        .host('server', () => void net.createServer((socket) => socket.on('error', () => undefined).pipe(socket)).listen(7))
        .listening();
      return sim.host('client', async () => {
        const socket = net.connect(7, 'server');
        await once(socket, 'connect');
        await sleep(10);
        sim.partition('server', 'client');
        setTimeout(() => sim.heal(), ms);
        const since = performance.now();
        const other = act(socket);
        const code = await codeOf(once(other instanceof net.Socket ? other : socket, 'data'));
        return `${String(code)} after ${Math.round((performance.now() - since) / 1_000)} s`;
      }).finished;
    },
    { latencyMs: 1, timeoutMs: 10_000_000, ...options },
  );

const HOUR_MS = 3_600_000;

// Retransmissions follow after 0.2, 0.6, 1.4 ... 25.4 s. libuv sends 10 probes, one each second.
test.each([
  ['a write is sent again with backoff', 20_000, (socket: net.Socket) => socket.write('x'), 'no error after 25 s'],
  ['keep-alive notices', 20_000, (socket: net.Socket) => socket.setKeepAlive(true, 1_000), 'ETIMEDOUT after 11 s'],
])('silence: %s', async (_name, ms, act, expected) => expect(await afterSilence(ms, act)).toBe(expected));

// The defaults of tcp(7).
test.each([
  ['a write', (socket: net.Socket) => socket.write('x'), 925],
  ['connecting', () => net.connect(7, 'server'), 127],
  ['keep-alive without a delay', (socket: net.Socket) => socket.setKeepAlive(true), 7_875],
])('in endless silence, %s fails', async (_name, act, seconds) =>
  expect(await afterSilence(3 * HOUR_MS, act)).toBe(`ETIMEDOUT after ${seconds} s`),
);

test('tcpTimeoutMs shortens the wait', async () =>
  expect(await afterSilence(20_000, (socket) => socket.write('x'), { tcpTimeoutMs: 6_000 })).toBe('ETIMEDOUT after 6 s'));

test('a new connection does not wait for the retransmission of an old one', async () => {
  const act = (socket: net.Socket): void => {
    socket.write('old');
    setTimeout(
      () =>
        net
          .connect(7, 'server')
          .end('new')
          .once('data', (bytes) => socket.emit('data', bytes)),
      15_000,
    );
  };
  expect(await afterSilence(14_000, act)).toBe('no error after 15 s');
});

test('a run that ends with waiting requests names their connections and lines', async () => {
  const file = programs({
    'web.js': `\n fetch('http://server/');`,
    'cache.js': `const client = new (require('ioredis'))({ host: 'redis' });
      setTimeout(async () => {
        await client.get('a');
      }, 2_000);`,
  });
  const { run } = await recorded(async (sim) => {
    sim.host('server', () => void net.createServer().listen(80));
    sim.host('redis', redis());
    const clients = ['web', 'cache'].map((name) => sim.host(name, file(`${name}.js`)).finished);
    await sim.sleep(1_000);
    sim.partition('cache', 'redis');
    await Promise.all(clients);
  });
  expect(run.waiting).toEqual([
    expect.stringMatching(/^web has waited \d+ s for server:80, and it has sent nothing; .*web.js:2$/),
    expect.stringMatching(/^cache has waited \d+ s for redis:6379, and the network loses what is sent to it; .*cache.js:3$/),
  ]);
});

test('resolvers know the addresses of hosts, and where a MongoDB would listen', async () => {
  const result = await resultOf(async (sim) => {
    sim.host('server', () => undefined);
    return sim.host('client', async () => {
      const resolver = new dns.promises.Resolver();
      resolver.setServers(['10.0.0.2:5353']);
      return [
        [resolver.getServers(), dns.getServers()],
        await resolver.resolve4('server', { ttl: true }),
        await resolver.resolveSrv('_mongodb._tcp.server'),
        await dns.promises.reverse('10.0.0.2'),
        await dns.promises.lookupService(HOST, 80),
        await Promise.all([dns.promises.resolveTxt('server'), resolver.resolveSrv('nowhere')].map(codeOf)),
      ];
    }).finished;
  });
  expect(result).toEqual([
    [['10.0.0.2:5353'], ['127.0.0.11']],
    [{ address: '10.0.0.2', ttl: 30 }],
    [{ name: 'server', port: 27017, priority: 0, weight: 0, type: 'SRV' }],
    ['server'],
    { hostname: 'localhost', service: 'http' },
    ['ENODATA', 'ENOTFOUND'],
  ]);
});
