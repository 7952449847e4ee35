import http from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { createGzip } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { checkSeeds } from '../../../runner/testing/check-seeds.js';
import { codeOf, resultOf } from '../fixtures/result-of.js';
import { simulation } from '../simulation.js';

const get = (url: string, options: http.RequestOptions = {}): Promise<string> =>
  new Promise((resolve, reject) => {
    const module = url.startsWith('https') ? https : http;
    module.get(url, options, (response) => void text(response).then(resolve, reject)).on('error', reject);
  });

describe('a client', () => {
  test('keeps its connections for itself', async () => {
    const result = await resultOf(async (sim) => {
      sim.host('server', () => {
        let connections = 0;
        http
          .createServer((_request, response) => response.end(String(connections)))
          .on('connection', () => connections++)
          .listen(80);
      });
      const ask = async (): Promise<string[]> => [
        await get('http://server'),
        await get('http://server'),
        await (await fetch('http://server')).text(),
        await (await fetch('http://server')).text(),
      ];
      return [await sim.host('a', ask).finished, await sim.host('b', ask).finished];
    });
    expect(result).toEqual([
      // In the real network too, fetch opens a second connection while it finishes with the first.
      ['1', '1', '2', '3'],
      ['4', '4', '5', '6'],
    ]);
  });

  test('uses every class of fetch', async () => {
    const result = await resultOf(async (sim) => {
      sim.host('server', () => {
        http
          .createServer((request, response) => {
            response.setHeader('x-type', String(request.headers['content-type']).replace(/boundary=.*/, ''));
            request.pipe(response);
          })
          .listen(80);
      });
      return sim.host('client', async () => {
        const request = new Request('http://server/path', { method: 'POST', body: 'text', headers: new Headers({ a: 'b' }) });
        const response = await fetch(request);
        const form = new FormData();
        form.set('name', 'value');
        const formed = await fetch('http://server', { method: 'POST', body: form });
        return [
          response instanceof Response,
          await response.text(),
          formed.headers.get('x-type'),
          (await formed.text()).includes('value'),
          await new Response('own').text(),
        ];
      }).finished;
    });
    expect(result).toEqual([true, 'text', 'multipart/form-data; ', true, 'own']);
  });

  test('sees the errors of a real network', async () => {
    const result = await resultOf(async (sim) => {
      const server = sim.host('server', () => void http.createServer(() => undefined).listen(80));
      return sim.host('client', async (host) => {
        const refused = [await codeOf(get('http://server:81')), await codeOf(fetch('http://server:81'))];
        const unknown = [await codeOf(get('http://nowhere')), await codeOf(fetch('http://nowhere'))];
        const impatient = await codeOf(fetch('http://server', { signal: AbortSignal.timeout(1_000) }));
        const killed = [codeOf(get('http://server')), codeOf(fetch('http://server'))];
        await host.sleep(500);
        server.crash();
        return [refused, unknown, impatient, await Promise.all(killed)];
      }).finished;
    });
    expect(result).toEqual([
      ['ECONNREFUSED', 'ECONNREFUSED'],
      ['ENOTFOUND', 'ENOTFOUND'],
      DOMException.TIMEOUT_ERR,
      ['ECONNRESET', 'UND_ERR_SOCKET'],
    ]);
  });
});

describe('a server', () => {
  test('has the simulated date, and ends requests that take too long', async () => {
    const result = await resultOf(
      async (sim) => {
        sim.host('server', () => {
          const server = http.createServer((request, response) => void request.resume().on('end', () => response.end()));
          server.requestTimeout = 60_000;
          server.listen(80);
        });
        return sim.host('client', async () => {
          const { headers } = await fetch('http://server');
          const since = Date.now();
          const slow = http.request('http://server', { method: 'POST' });
          slow.write('never ends');
          const status = await new Promise((resolve) => slow.on('response', ({ statusCode }) => resolve(statusCode)).on('error', resolve));
          return [headers.get('date') === new Date(since).toUTCString(), status, Date.now() - since >= 60_000];
        }).finished;
      },
      { timeoutMs: 300_000 },
    );
    expect(result).toEqual([true, 408, true]);
  });

  test('compresses its answers', async () => {
    const result = await resultOf(async (sim) => {
      sim.host('server', () => {
        http
          .createServer((_request, response) => {
            response.writeHead(200, { 'content-encoding': 'gzip' });
            const gzip = createGzip();
            gzip.pipe(response);
            gzip.end('x'.repeat(100_000));
          })
          .listen(80);
      });
      return sim.host('client', async () => (await (await fetch('http://server')).text()).length).finished;
    });
    expect(result).toBe(100_000);
  });

  test('answers https without encryption, in the name of a service outside', async () => {
    const result = await resultOf(async (sim) => {
      sim.host('api.example.com', () => void https.createServer((_request, response) => response.end('secure')).listen(443));
      const ask = async (): Promise<string[]> => [
        await get('https://api.example.com'),
        await (await fetch('https://api.example.com/v1')).text(),
      ];
      return sim.host('client', ask).finished;
    });
    expect(result).toEqual(['secure', 'secure']);
  });

  test('that throws fails the run with its own line', async () => {
    const scenario = simulation('tried', async (sim) => {
      sim.host('server', () => {
        http
          .createServer(() => {
            throw new Error('out of luck');
          })
          .listen(80);
      });
      await sim.host('client', () => get('http://server')).finished;
    });
    const failure = await checkSeeds(scenario, { seeds: 1 }, {});
    expect(failure?.run.reason).toMatch(/^server crashed: Error: out of luck\n.*\n.*http\.test\.ts:\d+/);
  });
});

test('a server closes its connections in the order in which it accepted them', async () => {
  const [accepted, closed] = await resultOf(async (sim) => {
    const order: [unknown[], unknown[]] = [[], []];
    const server = sim.host('server', async (host) => {
      const own = http.createServer((_request, response) => response.end()).listen(80);
      own.on('connection', (socket) => {
        const { remoteAddress } = socket;
        order[0].push(remoteAddress);
        socket.on('close', () => order[1].push(remoteAddress));
      });
      await host.sleep(1_000);
      own.close();
      await host.sleep(1_000);
    });
    for (let nth = 0; nth < 12; nth++) sim.host(`client${nth}`, (host) => fetch('http://server').then(() => host.sleep(3_000)));
    await server.finished;
    return [order[0].length, order[1].map((address) => order[0].indexOf(address))];
  });
  expect(accepted).toBe(12);
  expect(closed).toEqual(Array.from({ length: 12 }, (_, nth) => nth));
});
