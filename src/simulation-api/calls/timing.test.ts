import { describe, expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { callsText } from '../../../reports/calls.js';
import { CALL_PLAN } from '../../../runner/cases/call-plan-schema.js';
import { checkSeeds, type SeedFailure } from '../../../runner/testing/check-seeds.js';
import { runHere } from '../../../runner/testing/run-here.js';
import type { Run } from '../../core/run.js';
import { simulation } from '../../node/simulation.js';
import type { Sim } from '../sim.js';
import type { CallsOptions, GeneratedCalls } from './calls.js';

type Program = (calls: GeneratedCalls, sim: Sim) => Promise<unknown>;

const scenarioOf = (program: Program) => simulation('time', async (sim) => void (await program(sim.calls(), sim)));
const failureOf = (program: Program, seeds = 60) => checkSeeds(scenarioOf(program), { seeds }, {});
const seen = (failure: SeedFailure | undefined) => failure && (failure.run.violations[0]?.seen ?? failure.run.reason);
const listed = (failure: SeedFailure | undefined) => callsText(failure!.run, failure!.trace).join('\n');
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

describe('a gap', () => {
  /** The second call fails if it comes within this window after the first. */
  const hitsWindow =
    (fromMs: number, toMs: number, startsTimer: (sim: Sim) => unknown, options: CallsOptions = {}): Program =>
    (calls, sim) => {
      let firstMs: number | undefined;
      const use = (): void => {
        if (firstMs === undefined) startsTimer(sim);
        firstMs ??= sim.now();
        sim.assert(sim.now() - firstMs < fromMs || sim.now() - firstMs > toMs, 'in the window');
      };
      return calls.run({ use }, options);
    };

  test.each([
    ['just before', 16_998.5, 16_999.5],
    ['at the same moment as', 16_999.5, 17_000.5],
    ['just after', 17_000.5, 17_001.5],
  ])('ends %s a timer', async (side, fromMs, toMs) => {
    const failure = await failureOf(hitsWindow(fromMs, toMs, () => setTimeout(() => {}, 17_000)));
    expect(listed(failure)).toMatch(new RegExp(`#2 use\\(\\), \\d+ ms after #1, ${side} a timer of 17000 ms$`, 'm'));
    expect(CALL_PLAN.parse(failure!.run.case.calls!['test'])).toEqual(failure!.run.case.calls!['test']);
  });

  test.each<[string, (sim: Sim) => unknown]>([
    ['a signal', () => AbortSignal.timeout(17_000)],
    ['another host', (sim) => sim.host('server', () => sleep(17_000).then(() => new Promise(() => {})))],
  ])('aims at the timer of %s', async (_name, startsTimer) => {
    expect(listed(await failureOf(hitsWindow(16_990, 17_100, startsTimer)))).toContain('a timer of 17000 ms');
  });

  test('takes hours without any timer, unless longestWaitMs forbids that', async () => {
    const afterHours = (options: CallsOptions) => failureOf(hitsWindow(7_200_000, Number.POSITIVE_INFINITY, () => {}, options));
    expect(seen(await afterHours({}))).toBe('in the window');
    expect(await afterHours({ longestWaitMs: 7_000_000 })).toBeUndefined();
  });

  test('costs a bounded number of events beside a fast interval', async () => {
    const runs: Run[] = [];
    const scenario = scenarioOf((calls) => {
      const ticks = setInterval(() => {}, 100);
      return calls.run({ use: () => 1 }, { close: () => clearInterval(ticks) });
    });
    expect(await checkSeeds(scenario, { seeds: 20 }, {}, { onRun: (run) => runs.push(run) })).toBeUndefined();
    expect(Math.max(...runs.map(({ simMicros }) => simMicros))).toBeGreaterThan(400_000_000);
    expect(Math.max(...runs.map(({ events }) => events))).toBeLessThan(20_000);
  });
});

describe('a callback', () => {
  test('may outlast a timeout and its retry', async () => {
    const failure = await failureOf((calls, sim) => {
      const load = calls.callback('load', { mayFail: false });
      async function get(): Promise<void> {
        let timeouts = 0;
        const waiting = sleep(14_000_000).then(() => (timeouts++, sleep(14_000_000).then(() => timeouts++)));
        await load();
        sim.assert(timeouts < 2, 'it ends after both');
        await waiting;
      }
      return calls.run({ get });
    });
    expect(seen(failure)).toBe('it ends after both');
  });

  test('is quick outside of calls.run', async () => {
    const failure = await failureOf(async (calls, sim) => {
      const load = calls.callback('load', { mayFail: false });
      const isQuick = () => Promise.race([load().then(() => true), sleep(1_000).then(() => false)]);
      sim.assert(await isQuick(), 'slow before');
      await calls.run({ get: () => 1 });
      sim.assert(await isQuick(), 'slow after');
    });
    expect(seen(failure)).toBeUndefined();
  });

  test('on which close has given up fails no check, and ends before calls.run does', async () => {
    const failure = await failureOf(async (calls, sim) => {
      const [open, dispose] = [calls.callback('open', { mayFail: false }), calls.callback('dispose', { mayFail: false })];
      const jobs = new Set<Promise<unknown>>();
      function use(): void {
        const job = open().then(dispose);
        jobs.add(job);
        void job.then(() => jobs.delete(job));
      }
      await calls.run({ use }, { close: () => Promise.race([Promise.all(jobs), sleep(1_000)]) });
      sim.assert(jobs.size === 0, 'a job is left');
    }, 150);
    expect(seen(failure)).toBeUndefined();
  });

  const ofLoader =
    (reentrant: boolean): Program =>
    (calls) => {
      const load = calls.callback('load', { atMost: 1, reentrant });
      let pending: Promise<unknown> | undefined;
      return calls.run({ get: () => (pending ??= load().finally(() => (pending = undefined))) });
    };

  test('gets a call inside it only if it is reentrant, or if a stored case says so', async () => {
    expect(await failureOf(ofLoader(false))).toBeUndefined();
    const failure = await failureOf(ofLoader(true));
    expect(listed(failure)).toContain('#2 get(), inside load');
    const stored = JSON.parse(JSON.stringify(failure!.run.case).replaceAll('"listener"', '"callback"'));
    const { run } = await runHere(stored, { scenario: scenarioOf(ofLoader(false)), faults });
    expect(run.traceHash).toBe(failure!.run.traceHash);
  });
});

describe('the end', () => {
  test.each<[string, (dial: () => unknown) => unknown]>([
    ['a timeout', (dial) => setTimeout(dial, 900_000)],
    ['a chain of timeouts', (dial) => sleep(20_000).then(() => setTimeout(dial, 40_000).unref())],
    ['a timeout that is due when its first 6 s end', (dial) => setTimeout(() => setTimeout(dial, 20_000), 6_000)],
    ['an interval', (dial) => setInterval(dial, 120_000).unref()],
  ])('waits for %s', async (_name, start) => {
    const failure = await failureOf((calls) => {
      const dial = calls.callback('dial', { mayFail: false });
      return calls.run({ use: () => 1 }, { close: async () => void start(dial) });
    }, 20);
    expect(seen(failure)).toBe('dial is called after close has resolved');
    expect(failure?.share).toEqual({ failing: 20, tried: 20 });
  });

  test('waits until a callback that an interval retries has succeeded, and lets none fail afterwards', async () => {
    const failure = await failureOf(async (calls, sim) => {
      let unsent = 0;
      const ship = calls.callback('ship');
      setInterval(() => void (unsent > 0 && ship().then(() => (unsent = 0), String)), 10_000).unref();
      await calls.run({ count: () => unsent++ });
      sim.assert(unsent === 0, 'some are not sent');
      await ship();
    });
    expect(seen(failure)).toBeUndefined();
  });

  test('comes although a timeout always sets the next', async () => {
    const beat = (): unknown => setTimeout(beat, 30_000).unref();
    expect(await failureOf((calls) => (beat(), calls.run({ use: () => 1 })), 5)).toBeUndefined();
  });

  test('waits for a call that waits for a timer, unless withinMs says otherwise', async () => {
    const backoff = (options: CallsOptions) =>
      failureOf((calls) => calls.run({ get: () => sleep(90_000).then(() => sleep(90_000)) }, options), 5);
    expect(await backoff({})).toBeUndefined();
    expect(seen(await backoff({ withinMs: 60_000 }))).toContain('still pending after 60000 ms');
  });

  test('finds a call that never settles beside an interval', async () => {
    const failure = await failureOf((calls) => (setInterval(() => {}, 60_000), calls.run({ get: () => new Promise(() => {}) })), 1);
    expect(seen(failure)).toContain('#1 get never settles');
  });
});

test('a test with generated calls gets as many seeds as its work allows', { tags: 'slow' }, async () => {
  async function seedsOf(program: (sim: Sim) => unknown, environment = {}): Promise<number> {
    let runs = 0;
    await checkSeeds(
      simulation('seeds', async (sim) => void (await program(sim))),
      {},
      environment,
      { onRun: () => runs++ },
    );
    return runs;
  }
  const small = (sim: Sim) => sim.calls().run({ use: () => 1 });
  async function large(sim: Sim): Promise<void> {
    for (let step = 0; step < 2_000; step++) await new Promise(setImmediate);
    await small(sim);
  }
  expect([await seedsOf(small), await seedsOf(small, { KELPIE_SEEDS: '7' }), await seedsOf(() => {})]).toEqual([1_000, 7, 100]);
  expect(await seedsOf(large)).toSatisfy((seeds) => seeds > 100 && seeds < 200);
});
