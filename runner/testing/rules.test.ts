/** No run passes for nothing: the library refuses input that would make one do so, and notices code that hangs or leaves the simulation. */
// @own-process It looks at the globals before the guard is installed, or leaves it in a failed state.
import { describe, expect, test } from 'vitest';
import { defineScenario, draw, type ScenarioInput, simulate } from '../entries/library.js';
import type { Operation } from '../../src/core/run.js';
import { HangWatch } from './hang-watch.js';

const [realTimeout, realClear] = [setTimeout, clearTimeout];

const trying = (input: Partial<ScenarioInput<undefined>>) =>
  defineScenario({ id: 'tried', client: () => Promise.resolve(), serve: () => new Promise(() => undefined), ...input });
const run = async (input: Partial<ScenarioInput<undefined>>) => {
  const scenario = trying(input);
  return (await simulate(draw(1, scenario, { profile: 'none' }), { scenario })).run;
};
const workload = (operation: Partial<Operation>) => ({
  draw: () => ({ nodes: 1, clients: 1, operations: [{ client: 1, atMicros: 0, kind: 'x', ...operation }] }),
});

describe('input', () => {
  test.each<readonly [Partial<ScenarioInput<undefined>>, RegExp]>([
    [workload({ client: 9 }), /operations\[0\]\.client is 9, but there are only clients 1 to 1/],
    [workload({ atMicros: 1.5 }), /operations\[0\]\.atMicros must be a whole number/],
    [{ draw: () => ({ nodes: -1, clients: 1, operations: [] }) }, /workload\.nodes must be a whole number from 0, not -1/],
    [{ convergenceMicros: 0 }, /convergenceMicros must be a whole number of microseconds above 0, not 0/],
    [{ offers: ['net' as 'network'] }, /offers 'net', which no fault knows; offers are network, disk/],
    [
      {
        budget: (_, chaosMicros) => ({
          nodes: ['n5'],
          downMax: 1,
          lyingDisksMax: 0,
          clockSkewMicrosMax: 0,
          clockDriftPpmMax: 0,
          chaosMicros,
        }),
      },
      /the budget names the servers n5, and the workload has n1/,
    ],
  ])('%j is refused', async (input, message) => {
    await expect(run(input)).rejects.toThrow(message);
  });

  test('fault parameters out of range are refused', async () => {
    const scenario = trying({});
    const drawn = draw(1, scenario, { only: ['network/loss'] });
    const faults = drawn.faults.map((fault) => ({ ...fault, params: { ...fault.params, nodes: 7 } }));
    await expect(simulate({ ...drawn, faults }, { scenario })).rejects.toThrow(/fault 'network\/loss#1' has invalid parameters/);
  });

  test('a scenario without servers runs', async () => {
    expect(await run({ draw: () => ({ nodes: 0, clients: 1, operations: [] }) })).toMatchObject({ verdict: 'pass' });
  });

  test('a wait for NaN fails the run', async () => {
    const { verdict, reason } = await run({ client: ({ clock }) => clock.sleep(Number.NaN) });
    expect(verdict).toBe('crash');
    expect(reason).toMatch(/takes microseconds from 0, not NaN/);
  });
});

test('code that took a real timer when it was loaded fails the run', async () => {
  const { verdict, reason } = await run({
    ambient: 'adopt',
    serve: () =>
      new Promise((resolve) => {
        // Longer than the run takes on any machine: it is found by what it leaves behind.
        realTimeout(resolve, 5_000);
      }),
  });
  expect(verdict).toBe('crash');
  expect(reason).toMatch(/used the real setTimeout, which no simulation can repeat/);
});

test('a real timer is noticed also when one of the test runner ends during the run', async () => {
  const others = realTimeout(() => undefined, 60_000);
  const { verdict } = await run({
    ambient: 'adopt',
    serve: () => new Promise((resolve) => realTimeout(resolve, 5_000)),
    client: async ({ clock }) => {
      // Enough events for the simulator to return to the event loop.
      for (let i = 0; i < 25_000; i++) await clock.sleep(1);
      realClear(others);
    },
  });
  expect(verdict).toBe('crash');
});

test('an endless loop is ended from another thread', async () => {
  const watch = new HangWatch(300);
  const { hung, end } = watch.begin();
  let turns = 0;
  watch.macrotask(() => {
    watch.beat(1);
    for (;;) turns++;
  });
  expect(await hung).toBe('the program did not return within 0.3 s of CPU time: look for a loop that never ends');
  expect(turns).toBeGreaterThan(0);
  end();
});
