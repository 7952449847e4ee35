import { once } from 'node:events';
import fs from 'node:fs';
import http2 from 'node:http2';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { certificate, testBothWays } from '../fixtures/both-ways.js';
import { codeOf, resultOf } from '../fixtures/result-of.js';

const identity = await certificate();
const FILE = join(tmpdir(), `kelpie-dst-http2-${process.pid}`);

type Server = http2.Http2Server | http2.Http2SecureServer;

async function withSession(server: Server, use: (session: http2.ClientHttp2Session, port: number) => Promise<unknown>): Promise<unknown> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const session = http2.connect(`${'setSecureContext' in server ? 'https' : 'http'}://127.0.0.1:${port}`, { rejectUnauthorized: false });
  const result = await use(session, port);
  session.close();
  await new Promise((resolve) => server.close(resolve));
  return result;
}

async function ask(session: http2.ClientHttp2Session, path = '/', body?: string): Promise<unknown[]> {
  const stream = session.request({ ':path': path, ':method': body === undefined ? 'GET' : 'POST' });
  let trailers = {};
  stream.on('trailers', (given: object) => (trailers = Object.fromEntries(Object.entries(given))));
  if (body !== undefined) stream.end(body);
  const [headers] = (await once(stream, 'response')) as [http2.IncomingHttpHeaders];
  const isNow = Math.abs(Date.parse(String(headers.date)) - Date.now()) < 5_000;
  return [headers[':status'], headers['content-length'], isNow, await text(stream), trailers];
}

testBothWays({
  'streams with trailers and bodies beyond the window': () => {
    const server = http2.createServer().on('stream', (stream) => {
      stream.respond({}, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ done: 'yes' }));
      void text(stream).then((body) => stream.end(String(body.length)));
    });
    return withSession(server, (session) => Promise.all([1, 70_000, 400_000].map((length) => ask(session, '/', 'x'.repeat(length)))));
  },
  'the compatibility API with TLS, beside HTTP/1.1': () => {
    const server = http2.createSecureServer({ ...identity, allowHTTP1: true }, ({ httpVersion, socket }, response) =>
      response.end(`${httpVersion} ${socket.remoteAddress}`),
    );
    return withSession(server, async (session, port) => {
      const [old] = await once(https.get({ host: '127.0.0.1', port, rejectUnauthorized: false, agent: false }), 'response');
      return [await text(old), await ask(session), session.encrypted, session.alpnProtocol];
    });
  },
  'pushes, pings, timeouts and cancelled streams': () => {
    const seen: unknown[] = [];
    const server = http2.createServer().on('stream', (stream) => {
      stream.pushStream({ ':path': '/more' }, (_error, push) => push.end('pushed'));
      stream.on('close', () => seen.push(stream.rstCode));
    });
    return withSession(server, async (session) => {
      const stream = session.request();
      const [push] = await once(session, 'stream');
      seen.push(
        await text(push),
        await new Promise((resolve) => session.ping((error, _millis, payload) => resolve([error, payload.length]))),
      );
      stream.setTimeout(50);
      await once(stream, 'timeout');
      stream.close(http2.constants.NGHTTP2_CANCEL);
      await sleep(100);
      return seen;
    });
  },
  'files as responses': async () => {
    fs.mkdirSync(dirname(FILE), { recursive: true });
    fs.writeFileSync(FILE, 'one two three');
    const server = http2.createServer().on('stream', (stream, { ':path': path }) => {
      const onError = ({ code }: NodeJS.ErrnoException): void => {
        stream.respond({ ':status': 404 });
        stream.end(code);
      };
      stream.respondWithFile(path === '/' ? FILE : `${FILE}-missing`, {}, { offset: 4, length: 3, onError });
    });
    return withSession(server, async (session) => [await ask(session), await ask(session, '/missing')]).finally(() => fs.rmSync(FILE));
  },
  'a refused connection never connects': async () => {
    const server = http2.createServer();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    await new Promise((resolve) => server.close(resolve));
    return codeOf(promisify(http2.connect)(`http://127.0.0.1:${port}`));
  },
});

test('a client sees a killed server, and a timer of the test runner is not taken for its code', { tags: 'slow' }, async () => {
  const clock = setInterval(() => setTimeout(() => Date.now(), 1), 1);
  const result = await resultOf(async (sim) => {
    const server = sim.host(
      'server',
      () => void http2.createServer((request, response) => request.url === '/' && response.end('hi')).listen(80),
    );
    return sim.host('client', async () => {
      const session = http2.connect('http://server');
      const bodies = await Promise.all(Array.from({ length: 50 }, async () => (await ask(session))[3]));
      const stream = session.request({ ':path': '/never' }).resume();
      await sleep(1_000);
      server.crash();
      await once(stream, 'close');
      return [new Set(bodies), stream.rstCode];
    }).finished;
  }).finally(() => clearInterval(clock));
  expect(result).toEqual([new Set(['hi']), http2.constants.NGHTTP2_CANCEL]);
});

test('gRPC with TLS between programs, which then end', async () => {
  const { key, cert } = await certificate('server');
  const env = { KEY: key, CERTIFICATE: cert };
  const result = await resultOf(async (sim) => {
    await sim.host('server', '../fixtures/packages/grpc.js', { env }).listening();
    const client = sim.host('client', '../fixtures/packages/grpc-client.js', { env });
    return [await client.finished, client.logs.join()];
  });
  expect(result).toEqual([0, '2,4,6,8,10']);
});
