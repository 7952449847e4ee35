/** Each program runs once on real sockets of this machine and once in a simulation, and must see the same. */
import { once } from 'node:events';
import http from 'node:http';
import net, { type AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { testBothWays } from './fixtures/both-ways.js';

const HOST = '127.0.0.1';
/** Longer than anything takes on a loopback interface. */
const SETTLE_MS = 100;

const EVENTS = ['lookup', 'connect', 'ready', 'data', 'end', 'finish', 'drain', 'timeout', 'error', 'close'] as const;

/** Events of one end. Data counts as a whole, because it may arrive in any parts. */
function heard(log: readonly unknown[], name: string): unknown {
  const own = (log as readonly (readonly unknown[])[]).filter(([end]) => end === name);
  const data = own.filter(([, event]) => event === 'data').map(([, , said]) => said);
  return [data.join(''), own.filter(([, event]) => event !== 'data')];
}

/** Records the events of a socket, with what they say. */
function follow(log: unknown[], name: string, socket: net.Socket): net.Socket {
  for (const event of EVENTS) {
    socket.on(event, (value: unknown) => {
      const said =
        value instanceof Error ? ((value as NodeJS.ErrnoException).code ?? value.message) : Buffer.isBuffer(value) ? String(value) : value;
      log.push(said === undefined ? [name, event] : [name, event, said]);
    });
  }
  return socket;
}

interface Pair {
  readonly log: unknown[];
  readonly client: net.Socket;
  readonly server: net.Socket;
}

/** Both ends of a connection. */
async function pair(
  options: net.ServerOpts & { readonly clientHalfOpen?: boolean } = {},
): Promise<Pair & { readonly close: () => Promise<unknown> }> {
  const log: unknown[] = [];
  const listening = net.createServer(options).listen(0, HOST);
  await once(listening, 'listening');
  const { port } = listening.address() as AddressInfo;
  const client = follow(log, 'client', net.connect({ port, host: HOST, allowHalfOpen: options.clientHalfOpen === true }));
  const [server] = (await once(listening, 'connection')) as [net.Socket];
  follow(log, 'server', server);
  await sleep(SETTLE_MS);
  const close = async (): Promise<unknown> => {
    await sleep(SETTLE_MS);
    client.destroy();
    server.destroy();
    listening.close();
    await once(listening, 'close');
    return [heard(log, 'client'), heard(log, 'server')];
  };
  return { log, client, server, close };
}

type Request = (options: http.RequestOptions) => http.ClientRequest;

/** An HTTP server for one program. */
async function serving(
  listener: http.RequestListener,
  use: (request: Request, log: unknown[], server: http.Server) => Promise<unknown>,
): Promise<unknown> {
  const log: unknown[] = [];
  const server = http.createServer(listener).listen(0, HOST);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const result = await use((options) => http.request({ host: HOST, port, ...options }), log, server);
  await sleep(SETTLE_MS);
  server.closeAllConnections();
  server.close();
  return [result, log];
}

const PROGRAMS: Readonly<Record<string, () => Promise<unknown>>> = {
  'a client that ends': async () => {
    const { client, close } = await pair();
    client.end('bye');
    return close();
  },
  'a server that ends with half-open clients': async () => {
    const { client, server, close } = await pair({ clientHalfOpen: true });
    server.end('bye');
    await sleep(SETTLE_MS);
    const states = [client.readyState, server.readyState];
    client.end('still here');
    return [states, await close()];
  },
  'a server that destroys': async () => {
    const { server, close } = await pair();
    server.destroy();
    return close();
  },
  'a server that resets': async () => {
    const { server, close } = await pair();
    server.resetAndDestroy();
    return close();
  },
  'a write to a destroyed peer': async () => {
    const { client, server, close } = await pair({ clientHalfOpen: true });
    server.destroy();
    await sleep(SETTLE_MS);
    client.write('one');
    await sleep(SETTLE_MS);
    return close();
  },
  'a destroyed peer with unread data': async () => {
    const { client, server, close } = await pair({ pauseOnConnect: true });
    server.pause();
    client.write('unread');
    await sleep(SETTLE_MS);
    server.destroy();
    return close();
  },
  'a socket that is idle': async () => {
    const { client, close } = await pair();
    client.setTimeout(20, () => client.end());
    return close();
  },
  'a write after the end': async () => {
    const { client, close } = await pair();
    client.end();
    client.write('late');
    return close();
  },
  'a refused connection': async () => {
    const log: unknown[] = [];
    const server = net.createServer().listen(0, HOST);
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    server.close();
    await once(server, 'close');
    const socket = follow(log, 'client', net.connect(port, HOST));
    log.push([socket.connecting, socket.pending, socket.readyState]);
    await sleep(SETTLE_MS);
    return [log, socket.destroyed];
  },
  'a socket that is destroyed while it connects': async () => {
    const log: unknown[] = [];
    const server = net.createServer().listen(0, HOST);
    await once(server, 'listening');
    const socket = follow(log, 'client', net.connect((server.address() as AddressInfo).port, HOST));
    socket.write('never');
    socket.destroy();
    await sleep(SETTLE_MS);
    server.close();
    return log;
  },
  'an answer without its end': () =>
    serving(
      (_request, response) => {
        response.writeHead(200, { 'content-length': 10 });
        response.write('half');
        setTimeout(() => response.destroy(), 20);
      },
      async (request, log) => {
        const [response] = (await once(request({}).end(), 'response')) as [http.IncomingMessage];
        for (const event of ['data', 'aborted', 'end', 'error', 'close'])
          response.on(event, (value?: unknown) =>
            log.push([event, value instanceof Error ? (value as NodeJS.ErrnoException).code : String(value)]),
          );
        await sleep(SETTLE_MS);
        return [response.complete, response.statusCode];
      },
    ),
  'a client that gives up': () => {
    const seen: unknown[] = [];
    return serving(
      (request, response) => {
        request.on('aborted', () => seen.push('aborted')).on('close', () => seen.push(['request closed', request.complete]));
        response.on('close', () => seen.push(['response closed', response.writableFinished]));
      },
      async (request, log) => {
        const asked = request({ method: 'POST' });
        for (const event of ['error', 'close', 'abort'])
          asked.on(event, (value?: unknown) => log.push([event, (value as NodeJS.ErrnoException | undefined)?.code]));
        asked.write('some');
        await sleep(SETTLE_MS);
        asked.destroy();
        await sleep(SETTLE_MS);
        return seen;
      },
    );
  },
  'a server that closes with idle connections': () =>
    serving(
      (_request, response) => response.end('x'),
      async (request, log, server) => {
        const agent = new http.Agent({ keepAlive: true });
        const [response] = (await once(request({ agent }).end(), 'response')) as [http.IncomingMessage];
        await once(response.resume(), 'end');
        await sleep(SETTLE_MS);
        const free = Object.values(agent.freeSockets).flat().length;
        const extra = http.createServer().listen(0, HOST);
        await once(extra, 'listening');
        extra.close();
        server.closeIdleConnections();
        await sleep(SETTLE_MS);
        log.push(Object.values(agent.freeSockets).flat().length);
        return [free, response.headers.connection, Object.keys(response.headers)];
      },
    ),
  'a request that expects to continue': () =>
    serving(
      (request, response) => void request.on('data', (part) => response.end(part)),
      async (request, log) => {
        const asked = request({ method: 'PUT', headers: { expect: '100-continue' } });
        asked.on('continue', () => {
          log.push('continue');
          asked.end('body');
        });
        asked.flushHeaders();
        const [response] = (await once(asked, 'response')) as [http.IncomingMessage];
        log.push(String(((await once(response, 'data')) as [Buffer])[0]));
        return response.statusMessage;
      },
    ),
  'an upgrade': async () => {
    const server = http.createServer().listen(0, HOST);
    server.on('upgrade', (_request, socket) => {
      socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n');
      socket.pipe(socket);
    });
    await once(server, 'listening');
    const asked = http.get({
      host: HOST,
      port: (server.address() as AddressInfo).port,
      headers: { connection: 'Upgrade', upgrade: 'echo' },
    });
    const [response, socket] = (await once(asked, 'upgrade')) as [http.IncomingMessage, net.Socket];
    socket.write('hello');
    const [echo] = (await once(socket, 'data')) as [Buffer];
    socket.destroy();
    server.close();
    return [response.statusCode, String(echo).startsWith('h')];
  },
};

testBothWays(PROGRAMS);
