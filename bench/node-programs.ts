/** Unmodified Node programs: simulated requests beside real ones, and the start of a process with its modules. */
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { faults } from '../faults/index.js';
import { draw } from '../runner/cases/draw.js';
import { prepareHere, runHere } from '../runner/testing/run-here.js';
import { simulation } from '../src/node/simulation.js';
import type { Sim, SimulationProgram } from '../src/simulation-api/sim.js';
import { type BenchRow, perSecond, processorMs, sideBySide } from './bench.js';
import { bundleProgram, programModules } from '../runner/cases/program-bundle.js';
import type { HostHandle } from '../src/core/hosts.js';

const ROUNDS = 5;
/** Enough for V8 to compile what each run loads anew. */
const REQUESTS = 10_000;
const FETCHES = 2_000;
const STARTS = 15;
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

/** A run in which a server starts and handles one request. */
const oneRequest =
  (start: (sim: Sim) => HostHandle<unknown>) =>
  async (sim: Sim): Promise<void> => {
    await start(sim).listening();
    await sim.host('client', () => byHttp('http://server:8080')).finished;
  };

/** The peer is the same program as one bundle, which is how the modules of a host function are loaded. */
export async function processStarts(): Promise<readonly BenchRow[]> {
  const rows: BenchRow[] = [];
  for (const program of ['plain', 'express']) {
    const path = join(import.meta.dirname, '..', '..', 'bench', 'servers', `${program}.js`);
    const bundle = await programModules(path, (await bundleProgram(path)) as string);
    const loaded = await speedOf(
      1,
      oneRequest((sim) => sim.host('server', path)),
    );
    const bundled = await speedOf(
      1,
      oneRequest((sim) => sim.host('server', () => bundle.exports())),
    );
    const micros = (run: () => Promise<number>) => async (): Promise<number> => {
      const ms = await processorMs(async () => {
        for (let nth = 0; nth < STARTS; nth++) await run();
      });
      return (ms * 1_000) / STARTS;
    };
    const beside = await sideBySide(ROUNDS, micros(loaded), micros(bundled));
    rows.push({
      bench: 'process-start',
      unit: 'us',
      against: `a bundle of the ${program} server`,
      goal: 1.3,
      lessIsBetter: true,
      ...beside,
    });
  }
  return rows;
}
