// @own-process AsyncLocalStorage changes how every later promise is printed.
import { AsyncLocalStorage } from 'node:async_hooks';
import dns from 'node:dns';
import { once } from 'node:events';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { draw } from '../../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../../runner/testing/run-here.js';
import type { Sim } from '../../simulation-api/sim.js';
import { codeOf, resultOf } from '../fixtures/result-of.js';
import { simulation } from '../simulation.js';

/** Resolves when a connection is open. */
const open = async (port: number, host = 'server', options: Partial<net.TcpNetConnectOpts> = {}): Promise<net.Socket> => {
  const socket = net.connect({ port, host, ...options });
  await once(socket, 'connect');
  return socket;
};

const echo = (sim: Sim): void => void sim.host('server', () => void net.createServer((socket) => socket.pipe(socket)).listen(7));

test('a server gets every byte and answers after the client has ended', async () => {
  const result = await resultOf(async (sim) => {
    sim.host('server', () => {
      net
        .createServer({ allowHalfOpen: true }, (socket) => {
          let bytes = 0;
          socket.on('data', (part) => (bytes += part.length)).on('end', () => socket.end(`${bytes} bytes`));
        })
        .listen(7);
    });
    return sim.host('client', async () => {
      const socket = await open(7);
      for (let i = 0; i < 100; i++) socket.write('x'.repeat(10_000));
      socket.end();
      return text(socket);
    }).finished;
  });
  expect(result).toBe('1000000 bytes');
});

test('a writer waits for a slow reader', async () => {
  const result = await resultOf(async (sim) => {
    sim.host('server', () => void net.createServer((socket) => socket.pause()).listen(7));
    return sim.host('client', async (host) => {
      const socket = await open(7);
      let taken = 0;
      const write = (): void => void socket.write(Buffer.alloc(65_536), () => ++taken < 100 && write());
      write();
      await host.sleep(5_000);
      return taken < 70;
    }).finished;
  });
  expect(result).toBe(true);
});

test('errors are those of a real machine', async () => {
  const result = await resultOf(async (sim) => {
    echo(sim);
    const local = sim.host('local', async (host) => {
      const first = net.createServer().listen(80, 'localhost');
      await once(first, 'listening');
      const second = net.createServer().listen(80);
      const [taken] = (await once(second, 'error')) as [NodeJS.ErrnoException];
      (await open(80, 'localhost')).destroy();
      await host.sleep(1_000);
      const address = first.address();
      first.close();
      return [taken.code, address];
    });
    const client = sim.host('client', async () => {
      const closed = new Promise((resolve) => net.connect({ port: 8, host: 'server' }).on('error', resolve));
      return [
        await codeOf(open(7, 'nowhere')),
        await codeOf(open(80, 'local')),
        await codeOf(open(7, '10.0.9.9')),
        ((await closed) as Error).message,
      ];
    });
    return [await local.finished, await client.finished];
  });
  expect(result).toEqual([
    ['EADDRINUSE', { address: '127.0.0.1', family: 'IPv4', port: 80 }],
    ['ENOTFOUND', 'ECONNREFUSED', 'EHOSTUNREACH', 'connect ECONNREFUSED 10.0.0.2:8'],
  ]);
});

test('a peer sees the end of a killed process, then a broken pipe', async () => {
  const result = await resultOf(async (sim) => {
    const server = sim.host('server', () => void net.createServer(() => undefined).listen(7));
    const client = sim.host('client', async (host) => {
      const socket = await open(7, 'server', { allowHalfOpen: true });
      await host.sleep(1_000);
      server.crash();
      await once(socket.resume(), 'end');
      socket.write('late');
      await host.sleep(1_000);
      socket.write('later');
      const [error] = (await once(socket, 'error')) as [NodeJS.ErrnoException];
      return error.message;
    });
    return client.finished;
  });
  expect(result).toBe('write EPIPE');
});

test('a socket has simulated time-outs, addresses and counters', async () => {
  const result = await resultOf(async (sim) => {
    echo(sim);
    return sim.host('client', async () => {
      const socket = await open(7);
      socket.write('hello');
      const [answer] = (await once(socket, 'data')) as [Buffer];
      const since = Date.now();
      socket.setTimeout(2_000);
      await once(socket, 'timeout');
      const { remoteAddress, remotePort, bytesRead, bytesWritten } = socket;
      return [Date.now() - since, String(answer).length > 0, remoteAddress, remotePort, bytesRead > 0, bytesWritten];
    }).finished;
  });
  expect(result).toEqual([2_000, true, '10.0.0.2', 7, true, 5]);
});

test('the timer of a socket ends with it', async () => {
  const eventsWith = async (millis: number): Promise<number> => {
    const scenario = simulation('timer', async (sim) => {
      echo(sim);
      await sim.host('client', async (host) => {
        const socket = await open(7);
        socket.setTimeout(millis).destroy();
        await host.sleep(2_000);
      }).finished;
    });
    await prepareHere(scenario);
    const { run } = await runHere(draw(1, scenario, { faults }), { scenario, faults });
    return run.events;
  };
  expect(await eventsWith(1_000)).toBe(await eventsWith(0));
});

test('callbacks of a socket keep the context of their request', async () => {
  const storage = new AsyncLocalStorage<string>();
  const result = await resultOf(async (sim) => {
    echo(sim);
    return sim.host('client', () =>
      storage.run('mine', async () => {
        const socket = await open(7);
        return new Promise<string | undefined>((resolve) => {
          socket.once('data', () => resolve(storage.getStore())).write('x');
        });
      }),
    ).finished;
  });
  expect(result).toBe('mine');
});

test('a server stops accepting when it closes, and ends when its connections have', async () => {
  const result = await resultOf(async (sim) => {
    const server = sim.host('server', async (host) => {
      const listening = net.createServer((socket) => socket.resume()).listen(7);
      await host.sleep(500);
      const closed = once(listening, 'close');
      listening.close();
      await closed;
      return host.clock.monotonicMicros();
    });
    return sim.host('client', async (host) => {
      const socket = await open(7);
      await host.sleep(1_000);
      const code = await codeOf(open(7));
      socket.end();
      await server.finished;
      return code;
    }).finished;
  });
  expect(result).toBe('ECONNREFUSED');
});

test('a host function that returns before its server has resolved its address stays up', async () => {
  const result = await resultOf(async (sim) => {
    sim.host('server', () => void net.createServer((socket) => socket.end('here')).listen(7, 'server'));
    await sim.sleep(1_000);
    return sim.host('client', () => text(net.connect(7, 'server'))).finished;
  });
  expect(result).toBe('here');
});

test('processes of one machine reach each other by a path', async () => {
  const result = await resultOf(
    (sim) =>
      sim.host('client', async () => {
        const server = net.createServer((socket) => socket.end('here')).listen('/run/app.sock');
        const answer = await text(net.connect('/run/app.sock'));
        server.close();
        return answer;
      }).finished,
  );
  expect(result).toBe('here');
});

test('names and addresses of hosts are in the DNS', async () => {
  const result = await resultOf(async (sim) => {
    echo(sim);
    return sim.host('client', async () => [
      await dns.promises.lookup('server'),
      await dns.promises.lookup('SERVER', { all: true }),
      await new Promise((resolve) => dns.lookup('localhost', (_error, address) => resolve(address))),
      await codeOf(dns.promises.lookup('nowhere')),
    ]).finished;
  });
  expect(result).toEqual([{ address: '10.0.0.2', family: 4 }, [{ address: '10.0.0.2', family: 4 }], '127.0.0.1', 'ENOTFOUND']);
});
