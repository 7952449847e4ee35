import { expect, test } from 'vitest';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import { simulation } from '../node/simulation.js';
import type { Sim } from './sim.js';

const SOON = { withinMs: 1_000 };
const never = () => false;

/** As `forEach` does with an async callback. */
const dropping = <T>(items: readonly T[], work: (item: T) => Promise<unknown>): void => items.forEach((item) => void work(item));

async function outcomeOf(program: (sim: Sim, server) => unknown): Promise<string> {
  const scenario = simulation('leaves work', async (sim) => {
    await program(
      sim,
      sim.host('server', (host) => host.handle((number) => Number(number) + 2)),
    );
  });
  const failure = await checkSeeds(scenario, { seeds: 3 }, {}).catch((error: Error) => error);
  if (failure === undefined || failure instanceof Error) return failure?.message ?? 'pass';
  return `seed ${failure.seed}${failure.isFirst ? ', before' : ''}: ${failure.run.violations[0]?.seen ?? failure.run.reason}`;
}

const doubles = (sim: Sim, host) => async (number: number) =>
  sim.assert((await host.request('server', number)) === 2 * number, 'not doubled');

test.each<[string, (sim: Sim, server) => unknown, RegExp]>([
  ['a client that has not started', (sim) => void sim.host('ann', (host) => doubles(sim, host)(1)), /^seed 0: not doubled/],
  [
    'a client that is under way',
    async (sim) => {
      sim.host('ann', async (host) => expect(await host.sleep(500).then(() => host.request('server', 1))).toBe(2));
      await sim.sleep(200);
    },
    /^seed 0: ann crashed: AssertionError/,
  ],
  ['a wait of such a client', (sim) => void sim.host('ann', () => sim.eventually('paid', never, SOON)), /^seed 0: it did not happen/],
  [
    'the callbacks of forEach',
    (sim) => sim.host('ann', async (host) => dropping([2, 3], doubles(sim, host))).finished,
    /^seed 0: not doubled/,
  ],
  ['a wait', (sim) => void sim.eventually('paid', never, { withinMs: 600_000, intervalMs: 10_000 }), /'paid'\) was still waiting/],
  [
    'a wait in a callback',
    (sim) => dropping(['paid'], async (name) => await sim.eventually(name, never, SOON)),
    /'paid'\) was still waiting/,
  ],
  [
    'a wait that a host has left',
    (sim) => sim.host('ann', async () => void sim.eventually('paid', never, SOON)).finished,
    /was still waiting/,
  ],
])('a test fails if it does not await %s', async (_name, program, outcome) => expect(await outcomeOf(program)).toMatch(outcome));

test.each<[string, (sim: Sim, server) => unknown]>([
  ['a client whose assertions hold', (sim) => void sim.host('ann', (host) => doubles(sim, host)(2))],
  ['requests whose assertions hold', (sim) => sim.host('ann', async (host) => dropping([2, 2], doubles(sim, host))).finished],
  ['a client that dies of another error', (sim) => void sim.host('ann', (host) => host.request('nobody', 1))],
  [
    'a client whose server it has taken away',
    async (sim, server) => {
      sim.host('ann', async (host) => expect(await host.sleep(500).then(() => host.request('server', 1).catch(String))).toBe(3));
      await sim.sleep(200);
      server.crash();
    },
  ],
  [
    'a worker that waits for more',
    async (sim) => {
      const jobs = [1];
      sim.host('worker', async () => {
        for (;;) await sim.eventually('a job', () => jobs.pop() !== undefined, SOON);
      });
      await sim.sleep(200);
    },
  ],
  [
    'a loop of its own that waits for more',
    async (sim) => {
      const jobs = [1];
      void (async () => {
        for (;;) await sim.eventually('a job', () => jobs.pop() !== undefined, { withinMs: 600_000 });
      })();
      await sim.sleep(200);
    },
  ],
  [
    'a timer that must be dropped',
    async (sim) => {
      let hasFired = false;
      await sim.host('ann', async () => void setTimeout(() => (hasFired = true), 10)).finished;
      await sim.sleep(100);
      sim.assert(!hasFired, 'the timer has fired');
    },
  ],
  ['the loser of a race', (sim) => Promise.race([sim.sleep(10), sim.eventually('paid', never, SOON)])],
])('a test may leave behind %s', async (_name, program) => expect(await outcomeOf(program)).toBe('pass'));
