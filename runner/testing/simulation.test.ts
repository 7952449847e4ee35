/** What `simulation()` offers, run in this thread as `simTest` does. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { draw, simulate } from '../entries/index.js';
import { searchReportsSoFar } from '../../src/core/search-progress.js';
import type { Sim, SimulationOptions } from '../../src/simulation-api/sim.js';
import { simulation } from '../../src/simulation-api/simulation.js';
import { checkSeeds, seedNotice, seedsOf } from './check-seeds.js';
import { failureMessage } from './failure-message.js';

const NO_ENVIRONMENT = {};
const check = (program: (sim: Sim) => Promise<void> | void, seeds = 20, options: SimulationOptions = {}) =>
  checkSeeds(simulation('tried', options, program), { seeds }, NO_ENVIRONMENT);
const violationOf = async (program: (sim: Sim) => Promise<void> | void, seeds?: number) => {
  const failure = await check(program, seeds);
  return failure?.run.violations[0] ?? failure?.run.reason;
};

describe('checks', () => {
  test('an assertion fails the run with its message', async () => {
    expect(await violationOf((sim) => sim.assert(false, 'one is small'))).toMatchObject({ invariant: 'assert', seen: 'one is small' });
    expect(await violationOf((sim) => sim.assert(true, 'one is small'))).toBeUndefined();
  });

  test('an invariant is checked after each step, also between two of the same moment', async () => {
    const program = (high: number) => async (sim: Sim) => {
      let level = 0;
      sim.always('the level stays low', () => level < 3 || `the level is ${level}`);
      sim.host('pump', async (host) => {
        await host.sleep(5);
        level = high;
        await host.sleep(0);
        level = 0;
      });
      await sim.sleep(500);
    };
    expect(await violationOf(program(3))).toMatchObject({ invariant: 'the level stays low', seen: 'the level is 3' });
    expect(await violationOf(program(2))).toBeUndefined();
  });

  test('something must happen within its time', async () => {
    const program = (afterMs: number) => async (sim: Sim) => {
      let done = false;
      void sim.sleep(afterMs).then(() => (done = true));
      await sim.eventually('it is done', () => done, { withinMs: 100 });
    };
    expect(await violationOf(program(300))).toMatchObject({ invariant: 'it is done' });
    expect(await violationOf(program(50))).toBeUndefined();
  });

  test('a history must be linearizable', async () => {
    const program = (isStale: boolean) => async (sim: Sim) => {
      let value = 0;
      const old = value;
      const history = sim.history('register');
      await history.operation('ann', 'write', 1, async () => void (value = 1));
      await history.operation('ben', 'read', null, async () => (isStale ? old : value));
    };
    expect(await violationOf(program(true))).toMatchObject({
      invariant: 'linearizability',
      seen: 'ben: read = 0 is impossible after ann: write 1',
    });
    expect(await violationOf(program(false))).toBeUndefined();
  });

  test('a history that is too hard for the search does not count as valid', { tags: 'slow' }, async () => {
    const scenario = simulation('hard', {}, async (sim) => {
      const history = sim.history('counter');
      await Promise.all(Array.from({ length: 30 }, (_, bit) => history.operation(`c${bit}`, 'add', 2 ** bit, () => sim.sleep(1))));
      await history.operation('ann', 'read', null, async () => -1);
    });
    const { run } = await simulate(draw(1, scenario), { scenario });
    expect([run.verdict, run.judgements['stated-checks']]).toEqual(['unknown', 'unknown']);
  });

  test.each([
    ['counter', 12, (history, nth, sim) => history.operation(`c${nth}`, 'add', 2 ** nth, () => sim.sleep(1)), -1],
    [
      'rw-register',
      400,
      (history, nth, sim) => history.operation(`c${nth}`, 'txn', [['w', 'x', nth]], () => sim.sleep(1).then(() => [['w', 'x', nth]])),
    ],
  ])('the long check of a %s shows its progress to watchdogs, and a short one does not', async (model, many, update, wrongRead) => {
    const repeatsWith = async (updates) => {
      const scenario = simulation('long', {}, async (sim) => {
        const history = sim.history(model);
        await Promise.all(Array.from({ length: updates }, (_, nth) => update(history, nth, sim)));
        if (wrongRead !== undefined) return void (await history.operation('ann', 'read', null, async () => wrongRead));
        await history.operation('ann', 'txn', [['r', 'x', null]], async () => [['r', 'x', 0]]);
      });
      const numbers = [];
      await simulate(draw(1, scenario), { scenario, onProgress: (events) => void numbers.push(events) });
      return numbers.filter((events, at) => events !== 0 && events === numbers[at - 1]).length;
    };
    expect(await repeatsWith(many)).toBeGreaterThan(0);
    expect(await repeatsWith(2)).toBe(0);
  });

  test('many short searches show their progress together', async () => {
    const scenario = simulation('keys', {}, async (sim) => {
      const history = sim.history('kv');
      for (let nth = 0; nth < 1_500; nth++) await history.operation('ann', 'put', [`k${nth}`, 'v'], async () => {});
    });
    const numbers = [];
    const { run } = await simulate(draw(1, scenario), { scenario, onProgress: (events) => void numbers.push(events) });
    expect(run.verdict).toBe('pass');
    expect(numbers.some((events, at) => events !== 0 && events === numbers[at - 1])).toBe(true);
  });

  test('the long check of a set shows its progress', async () => {
    const scenario = simulation('elements', {}, async (sim) => {
      const history = sim.history('set-full');
      const elements = [];
      for (let nth = 0; nth < 400; nth++) {
        await history.operation('ann', 'add', nth, async () => void elements.push(nth));
        await history.operation('ann', 'read', null, async () => [...elements]);
      }
    });
    const before = searchReportsSoFar();
    expect((await simulate(draw(1, scenario), { scenario })).run.verdict).toBe('pass');
    // One for the elements of the reads, and two for following each element through them.
    expect(searchReportsSoFar() - before).toBe(3);
  });

  test('transactions must keep a consistency model', async () => {
    const program = (consistency: 'serializable' | 'snapshot-isolation') => async (sim: Sim) => {
      const history = sim.history('rw-register', { consistency });
      // Both read before one of them writes.
      const skewed = (client: string, seen: string, changed: string) =>
        history.operation(
          client,
          'txn',
          [
            ['r', seen, null],
            ['w', changed, 1],
          ],
          async () => {
            await sim.sleep(10);
            return [
              ['r', seen, null],
              ['w', changed, 1],
            ];
          },
        );
      await Promise.all([skewed('ann', 'x', 'y'), skewed('ben', 'y', 'x')]);
    };
    expect(await violationOf(program('serializable'))).toMatchObject({
      invariant: 'serializable',
      seen: expect.stringMatching(/^write skew: .* T1 comes before T2: T1 read null in key x, and did not see the write of T2\./),
    });
    expect(await violationOf(program('snapshot-isolation'))).toBeUndefined();
  });

  test('an operation that rejects may have taken effect, or not', async () => {
    const program = (isApplied: boolean) => async (sim: Sim) => {
      const history = sim.history('register');
      await history.operation('ann', 'write', 1, async () => undefined);
      const lost = history.operation('ann', 'write', 2, () => Promise.reject(new Error('timeout')));
      await lost.catch(() => undefined);
      await history.operation('ben', 'read', null, async () => (isApplied ? 2 : 1));
    };
    expect(await violationOf(program(true))).toBeUndefined();
    expect(await violationOf(program(false))).toBeUndefined();
  });
});

test('a failing value shrinks to the smallest one', async () => {
  const failure = await check((sim) => {
    const amounts = sim.draw(fc.array(fc.nat(1_000), { maxLength: 10 }));
    sim.assert(!amounts.some((amount) => amount >= 10), `one of ${JSON.stringify(amounts)} is too large`);
  });
  expect(failure?.shrunk?.cutShort).toBeUndefined();
  expect(failure?.run.violations[0]?.seen).toBe('one of [10] is too large');
});

describe('hosts', () => {
  test('answer requests, and are reached again after a restart', async () => {
    const failure = await check(async (sim) => {
      const server = sim.host('server', (host) => host.handle((request, from) => `${from} says ${JSON.stringify(request)}`));
      const ask = (name: string) =>
        sim.host(name, async (host) => (await host.waitFor('server'), await host.request('server', 'hi'))).finished;
      sim.assert((await ask('ann')) === 'ann says "hi"', 'the answer is wrong');
      server.crash();
      const late = ask('ben');
      await sim.sleep(100);
      server.restart();
      sim.assert((await late) === 'ben says "hi"', 'the answer after the restart is wrong');
    });
    expect(failure).toBeUndefined();
  });

  test('keep what they print', async () => {
    const failure = await check(async (sim) => {
      const printer = sim.host('printer', () => console.info('%d pages', 3));
      await printer.finished;
      sim.assert(printer.logs.join() === 'something else', `it printed ${printer.logs.join()}`);
    });
    expect(failure?.run.violations[0]?.seen).toBe('it printed 3 pages');
    expect(failureMessage('tried', failure ?? expect.fail('no failure'), 'again')).toMatch(/printer +prints 3 pages/);
  });

  test('may have the name of the simulated database', async () => {
    const failure = await check(
      async (sim) => {
        sim.host('database', (host) => host.handle(() => 'here'));
        await sim.host('client', (host) => host.waitFor('database', { timeoutMs: 300_000 })).finished;
      },
      60,
      { faults: 'swarm', timeoutMs: 600_000 },
    );
    expect(failure?.run.reason).toBeUndefined();
  });

  test('that throw fail the run with the place', async () => {
    const failure = await check((sim) => {
      sim.host('server', () => {
        throw new Error('out of paper');
      });
      return sim.sleep(1_000);
    });
    expect(failure?.run.verdict).toBe('crash');
    expect(failure?.run.reason).toMatch(/server crashed: Error: out of paper/);
  });
});

test('tasks that wake together go on a few microtasks apart, in an order of the seed', async () => {
  const first = new Set<string>();
  const failure = await check(async (sim) => {
    const order: string[] = [];
    await Promise.all(['ann', 'ben', 'eve'].map((name) => sim.sleep(10).then(() => order.push(name))));
    first.add(order.join());
  }, 50);
  expect(failure).toBeUndefined();
  expect(first.size).toBe(6);
});

test.each<readonly [string, (sim: Sim) => unknown, RegExp]>([
  ['sleep', (sim) => sim.sleep(Number.NaN), /sleep takes milliseconds from 0, not NaN/],
  ['a host twice', (sim) => [sim.host('a', () => undefined), sim.host('a', () => undefined)], /there is a host 'a' already/],
  ['a partition of nobody', (sim) => sim.partition('nobody', 'test'), /there is no host 'nobody' to cut off/],
  ['a model', (sim) => sim.history('stack' as 'set'), /knows no model 'stack'; choose one of register, cas/],
])('a mistake in %s names the value and the remedy', async (_, program, message) => {
  const outcome = check(async (sim) => void (await program(sim)), 1).then((failure) => failure?.run.reason ?? 'passes', String);
  expect(await outcome).toMatch(message);
});

test('the network can have a fixed latency and loss', async () => {
  const exchange = async (sim: Sim): Promise<void> => {
    let got = 0;
    sim.host('server', ({ transport }) => {
      transport.listen(() => void got++);
      return new Promise<void>(() => undefined);
    });
    await sim.sleep(200);
    await sim.host('client', async ({ transport, sleep }) => {
      for (let message = 0; message < 100; message++) transport.send('server', new Uint8Array(1));
      await sleep(7);
      sim.assert(got === 0, `${got} messages came too early`);
      await sleep(2);
      sim.assert(got === 100, `${got} of 100 messages have arrived`);
    }).finished;
  };
  expect(await check(exchange, 5, { latencyMs: 8 })).toBeUndefined();
  const seen = (await check(exchange, 5, { latencyMs: 8, lossPercent: 40 }))?.run.violations[0]?.seen ?? '';
  expect(Number(/^\d+/.exec(seen))).toBeGreaterThan(40);
  expect(Number(/^\d+/.exec(seen))).toBeLessThan(80);
});

test.each([
  [{}, { KELPIE_SEED: '7' }, [7]],
  [{}, { DST_SEED: '8' }, [8]],
  [{}, { KELPIE_SEED: '7', DST_SEED: 'not read' }, [7]],
  [{}, { KELPIE_SEED: '', DST_SEED: '8', KELPIE_SEEDS: '2' }, [8]],
  [{ seeds: 2 }, { DST_SEED: '7x' }, [0, 1]],
  [{ seeds: 5 }, { KELPIE_SEEDS: '2' }, [0, 1]],
  [{ seeds: 3, keep: [9, 1] }, {}, [9, 1, 0, 2]],
])('the seeds of %j with %j', (options, environment, seeds) => expect(seedsOf(options, environment)).toEqual(seeds));

test.each([
  [{}, undefined],
  [{ KELPIE_SEED: '7', DST_SEED: '8' }, undefined],
  [{ DST_SEED: '8' }, expect.stringContaining('only seed 8 runs, because the environment variable DST_SEED')],
  [{ DST_SEED: '7x' }, expect.stringContaining('DST_SEED is ignored, because "7x" is not a seed')],
])('the notice about %j', (environment, notice) => expect(seedNotice(environment)).toEqual(notice));

test('a wrong number of seeds names where it comes from', () => {
  expect(() => seedsOf({}, { KELPIE_SEEDS: 'many' })).toThrow("KELPIE_SEEDS must be a whole number from 1 to 10000000, not 'many'");
  expect(() => seedsOf({}, { KELPIE_SEED: '7x' })).toThrow("KELPIE_SEED: '7x' is not a seed");
  expect(() => seedsOf({ seeds: 0 }, {})).toThrow("seeds must be a whole number from 1 to 10000000, not '0'");
});

test('a wrong entry of keep is refused', () => {
  expect(() => seedsOf({ keep: [-1] }, {})).toThrow("keep: '-1' is not a seed");
  expect(() => seedsOf({ keep: 77 as never }, {})).toThrow('keep must be an array');
});

test('a named fault that no run could have is an error', async () => {
  const program = (sim: Sim): Promise<void> => {
    sim.host('server', (host) => host.handle(() => 'ok'));
    return sim.sleep(500);
  };
  await expect(check(program, 5, { faults: ['crash/kill', 'disk/full'] })).rejects.toThrow('The fault disk/full had nothing to act on');
  expect(await check(program, 5, { faults: ['crash/kill'] })).toBeUndefined();
});

test('simulations of concurrent tests take turns', async () => {
  const program = async (sim: Sim): Promise<void> => {
    await sim.host('one', (host) => host.sleep(5)).finished;
    sim.assert(new Date().getUTCFullYear() >= 1970, 'there is no date');
  };
  expect(await Promise.all([check(program, 3), check(program, 3), check(program, 3)])).toEqual([undefined, undefined, undefined]);
});
