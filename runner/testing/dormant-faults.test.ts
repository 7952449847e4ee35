/** Faults and goals reach the code that a run without faults never executes. */
import http from 'node:http';
import net from 'node:net';
import { describe, expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { simulation } from '../../src/node/simulation.js';
import type { Run } from '../../src/core/run.js';
import type { HostContext, Sim, SimulationOptions, SimulationProgram } from '../../src/simulation-api/sim.js';
import { checkCase } from '../cases/case-check.js';
import { CASE_SCHEMA } from '../cases/case-file.js';
import { draw } from '../cases/draw.js';
import { prepareHere, runHere } from './run-here.js';

async function prepared(options: SimulationOptions, program: SimulationProgram) {
  const scenario = simulation('late', { latencyMs: 5, ...options }, program);
  await prepareHere(scenario);
  return scenario;
}

async function runsOf(options: SimulationOptions, program: SimulationProgram, seeds = 40): Promise<Run[]> {
  const scenario = await prepared(options, program);
  const runs: Run[] = [];
  for (let seed = 0; seed < seeds; seed++) runs.push((await runHere(draw(seed, scenario, { faults }), { scenario, faults })).run);
  return runs;
}

const firedIn = (runs: readonly Run[], id: string): number =>
  runs.filter((run) => run.faults.some((fault) => fault.id === id && fault.fired > 0)).length;

/** A server that calls `recover` when its request to the store fails, which only a fault can cause. */
const recovering =
  (recover: (host: HostContext, sim: Sim) => unknown, timeoutMs = 50): SimulationProgram =>
  async (sim) => {
    sim.host('store', (host) => host.handle(() => 'ok'));
    let isDone = false;
    sim.host('sender', async (host) => {
      host.handle(() => 'ok');
      try {
        for (let item = 0; item < 50; item++) await host.request('store', item, { timeoutMs });
      } catch {
        await recover(host, sim);
      }
      isDone = true;
    });
    while (!isDone) await sim.sleep(20);
  };

const ignore = (): void => undefined;
const twenty = async (host: HostContext, work: () => unknown): Promise<void> => {
  for (let time = 0; time < 20; time++) await Promise.all([Promise.resolve(work()).catch(ignore), host.sleep(10)]);
};
const write = async ({ disk }: HostContext): Promise<unknown> => (await disk.open('spill', 'write')).write(0, new Uint8Array(8_192));
const spill = (host: HostContext): Promise<void> => twenty(host, () => write(host));

describe('what only a catch block uses gets faults', () => {
  test.each<readonly [string, (host: HostContext) => Promise<void>]>([
    ['disk/write-fail', spill],
    ['disk/full', spill],
    ['resource/fd-exhaustion', spill],
    ['database/slow-read', (host) => twenty(host, () => host.database.transaction().get(Uint8Array.of(1)))],
  ])('%s', { tags: 'slow' }, async (id, recover) => {
    expect(firedIn(await runsOf({ faults: ['network/isolate', id] }, recovering(recover)), id)).toBeGreaterThan(0);
  });

  test('even after a timeout that outlasts the chaos phase', async () => {
    const runs = await runsOf({ faults: ['network/isolate', 'disk/write-fail'] }, recovering(spill, 10_000));
    expect(firedIn(runs, 'disk/write-fail')).toBeGreaterThan(0);
    expect(new Set(runs.map(({ verdict }) => verdict))).toEqual(new Set(['pass']));
  });
});

describe('a host that only a recovery starts', () => {
  const restartsOf = async (standby: (host: HostContext) => unknown): Promise<number> => {
    let restarts = 0;
    await runsOf(
      { faults: ['network/isolate', 'crash/kill'] },
      (sim) => {
        let starts = 0;
        let isStarted = false;
        return recovering(async (host) => {
          if (!isStarted) sim.host('standby', (own) => ((restarts += Math.min(1, starts++)), standby(own)));
          isStarted = true;
          await twenty(host, () => host.request('standby', 'hello', { timeoutMs: 100 }));
        })(sim);
      },
      80,
    );
    return restarts;
  };

  test('is killed if it handles requests or listens', { tags: 'slow' }, async () => {
    expect(await restartsOf((host) => host.handle(() => 'ok'))).toBeGreaterThan(0);
    expect(await restartsOf(() => net.createServer().listen(80))).toBeGreaterThan(0);
  });

  test('is not killed if it only runs to its end', { tags: 'slow' }, async () => {
    expect(await restartsOf((host) => host.sleep(1_000))).toBe(0);
  });
});

test('a host that ends by itself gets faults of its disk', async () => {
  const runs = await runsOf({ faults: ['disk/write-fail', 'crash/kill'] }, (sim) => sim.host('script', spill).finished);
  expect(firedIn(runs, 'disk/write-fail')).toBeGreaterThan(0);
  expect(firedIn(runs, 'crash/kill')).toBe(0);
});

test('a server that the test stops at its end is a server', async () => {
  const runs = await runsOf({ faults: ['crash/kill'] }, async (sim) => {
    const server = sim.host('server', (host) => host.handle(() => 'ok'));
    await sim.sleep(1_000);
    await server.stop();
  });
  expect(firedIn(runs, 'crash/kill')).toBeGreaterThan(0);
});

test('general resource faults act, and those that need settings of Kelpie are refused', async () => {
  const id = 'resource/out-of-memory';
  expect(firedIn(await runsOf({ faults: [id] }, recovering(ignore)), id)).toBeGreaterThan(0);
  await expect(runsOf({ faults: ['resource/mailbox-full'] }, recovering(ignore))).rejects.toThrow("with the settings 'tiny-mailbox'");
});

test('a server with only connections runs out of memory too', async () => {
  const id = 'resource/out-of-memory';
  const runs = await runsOf({ faults: [id] }, async (sim) => {
    sim.host('server', () => void net.createServer((socket) => socket.on('error', ignore).resume()).listen(80));
    await sim.host('client', async (host) => {
      const socket = net.connect(80, 'server').on('error', ignore);
      await twenty(host, () => socket.write('hello'));
      socket.destroy();
    }).finished;
  });
  expect(firedIn(runs, id)).toBeGreaterThan(0);
});

test('a fault that never wakes changes nothing, and the case of the run repeats it', { tags: 'slow' }, async () => {
  const scenario = await prepared({ faults: 'swarm' }, recovering(spill));
  let dropped = 0;
  for (let seed = 0; seed < 60; seed++) {
    const drawn = draw(seed, scenario, { faults });
    expect(CASE_SCHEMA.parse(drawn)).toEqual(drawn);
    checkCase(drawn, { scenarios: [scenario], faults, bugs: [] });
    const { run } = await runHere(drawn, { scenario, faults });
    dropped += drawn.faults.length - run.case.faults.length;
    expect((await runHere(run.case, { scenario, faults })).run).toEqual(run);
    expect(run.faults.filter(({ id }) => /^(database|service)\//.test(id))).toEqual([]);
  }
  expect(dropped).toBeGreaterThan(60);
});

test('a run has the goals that only it states', async () => {
  const stating = recovering((_host, sim) => [sim.sometimes('spilled'), sim.sometimes('spilled twice', false)]);
  const goals = (await runsOf({ faults: ['network/isolate'] }, stating)).map(({ sometimes }) => sometimes);
  expect(goals).toContainEqual({ spilled: 1, 'spilled twice': 0 });
  expect(goals).toContainEqual({});
});

test.each(['network/partition', 'network/partition-oneway', 'network/flap', 'network/slow-pair'])(
  '%s reaches the link between a server and a host that ends by itself',
  { tags: 'slow' },
  async (id) => {
    const program: SimulationProgram = async (sim) => {
      sim.host('server', (host) => host.handle(() => 'ok'));
      await sim.host('client', async (host) => {
        for (let item = 0; item < 40; item++) await host.request('server', item, { timeoutMs: 50 }).catch(() => undefined);
      }).finished;
    };
    const runs = await runsOf({ faults: [id] }, program);
    expect(firedIn(runs, id)).toBeGreaterThan(2);
    const scenarios = [await prepared({ faults: [id] }, program)];
    for (const run of runs) checkCase(run.case, { scenarios, faults, bugs: [] });
  },
);

test.each([
  ['server', ['server']],
  ['bank', ['bank']],
  ['bank', ['server', 'bank']],
])('many partitions separate a client from %s among %j', async (to, names) => {
  const runs = await runsOf({ faults: ['network/partition'] }, async (sim) => {
    const calls = async (host: HostContext) => {
      for (let item = 0; item < 40; item++) await host.request(to, item, { timeoutMs: 50 }).catch(() => undefined);
    };
    for (const name of names) sim.host(name, (host) => host.handle(() => 'ok'), { outside: name === 'bank' });
    await sim.host('client', calls).finished;
  });
  expect(firedIn(runs, 'network/partition')).toBeGreaterThan(runs.length / 3);
});

test('an outside service fails even if only the test calls it', async () => {
  const statuses = new Set<number>();
  await runsOf({ faults: ['service/rate-limited'] }, async (sim) => {
    await sim.host('bank', () => void http.createServer((_request, response) => response.end()).listen(80), { outside: true }).listening();
    for (let item = 0; item < 5; item++) statuses.add((await fetch('http://bank')).status);
  });
  expect([...statuses]).toEqual([200, 429]);
});
