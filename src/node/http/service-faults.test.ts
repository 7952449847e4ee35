/** What each fault of services, connections and processes looks like to ordinary Node programs. */
import fs from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import express from 'express';
import { describe, expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { draw } from '../../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../../runner/testing/run-here.js';
import type { Sim, SimulationOptions } from '../../simulation-api/sim.js';
import { codeOf } from '../fixtures/result-of.js';
import { simulation } from '../simulation.js';

type Program = (sim: Sim, note: (what: string) => void) => Promise<unknown>;

/** Everything that the program notes in some seeds, each of which must pass and repeat. */
async function notedUnder(named: NonNullable<SimulationOptions['faults']>, program: Program, seeds = 8): Promise<readonly string[]> {
  const noted = new Set<string>();
  const scenario = simulation(
    'faulted',
    { faults: named, latencyMs: 1, timeoutMs: 600_000 },
    async (sim) => void (await program(sim, (what) => noted.add(what))),
  );
  await prepareHere(scenario);
  for (let seed = 0; seed < seeds; seed++) {
    const { run } = await runHere(draw(seed, scenario, { faults }), { scenario, faults });
    expect([run.verdict, run.reason]).toEqual(['pass', undefined]);
    if (seed === 0) expect((await runHere(run.case, { scenario, faults })).run.traceHash).toBe(run.traceHash);
  }
  return [...noted].sort();
}

const BODY = 'charged';
const ORDERS = 12;

/** Notes for each order what the client saw, and how often the bank processed it. */
const paying =
  (outside: boolean): Program =>
  async (sim, note) => {
    const processed: string[] = [];
    sim.host(
      'bank',
      () =>
        void express()
          .post('/', async (request, response) => (processed.push(await text(request)), response.send(BODY)))
          .listen(80),
      { outside },
    );
    await sim.host('shop', async (host) => {
      await host.sleep(100);
      for (let order = 0; order < ORDERS; order++) {
        const begun = Date.now();
        const seen = await fetch('http://bank/', { method: 'POST', body: String(order) }).then(
          (response) =>
            response.text().then(
              (body) =>
                `${response.status}${response.headers.has('retry-after') ? ' retry-after' : ''}${!response.ok || body === BODY ? '' : body.length > 1_000 ? ' huge' : ' damaged'}`,
              () => 'cut body',
            ),
          (error) => codeOf(Promise.reject(error)),
        );
        note(`${String(seen)}${Date.now() - begun > 100 ? ' late' : ''}, ${processed.filter((one) => one === String(order)).length}x`);
        await host.sleep(200);
      }
    }).finished;
  };

describe('an outside service', () => {
  test.each<readonly [string, readonly (string | RegExp)[]]>([
    ['service/error-5xx', [/^50\d, 0x/, /^50\d, 1x/]],
    ['service/error-4xx', [/^4\d\d, 0x/]],
    ['service/rate-limited', ['429 retry-after, 0x']],
    ['service/slow-start', ['200 late, 1x']],
    ['service/truncated-stream', ['cut body, 1x']],
    ['service/malformed-body', ['200 damaged, 1x']],
    ['service/duplicate-delivery', ['200, 2x']],
    ['service/refused', ['UND_ERR_SOCKET, 0x']],
    ['service/server-crash', ['UND_ERR_SOCKET, 0x', 'UND_ERR_SOCKET, 1x']],
    ['service/timeout', [/^UND_ERR_SOCKET late, [01]x/, /^UND_ERR_HEADERS_TIMEOUT late, [01]x/, 'cut body late, 1x']],
    ['network/lost-response', ['ECONNRESET, 1x']],
    ['network/connection-reset', [/^ECONNRESET, 0x/]],
  ])('under %s', { tags: 'slow' }, async (id, expected) => {
    const noted = await notedUnder([id], paying(true), id === 'service/timeout' ? 40 : 8);
    for (const one of expected) expect(noted).toContainEqual(expect.stringMatching(one));
    expect(noted.filter((one) => one !== '200, 1x' && !expected.some((other) => one.match(other)))).toEqual(
      id === 'network/connection-reset' ? expect.any(Array) : [],
    );
  });

  test('that is slow gets the body of a request whose client has given up', { tags: 'slow' }, async () => {
    const noted = await notedUnder(['service/slow-start'], async (sim, note) => {
      const app = () => express().post('/', express.json(), ({ body }, response) => (note(`gets ${JSON.stringify(body)}`), response.end()));
      await sim.host('bank', () => void app().listen(80), { outside: true }).listening();
      await sim.host('shop', async (host) => {
        const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '[1]' };
        for (let order = 0; order < 5 * ORDERS; order++) {
          await fetch('http://bank/', { ...post, signal: AbortSignal.timeout(200) }).catch(({ name }) => note(name));
          await host.sleep(1_000);
        }
        await host.sleep(31_000);
      }).finished;
    });
    expect(noted).toEqual(['TimeoutError', 'gets [1]']);
  });

  test('that sets Transfer-Encoding itself has no chunk sizes in a changed body', async () => {
    const noted = await notedUnder(['service/malformed-body'], async (sim, note) => {
      const server = () => http.createServer((_, response) => response.setHeader('transfer-encoding', 'chunked').end(BODY));
      await sim.host('bank', () => void server().listen(80), { outside: true }).listening();
      await sim.host('shop', async (host) => {
        for (let order = 0; order < ORDERS; order++) {
          note(await (await fetch('http://bank/')).text());
          await host.sleep(200);
        }
      }).finished;
    });
    expect(noted).toEqual([BODY, 'cha\uFFFD\0']);
  });

  test('is never crashed, and swarm keeps it well-behaved', async () => {
    const noted = await notedUnder(
      'swarm',
      async (sim, note) => {
        let starts = 0;
        sim.host('other', () => void http.createServer().listen(80));
        sim.host('mail', (host) => (note(`start ${++starts}`), host.handle(() => 'sent')), { outside: true });
        await sim.host('app', async (host) => {
          for (let i = 0; i < ORDERS; i++)
            await host
              .request('mail', i, { timeoutMs: 500 })
              .catch((error: Error) => note(error.message.replace(/.*: /, '')))
              .then(() => host.sleep(100));
        }).finished;
      },
      60,
    );
    expect(noted.filter((one) => one.startsWith('start'))).toEqual(['start 1']);
    expect(noted).toContainEqual(expect.stringMatching(/^status (?:5|429)/));
    expect(noted.filter((one) => /damaged|large|status 4(?!29)/.test(one))).toEqual([]);
  });
});

test('a host that is not marked gets faults of services only when they are named', { tags: 'slow' }, async () => {
  expect(await notedUnder(['service/rate-limited'], paying(false))).toContain('429 retry-after, 0x');
  expect((await notedUnder('swarm', paying(false), 30)).filter((one) => /^[45]\d\d/.test(one))).toEqual([]);
});

test('a lookup fails', async () => {
  const noted = await notedUnder(['network/dns-failure'], async (sim, note) => {
    sim.host('server', () => void http.createServer((_request, response) => response.setHeader('connection', 'close').end()).listen(80));
    await sim.host('client', async (host) => {
      for (let i = 0; i < ORDERS; i++) note(String(await host.sleep(100).then(() => codeOf(fetch('http://server')))));
    }).finished;
  });
  expect(noted).toEqual(['EAI_AGAIN', 'no error']);
});

describe('a process', () => {
  const ticking: Program = async (sim, note) => {
    for (const name of ['one', 'two']) {
      let written = 0;
      sim.host(name, (host) => {
        if (written > 0)
          note(fs.existsSync('log') && fs.readFileSync('log').length >= written ? 'restarts with its data' : 'restarts without');
        host.lifecycle.onStop(async () => note(`${name} gets SIGTERM`));
        let last = Date.now();
        setInterval(() => {
          if (Date.now() - last > 100) note('is late');
          last = Date.now();
          fs.appendFileSync('log', 'x');
          written++;
        }, 50);
        host.handle(() => null);
      });
    }
    await sim.sleep(5_000);
  };

  test.each([
    ['crash/kill-process', ['restarts with its data']],
    ['crash/rolling-restart', ['one gets SIGTERM', 'restarts with its data', 'two gets SIGTERM']],
    ['schedule/event-loop-stall', ['is late']],
  ])('under %s', async (id, expected) => expect(await notedUnder([id], ticking)).toEqual(expected));
});

test('a client that calls a service gets its faults, as a server does', { tags: 'slow' }, async () => {
  const noted = await notedUnder(['service/error-5xx'], async (sim, note) => {
    await sim.host('api', () => void http.createServer((_request, response) => response.end()).listen(80)).listening();
    await sim.host('client', async (host) => {
      for (let nth = 0; nth < 50; nth++) {
        note(String((await fetch('http://api', { method: 'HEAD' })).status)[0] ?? '');
        await host.sleep(100);
      }
    }).finished;
  });
  expect(noted).toEqual(['2', '5']);
});

test('faults change the HTTP/1.1 responses of an HTTP/2 server', async () => {
  const noted = await notedUnder(['service/rate-limited'], async (sim, note) => {
    const serve = () => void http2.createSecureServer({ allowHTTP1: true }, (_, response) => void response.end()).listen(443);
    await sim.host('bank', serve, { outside: true }).listening();
    const status = () => new Promise((resolve) => https.get('https://bank/', (response) => resolve(response.resume().statusCode)));
    await sim.host('shop', async () => {
      for (let order = 0; order < ORDERS; order++) note(String(await status()));
    }).finished;
  });
  expect(noted).toEqual(['200', '429']);
});
