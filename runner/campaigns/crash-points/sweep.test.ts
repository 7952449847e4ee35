/** Sweeps of small systems in this thread. */
import { describe, expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { STEP_ACTIONS } from '../../../faults/step-actions.js';
import type { Case } from '../../../src/core/run.js';
import { simulation } from '../../../src/node/simulation.js';
import type { HostContext, SimulationOptions, SimulationProgram } from '../../../src/simulation-api/sim.js';
import { checkCase } from '../../cases/case-check.js';
import type { Sweep, SweepOptions } from './crash-points.js';
import { observeTrial } from './observe-trial.js';
import { outagesOf, spread } from './single-faults.js';
import { sweepCrashPoints } from './sweep.js';
import { sweptCase } from './swept-case.js';

async function swept(
  program: SimulationProgram,
  bounds: Partial<Sweep> = {},
  options: SimulationOptions = {},
  more: Partial<SweepOptions> = {},
) {
  const scenario = simulation('swept', options, program);
  await scenario.prepare?.();
  const catalogue = { scenarios: [scenario], faults, bugs: [], invariants: [] };
  const cases: Case[] = [];
  let last: Promise<unknown> = Promise.resolve();
  const observe: SweepOptions['observe'] = async (trial) => {
    more.signal?.throwIfAborted();
    cases.push(trial.run);
    const running = last.then(() => observeTrial(trial, catalogue));
    last = running;
    const observed = await running;
    if (typeof observed === 'string') throw new Error(observed);
    return observed;
  };
  const sweep = { ...sweptCase(scenario, 0), actions: STEP_ACTIONS, occurrencesMax: 4, pairsMax: 0, runsMax: 5_000, ...bounds };
  const report = await sweepCrashPoints(sweep, { observe, concurrency: 1, ...more });
  await last;
  if (report.failure !== undefined) checkCase(report.failure.case, catalogue);
  return { ...report, cases, script: report.failure?.case.faults ?? [] };
}

async function insist(host: HostContext, server: string, message: string): Promise<unknown> {
  for (;;) {
    try {
      return await host.request(server, message, { timeoutMs: 2_000 });
    } catch {
      await host.sleep(2_000);
    }
  }
}

/** A server that counts, and a client with so many requests. */
const echo =
  (requests: number): SimulationProgram =>
  async (sim) => {
    sim.host('server', (host) => host.handle(() => true));
    await sim.host('client', async (host) => {
      for (let left = requests; left > 0; left--) await insist(host, 'server', 'ping');
    }).finished;
  };

/** A marker says that the data is complete. Losing both is harmless; keeping only the marker is not. */
const marker =
  (syncsFirst: boolean): SimulationProgram =>
  async (sim) => {
    sim.host('store', async (host) => {
      const { disk } = host;
      const [data, done] = [await disk.open('data', 'write'), await disk.open('done', 'write')];
      sim.assert((await done.size()) === 0 || (await data.size()) > 0, 'the marker is there without the data');
      await disk.syncDirectory('.');
      host.handle(async () => {
        await data.write(0, new Uint8Array(8));
        if (syncsFirst) await data.sync();
        await done.write(0, new Uint8Array(8));
        await done.sync();
        await data.sync();
        return true;
      });
    });
    await sim.host('client', (host) => insist(host, 'store', 'save')).finished;
  };

/** Recovery moves an unfinished job to another file. With the bug it removes the job first. */
const recovery =
  (hasBug: boolean): SimulationProgram =>
  async (sim) => {
    let isAccepted = false;
    sim.host('queue', async (host) => {
      const { disk } = host;
      const create = async (name: string): Promise<void> => {
        await disk.open(name, 'write');
        await disk.syncDirectory('.');
      };
      const names = await disk.list('.');
      sim.assert(!isAccepted || names.length > 0, 'the job is lost');
      if (names.includes('job')) {
        if (!hasBug) await create('recovered');
        await disk.remove('job');
        await create('recovered');
      }
      host.handle(async () => {
        await create('job');
        isAccepted = true;
        return true;
      });
    });
    await sim.host('client', (host) => insist(host, 'queue', 'add')).finished;
  };

test('tries each fault once at each occurrence of each step', async () => {
  const { cases, crashPoints, steps, outagesMicros, cutShort, runs, notTried } = await swept(echo(3));
  expect({ cutShort, steps, crashPoints }).toEqual({ cutShort: undefined, steps: 3, crashPoints: { tried: 6, total: 6 } });
  expect(outagesMicros).toEqual([3_000_000, 40_000_000]);
  expect(runs).toBe(1 + 6 * 8);
  expect(new Set(cases.map((run) => JSON.stringify(run.faults))).size).toBe(runs);
  expect(notTried).toEqual({ occurrences: 0, overBudget: 0, stepsOutsideChaos: 0, hosts: ['client'], timeoutMicros: null });
});

test('counts the occurrences that it leaves out, and the crash points beyond its bound on runs', { tags: 'slow' }, async () => {
  expect(await swept(echo(20), { occurrencesMax: 2, actions: ['kill'] })).toMatchObject({
    crashPoints: { tried: 5, total: 5 },
    notTried: { occurrences: 35 },
  });
  expect(await swept(echo(20), { runsMax: 70 })).toMatchObject({ cutShort: 'runs', runs: 70, crashPoints: { tried: 8, total: 9 } });
});

test('tries every pair once if the budget allows it', async () => {
  const { pairs, cases } = await swept(echo(1), { pairsMax: 5_000, actions: ['kill', 'isolate'] });
  const doubles = cases.filter((run) => run.faults.length === 2).map((run) => JSON.stringify(run.faults));
  expect(pairs.total).toBeGreaterThan(30);
  expect([pairs.tried, doubles.length, new Set(doubles).size]).toEqual([pairs.total, pairs.total, pairs.total]);
  expect(pairs.recoveryStepsTried).toBe(pairs.recoverySteps);
});

describe('finds', () => {
  test('a bug that depends on which writes survive', async () => {
    expect((await swept(marker(false), { actions: ['power-loss'] })).script).toMatchObject([{ id: 'crash/power-loss' }]);
    const { cutShort, cases } = await swept(marker(true), { actions: ['power-loss'] });
    expect(cutShort).toBeUndefined();
    expect(cases.map((run) => run.faults[0]?.params['disk'])).toEqual(expect.arrayContaining(['lose', 'keep', 'tear', 'lose-names']));
  });

  test('a bug that needs a second crash during recovery, with any concurrency', { tags: 'slow' }, async () => {
    expect((await swept(recovery(true))).cutShort).toBeUndefined();
    const { cases: _, ...found } = await swept(recovery(true), { pairsMax: 100 });
    expect(found.script).toHaveLength(2);
    expect(found.script[1]?.before?.step).toMatch(/remove job|open recovered/);
    expect(await swept(recovery(true), { pairsMax: 100 }, {}, { concurrency: 7 })).toMatchObject(found);
    expect((await swept(recovery(false), { pairsMax: 100 })).cutShort).toBeUndefined();
  });

  test('a pause that ends between two timeouts, without rounding them', async () => {
    const { script } = await swept(async (sim) => {
      sim.host('server', (host) => host.handle(() => true));
      await sim.host('client', async (host) => {
        await host.sleep(300);
        const begun = sim.now();
        const warning = host.sleep(12);
        const isAnswered = await host.request('server', 'ping', { timeoutMs: 30 }).catch(() => false);
        sim.assert(!isAnswered || sim.now() - begun < 12, 'a slow response is handled wrongly');
        await warning;
      }).finished;
    });
    expect(script).toMatchObject([{ id: 'schedule/freeze', params: { durationMicros: 18_000 } }]);
  });
});

describe('the budget', () => {
  const replicas =
    (seen: Set<number>): SimulationProgram =>
    async (sim) => {
      const servers = ['a', 'b'].map((name) => sim.host(name, (host) => host.handle(() => true)));
      sim.host('bank', (host) => host.handle(() => true), { outside: true });
      await sim.host('setup', (host) => insist(host, 'bank', 'ping')).finished;
      await sim.sleep(200);
      sim.always('down', () => void seen.add(servers.filter(({ isUp }) => !isUp).length));
      await sim.host('client', (host) => Promise.all(['a', 'b', 'bank'].map((name) => insist(host, name, 'ping')))).finished;
    };

  test.each([1, 2])('has at most crashesMax %i servers down, and spares clients and outside services', async (crashesMax) => {
    const seen = new Set<number>();
    const { cases, crashPoints, notTried } = await swept(replicas(seen), { pairsMax: 200, actions: ['kill'] }, { crashesMax });
    expect(Math.max(...seen)).toBe(crashesMax);
    // The client that has ended uses none of the budget.
    expect(crashPoints).toEqual({ tried: 4, total: 4 });
    expect(new Set(cases.flatMap((run) => run.faults.map(({ before }) => before?.host)))).toEqual(new Set(['a', 'b']));
    expect(notTried.hosts).toEqual(['bank', 'client', 'setup', 'test']);
  });

  test('does not count a crash point at which the simulation has used it up', async () => {
    const report = await swept(async (sim) => {
      const spare = sim.host('spare', (host) => host.handle(() => true));
      await sim.sleep(200);
      spare.crash();
      await echo(1)(sim);
    });
    expect(report).toMatchObject({ cutShort: 'no-crash-points', crashPoints: { tried: 0, total: 2 }, notTried: { overBudget: 2 } });
  });
});

test('says why it could not try anything', async () => {
  expect((await swept(echo(0))).cutShort).toBe('no-crash-points');
  expect((await swept(echo(1), {}, { crashesMax: 0 })).cutShort).toBe('no-crash-points');
  expect(await swept(async (sim) => sim.assert(false, 'always'))).toMatchObject({ cutShort: 'fails-without-faults', runs: 1 });
  let runs = 0;
  expect((await swept((sim) => echo(++runs > 2 ? 0 : 1)(sim))).cutShort).toBe('not-repeatable');
});

test('does not claim a complete search of a simulation that outlasts its timeout, and spares its slow client', async () => {
  const slow: SimulationProgram = async (sim) => {
    sim.host('server', (host) => host.handle(() => true));
    await sim.host('client', async (host) => {
      await insist(host, 'server', 'first');
      await host.sleep(70_000);
      await insist(host, 'server', 'second');
    }).finished;
  };
  const { cutShort, cases } = await swept(slow, { actions: ['kill'] });
  expect(cutShort).toBe('timeout');
  expect(new Set(cases.flatMap((run) => run.faults.map(({ before }) => before?.host)))).toEqual(new Set(['server']));
  expect((await swept(slow, { actions: ['kill'] }, { timeoutMs: 80_000 })).cutShort).toBeUndefined();
});

test('tries only the actions whose effects are allowed', async () => {
  const { cases, cutShort } = await swept(echo(1), {}, { withoutEffects: ['kill', 'partition'] });
  expect(new Set(cases.flatMap((run) => run.faults.map(({ id }) => id)))).toEqual(new Set(['schedule/freeze']));
  expect(cutShort).toBeUndefined();
});

test('reports what it had tried when it is interrupted', async () => {
  const stop = new AbortController();
  const onRun: SweepOptions['onRun'] = (report) => report().runs === 5 && stop.abort();
  expect(await swept(echo(3), {}, {}, { signal: stop.signal, onRun })).toMatchObject({ cutShort: 'interrupted', runs: 5 });
});

test('spreads occurrences over the whole run, without repeating one', () => {
  expect(spread([1, 2, 3, 4, 5, 6, 7, 8, 9], 4)).toEqual([1, 9, 2, 5]);
  for (let length = 0; length < 40; length++) {
    const all = Array.from({ length }, (_, index) => index);
    expect(spread(all, 100).toSorted((a, b) => a - b)).toEqual(all);
  }
});

test('outages end before the next timeout, and the last outlasts all', () => {
  expect(outagesOf([1_000, 1_000_000, 1_100_000, 60_000_000, 86_400_000_000])).toEqual([1_050_000, 1_650_000, 90_000_000]);
});
