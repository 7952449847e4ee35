/** A run whose workload did not run is never a plain pass, and a correct one has no caveat. */
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../runner/testing/run-here.js';
import type { Run } from '../core/run.js';
import { scaled } from '../fixtures/effort.js';
import type { HostContext, HostProgram, Sim, SimulationOptions, SimulationProgram } from '../simulation-api/sim.js';
import { simulation } from './simulation.js';

async function runOf(program: SimulationProgram, options: SimulationOptions = { latencyMs: 1 }, seed = 0): Promise<Run> {
  const scenario = simulation('audited', { timeoutMs: 600_000, ...options }, program);
  await prepareHere(scenario);
  return (await runHere(draw(seed, scenario, { faults }), { scenario, faults })).run;
}

const remarksOf = ({ verdict, caveats = [] }: Run): string[] => (verdict === 'pass' ? caveats.map(({ id }) => id) : [verdict]);
const never = (): Promise<never> => new Promise(() => undefined);
const TIMEOUT_MS = 20_000;

interface Protocol {
  serve(host: HostContext, work: () => Promise<void>): unknown;
  request(host: HostContext): Promise<unknown>;
}

const serveHttp: Protocol['serve'] = (_host, work) =>
  http
    .createServer((_request, response) => {
      work().then(
        () => response.end(),
        () => response.writeHead(500).end(),
      );
    })
    .listen(80);

const PROTOCOLS = {
  handle: {
    serve: (host, work) => host.handle(() => work().then(() => null)),
    request: (host) => host.request('shop', null),
  },
  fetch: { serve: serveHttp, request: () => fetch('http://shop/', { signal: AbortSignal.timeout(TIMEOUT_MS) }) },
  http: {
    serve: serveHttp,
    request: () =>
      new Promise((resolve, reject) => {
        const request = http.get('http://shop/', (response) => resolve(response.resume())).on('error', reject);
        setTimeout(() => resolve(request.destroy()), TIMEOUT_MS);
      }),
  },
  tcp: {
    serve: (_host, work) =>
      net
        .createServer((socket) => {
          socket.on('error', String).once('data', () => {
            work().then(
              () => socket.end('pong'),
              () => socket.destroy(),
            );
          });
        })
        .listen(80),
    request() {
      const socket = net.connect(80, 'shop').on('data', String);
      socket.write('ping');
      setTimeout(() => socket.destroy(), TIMEOUT_MS);
      return once(socket, 'close');
    },
  },
} satisfies Record<string, Protocol>;
const PROTOCOL_NAMES = Object.keys(PROTOCOLS) as (keyof typeof PROTOCOLS)[];

type Server = (host: HostContext, protocol: Protocol) => unknown;
const working: Server = (host, protocol) => protocol.serve(host, () => Promise.resolve());
const fail = (): Promise<never> => Promise.reject(new Error('broken'));

const BROKEN = {
  'never listens': never,
  'returns without listening': () => undefined,
  'never responds': (host, protocol) => protocol.serve(host, never),
  'fails every request': (host, protocol) => protocol.serve(host, fail),
  'throws at once': fail,
  'throws after a wait': (host) => host.sleep(10).then(fail),
} satisfies Record<string, Server>;

test('a simulation whose clients ignore errors passes plainly, but never with a broken server', async () => {
  const setups = fc.record({
    protocol: fc.constantFrom(...PROTOCOL_NAMES),
    breakage: fc.constantFrom(...(Object.keys(BROKEN) as (keyof typeof BROKEN)[])),
    restart: fc.constantFrom('never', 'on-failure', 'always'),
    profile: fc.constantFrom('none', 'calm', 'swarm'),
    requests: fc.integer({ min: 1, max: 4 }),
    isAwaited: fc.boolean(),
    seed: fc.nat(),
  });
  const property = fc.asyncProperty(setups, async ({ protocol, breakage, restart, profile, requests, isAwaited, seed }) => {
    const shopWith = (server: Server) => async (sim: Sim) => {
      sim.host('shop', (host) => server(host, PROTOCOLS[protocol]), { restart });
      const buyer = sim.host('buyer', async (host) => {
        await host.sleep(100);
        for (let left = requests; left > 0; left--) await PROTOCOLS[protocol].request(host).catch(String);
      });
      await (isAwaited ? buyer.finished : sim.sleep(8_000));
    };
    expect(remarksOf(await runOf(shopWith(working), { faults: profile }, seed))).toEqual([]);
    expect(remarksOf(await runOf(shopWith(BROKEN[breakage]), { faults: profile }, seed))).not.toEqual([]);
  });
  await fc.assert(property, { numRuns: scaled(60), seed: 1 });
});

test.each([
  ['never responds', ['never-served/shop']],
  ['throws after a wait', ['crash', 'hidden-crash/shop']],
])('no fault hides a server that %s', async (breakage, remarks) => {
  const program = async (sim: Sim) => {
    sim.host('shop', (host) => BROKEN[breakage](host, PROTOCOLS.handle), { restart: 'never' });
    sim.host('buyer', (host) => host.sleep(100).then(() => PROTOCOLS.handle.request(host).catch(String)));
    await sim.sleep(8_000);
  };
  const seen = new Set();
  for (let seed = 0; seed < 50; seed++) seen.add(remarksOf(await runOf(program, { faults: 'swarm' }, seed)).join());
  expect(seen).toEqual(new Set(remarks));
});

test.each(PROTOCOL_NAMES)('a client that returns with a request in flight is a caveat: %s', async (name) => {
  const run = await runOf(async (sim) => {
    sim.host('shop', (host) => working(host, PROTOCOLS[name]));
    await sim.host('buyer', async (host) => {
      await PROTOCOLS[name].request(host);
      void PROTOCOLS[name].request(host);
    }).finished;
  });
  expect(remarksOf(run)).toEqual(['work-not-awaited/buyer']);
});

async function poll(host: HostContext, goesOn: (round: number) => boolean): Promise<void> {
  for (let round = 0; goesOn(round); round++) await host.request('shop', null).then(() => host.sleep(100));
}

const UNFINISHED = ['host-not-awaited/buyer'];
test.each<[string, (host: HostContext, sim: Sim) => unknown, string[]]>([
  ['has not begun its work', (host) => host.sleep(5_000), UNFINISHED],
  ['is in the middle of its work', (host) => poll(host, (round) => round < 30), UNFINISHED],
  ['has only an assertion left', (host, sim) => poll(host, (round) => round < 11).then(() => sim.assert(true, 'paid')), UNFINISHED],
  ['is about to fail', (host) => poll(host, (round) => round < 11).then(fail), UNFINISHED],
  ['has left its work to a timer', () => void setTimeout(String, 10), ['work-not-awaited/buyer']],
  [
    'sends in the tick after its end',
    (host) => host.sleep(1).then(() => process.nextTick(() => host.request('shop', null))),
    ['work-not-awaited/buyer'],
  ],
  ['has misspelled the server', (host) => host.request('shopp', null).catch(String), ['unknown-host/shopp']],
  ['has finished', (host) => poll(host, (round) => round < 3), []],
  ['has left the timer of a timeout', (host) => Promise.race([host.request('shop', null), host.sleep(5_000)]), []],
  ['polls forever', (host) => poll(host, () => true), []],
  ['polls until the test ends', (host, sim) => poll(host, () => sim.now() < 1_000), []],
  ['is idle', never, []],
])('a host that nobody awaits and that %s', async (_name, buyer, expected) => {
  const run = await runOf(async (sim) => {
    sim.host('shop', (host) => host.handle(() => null));
    sim.host('buyer', (host) => buyer(host, sim));
    await sim.sleep(1_000);
  });
  expect(remarksOf(run)).toEqual(expected);
});

test('a client that is stuck in one request is a caveat, although others succeeded', async () => {
  const run = await runOf(async (sim) => {
    let requests = 0;
    sim.host('shop', (host) => serveHttp(host, () => (requests++ === 0 ? Promise.resolve() : never())));
    sim.host('buyer', async () => {
      await fetch('http://shop/health');
      await once(http.get('http://shop/pay'), 'response');
    });
    await sim.sleep(1_000);
  });
  expect(remarksOf(run)).toEqual(UNFINISHED);
});

test('a client that only a slow network keeps from finishing is a caveat', async () => {
  const program: SimulationProgram = async (sim) => {
    sim.host('shop', (host) => host.handle(() => null));
    sim.host('buyer', (host) => poll(host, (round) => round < 5));
    await sim.sleep(1_000);
  };
  expect(remarksOf(await runOf(program, { latencyMs: 300 }))).toEqual(UNFINISHED);
});

test.each(['partition', 'hold', 'crash', 'pause', 'outside'] as const)('requests that fail on purpose are no caveat: %s', async (how) => {
  const run = await runOf(async (sim) => {
    const shop = sim.host('shop', (host) => host.handle(fail), { outside: how === 'outside' });
    await sim.sleep(100);
    const buyer = sim.host('buyer', (host) => host.request('shop', null).catch(String));
    if (how === 'partition' || how === 'hold') sim[how]('buyer', 'shop');
    else if (how !== 'outside') shop[how]();
    await buyer.finished;
  });
  expect(remarksOf(run)).toEqual([]);
});

const UPGRADE = 'HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: chat\r\n\r\n';
test.each<[string, () => net.Server, HostProgram<unknown>]>([
  ['to a log collector', () => net.createServer(), () => new Promise((resolve) => net.connect(80, 'shop').write('a line', resolve))],
  [
    'after an upgrade',
    () => http.createServer().on('upgrade', (_request, socket) => socket.write(UPGRADE)),
    async () => {
      const request = http.get('http://shop/', { headers: { connection: 'upgrade', upgrade: 'chat' } });
      const [, socket] = (await once(request, 'upgrade')) as [unknown, net.Socket];
      socket.on('data', String).write('goodbye');
    },
  ],
])('a write %s needs no reply', async (_name, server, client) => {
  const run = await runOf(async (sim) => {
    await sim.host('shop', () => void server().listen(80)).listening();
    await sim.host('buyer', client).finished;
  });
  expect(remarksOf(run)).toEqual([]);
});

test.each([
  [10, Infinity, ['crash']],
  [10_000, Infinity, ['crash']],
  [10, 1, ['restarted/payer', 'uncaught/payer/Error: broken']],
  [10, 25, ['restarted/payer', 'uncaught/payer/Error: broken']],
])('a host that fails %d ms after each of %d starts gives %j', async (afterMs, failures, expected) => {
  const run = await runOf(
    async (sim) => {
      let starts = 0;
      sim.host('payer', (host) => host.sleep(afterMs).then(++starts <= failures ? fail : never), { restart: 'always' });
      await sim.sleep(300_000);
    },
    { latencyMs: 1, failsOnCrash: false },
  );
  expect(remarksOf(run)).toEqual(expected);
  if (run.verdict === 'crash') expect(run.reason).toMatch(/^payer failed at each of its last \d+ starts: Error: broken/);
});
