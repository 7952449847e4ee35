/** The function of a simulation runs like any host, and every run of it counts. */
import assert from 'node:assert';
import { writeFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { simulation } from '../../src/node/simulation.js';
import type { Sim, SimulationOptions, SimulationProgram } from '../../src/simulation-api/sim.js';
import { checkSeeds } from './check-seeds.js';

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** The message of the failure, or `pass` with the ids of the caveats. */
async function outcomeOf(options: SimulationOptions, program: SimulationProgram, seeds = 30): Promise<string> {
  const caveats = new Set<string>();
  const failure = await checkSeeds(
    simulation('test', options, program),
    { seeds },
    {},
    {
      onRun: (run) => run.caveats?.forEach(({ id }) => caveats.add(id)),
      onCaveat: ({ id }) => caveats.add(id),
    },
  );
  const run = failure?.unrepeated ?? failure?.run;
  return run === undefined ? ['pass', ...caveats].join(' ') : (run.violations[0]?.seen ?? String(run.reason));
}

const measuresTimer: SimulationProgram = async (sim) => {
  const start = Date.now();
  await sleep(50);
  sim.assert(Date.now() - start >= 50, 'early');
};

const readsTwice: SimulationProgram = async (sim) => {
  for (let round = 0; round < 20; round++) {
    const first = Date.now();
    sim.assert(Date.now() - first < 100, 'paused');
    await sleep(100);
  }
};

describe('faults reach the test', () => {
  test('and make its timers early', async () => {
    expect(await outcomeOf({ faults: 'swarm' }, measuresTimer, 100)).toBe('early');
  });

  test('unless its effects are left out', async () => {
    expect(await outcomeOf({ faults: 'swarm', withoutEffects: { test: ['clock'] } }, measuresTimer, 100)).toBe('pass');
  });

  test('on its disk', async () => {
    const writes: SimulationProgram = async (sim) => {
      await writeFile('/note', 'text');
      sim.assert(sim.now() < 50, 'slow');
    };
    expect(await outcomeOf({}, writes)).toBe('pass');
    expect(await outcomeOf({ faults: ['disk/slow'] }, writes)).toBe('slow');
  });

  test.each(['schedule/pause', 'schedule/event-loop-stall'] as const)('%s between two reads of a clock, as for a server', async (fault) => {
    const inServer: SimulationProgram = async (sim) => {
      sim.host('server', (host) => (host.handle(() => null), readsTwice(sim)));
      await sim.sleep(2_000);
    };
    expect(await outcomeOf({ faults: [fault] }, readsTwice)).toBe('paused');
    expect(await outcomeOf({ faults: [fault], withoutEffects: { test: ['pause'] } }, inServer)).toBe('paused');
  });
});

test('the seed chooses the time of day, which all hosts share', async () => {
  const sameDay: SimulationProgram = async (sim) => {
    const before = new Date().getUTCDate();
    const later = await sim.host('other', () => new Date()).finished;
    sim.assert(Math.abs(Date.now() - later.getTime()) < 10, 'another clock');
    sim.assert(later.getUTCDate() === before, 'another day');
  };
  expect(await outcomeOf({}, sameDay)).toBe('another day');
});

describe('what the test leaves pending', () => {
  const after =
    (ms: number, callback: () => void): SimulationProgram =>
    async () => {
      await sleep(1);
      setTimeout(callback, ms);
    };
  const throws = (): never => {
    throw new Error('late');
  };

  test('fails it with an assertion, or with any other error', async () => {
    expect(
      await outcomeOf(
        {},
        after(20, () => assert.fail('late')),
      ),
    ).toContain('late');
    expect(await outcomeOf({}, after(20, throws))).toContain('late');
  });

  test.each([
    [90, /Error: late/],
    [3_900, /Error: late/],
    [4_200, /^pass fails-later$/],
    [59_000, /^pass fails-later$/],
    [61_000, /^pass$/],
  ] as const)('an error after %i ms', async (ms, outcome) => {
    expect(await outcomeOf({ timeoutMs: 1_000 }, after(ms, throws))).toMatch(outcome);
  });

  test.each<[string, (sim: Sim) => unknown]>([
    ['an error', throws],
    ['a failed assertion', () => assert.fail('late')],
    ['a failed sim.assert', (sim) => sim.assert(false, 'late')],
    ['an error of the work that it starts', () => sleep(1).then(() => writeFile('/missing/late', ''))],
  ])('of an unreferenced timer, %s is only a caveat', async (_what, callback) => {
    const leaving =
      (isReferenced: boolean): SimulationProgram =>
      async (sim) => {
        await sleep(1);
        // Another unreferenced timer excuses nothing.
        setTimeout(() => undefined, 5).unref();
        setTimeout(callback, 20, sim)[isReferenced ? 'ref' : 'unref']();
      };
    expect(await outcomeOf({}, leaving(false))).toBe('pass fails-later');
    expect(await outcomeOf({}, leaving(true))).toContain('late');
  });

  test('an unreferenced timer still fails a test that is running', async () => {
    const program = async (): Promise<void> => {
      setTimeout(throws, 5).unref();
      await sleep(20);
    };
    expect(await outcomeOf({}, program)).toContain('late');
  });

  test('has a bound on its events', async () => {
    let ticks = 0;
    const program: SimulationProgram = async () => {
      await sleep(1);
      ticks = 0;
      setInterval(() => ticks++, 1);
    };
    expect(await outcomeOf({}, program, 1)).toBe('pass left-interval/1');
    expect(ticks).toBeGreaterThan(1_500);
    expect(ticks).toBeLessThan(2_500);
  });

  test.each<[string, () => unknown]>([
    ['is unreferenced', () => setInterval(() => undefined, 1_000).unref()],
    [
      'clears itself',
      () =>
        setInterval(function clear(this: NodeJS.Timeout) {
          clearInterval(this);
        }, 1_000),
    ],
  ])('names no interval that %s', async (_name, start) => {
    expect(await outcomeOf({}, () => sleep(1).then(() => void start()), 1)).toBe('pass');
  });

  test('does not make the errors of other hosts count', async () => {
    const program: SimulationProgram = async (sim) => {
      let isOver = false;
      sim.host('server', (host) => (host.handle(() => null), void setInterval(() => assert(!isOver), 10)));
      await sim.sleep(60);
      setTimeout(() => (isOver = true), 10);
      setTimeout(() => undefined, 90);
    };
    // In a seed whose chaos phase has ended before, the run itself may go on for as long.
    expect(await outcomeOf({}, program, 1)).toBe('pass');
  });

  test('is nothing if it has only read a clock', async () => {
    expect(await outcomeOf({}, () => void Date.now())).toBe('pass');
  });
});

describe('the run before the seeds', () => {
  test('counts', async () => {
    let runs = 0;
    expect(await outcomeOf({}, (sim) => sim.assert(runs++ > 0, 'the first use'), 2)).toBe('the first use');
  });

  test('has the given latency', async () => {
    const program: SimulationProgram = async (sim) => {
      sim.host('server', (host) => host.handle(() => null));
      await sim.host('client', (host) => host.request('server', 'ping')).finished;
      sim.assert(sim.now() >= 2_000, 'too fast');
    };
    expect(await outcomeOf({ latencyMs: 1_000 }, program, 2)).toBe('pass');
  });
});

test('sim.always has the clock of the test, and random numbers of its own', async () => {
  const drawn = (hasCheck: boolean) =>
    outcomeOf({}, async (sim) => {
      const begun = Date.now();
      if (hasCheck) sim.always('the clock', () => Math.random() < 1 && Math.abs(Date.now() - begun - sim.now()) <= 1);
      await sim.sleep(5_000);
      sim.assert(false, String(Math.random()));
    });
  expect(await drawn(true)).toBe(await drawn(false));
});

describe('sim.eventually with a result of undefined', () => {
  let attempts = 0;
  const listJobs = () => (assert(++attempts % 2 === 0), [{ state: 'stuck' }]);
  const findJob = () => listJobs().find(({ state }) => state === 'done');
  const outcome = (check: () => unknown) =>
    outcomeOf(
      {},
      (sim) => {
        attempts = 0;
        return sim.eventually('done', check, { withinMs: 100 });
      },
      1,
    );

  test.each([
    [() => listJobs().find(({ state }) => state === 'done'), /^(?!pass)/],
    [async () => (await Promise.resolve(listJobs()))[1], /^(?!pass)/],
    [() => void listJobs(), /^pass$/],
    [() => assert.ok(true), /^pass$/],
    [
      () => {
        assert.ok(
          ['return x'].every((text) => {
            return text !== '';
          }),
        );
      },
      /^pass$/,
    ],
  ])('%s', async (check, expected) => {
    expect(await outcome(check)).toMatch(expected);
  });

  test('from a function that may be a search is no success', async () => {
    expect(await outcome(() => findJob())).not.toContain('pass');
  });
});
