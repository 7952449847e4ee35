/** Unmodified Node programs: simulated requests beside real ones. */
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { faults } from '../faults/index.js';
import { draw } from '../runner/cases/draw.js';
import { prepareHere, runHere } from '../runner/testing/run-here.js';
import { simulation } from '../src/node/simulation.js';
import type { SimulationProgram } from '../src/simulation-api/sim.js';
import { type BenchRow, perSecond, sideBySide } from './bench.js';

const ROUNDS = 5;
/** Enough for V8 to compile what each run loads anew. */
const REQUESTS = 10_000;
const FETCHES = 2_000;
const FIXTURES = join(import.meta.dirname, '..', '..', 'src', 'node', 'fixtures');
/** More than a process takes to start. */
const STARTED_MS = 100;

/** How often per second the program does what it does `count` times. */
async function speedOf(count: number, program: SimulationProgram): Promise<() => Promise<number>> {
  const scenario = simulation('bench', { latencyMs: 1 }, program);
  await prepareHere(scenario);
  const drawn = draw(1, scenario, { faults });
  return () =>
    perSecond(count, async () => {
      const { run } = await runHere(drawn, { scenario, faults });
      if (run.verdict !== 'pass') throw new Error(`the simulation failed: ${run.reason ?? run.violations[0]?.seen}`);
    });
}

type Ask = (url: string) => Promise<string>;

const byHttp: Ask = (url) =>
  new Promise((resolve, reject) => {
    const request = http.get(url, (response) => {
      let body = '';
      response.setEncoding('utf8');
      response.on('data', (part) => (body += part));
      response.on('end', () => resolve(body));
    });
    request.on('error', reject);
  });
const byFetch: Ask = async (url) => (await fetch(url)).text();

async function repeated(count: number, ask: Ask, url: string): Promise<void> {
  for (let nth = 0; nth < count; nth++) await ask(url);
}

const simulated =
  (count: number, ask: Ask): SimulationProgram =>
  async (sim) => {
    sim.host('server', join(FIXTURES, 'counter-server.ts'));
    await sim.sleep(STARTED_MS);
    await sim.host('client', () => repeated(count, ask, 'http://server:8080')).finished;
  };

export async function httpRequests(): Promise<readonly BenchRow[]> {
  const server = http.createServer((_request, response) => void response.end('0')).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const real = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const rows: BenchRow[] = [];
  for (const [bench, count, ask] of [
    ['http', REQUESTS, byHttp],
    ['fetch', FETCHES, byFetch],
  ] as const) {
    const overLoopback = (): Promise<number> => perSecond(count, () => repeated(count, ask, real));
    const rates = await sideBySide(ROUNDS, await speedOf(count, simulated(count, ask)), overLoopback);
    rows.push({ bench, unit: 'requests/s', against: 'Node over a real loopback', goal: 1.5, ...rates });
  }
  server.close();
  server.closeAllConnections();
  return rows;
}
