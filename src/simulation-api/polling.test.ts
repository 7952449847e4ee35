import { expect, test } from 'vitest';
import { draw } from '../../runner/cases/draw.js';
import { simulate } from '../sim/simulate.js';
import { simulation } from './simulation.js';

/** Waits for a condition that never holds. */
async function polled(isAsync: boolean, interval: { readonly intervalMs?: number }) {
  let attempts = 0;
  let lastMs = 0;
  const scenario = simulation('never', { timeoutMs: 100_000, timeInCallbacks: false }, async (sim) => {
    const check = (): boolean => {
      [attempts, lastMs] = [attempts + 1, sim.now()];
      return false;
    };
    await sim.eventually('it holds', isAsync ? async () => check() : check, { withinMs: 30_000, ...interval });
  });
  const drawn = draw(0, scenario, { faults: [] });
  await simulate({ ...drawn, quantumMicros: 1 }, { scenario, faults: [] });
  return { attempts, lastMs };
}

test('intervalMs sets the pace', async () => expect(await polled(true, { intervalMs: 7_000 })).toEqual({ attempts: 6, lastMs: 30_000 }));

test('a check that is not async polls each 10 ms', async () => expect((await polled(false, {})).attempts).toBe(3_001));

test('an async check is called less often while nothing else runs, and still at its limit', async () => {
  const { attempts, lastMs } = await polled(true, {});
  expect(attempts).toBeLessThan(600);
  expect(lastMs).toBe(30_000);
});

test.each([20_000, 20_003, 20_050])('an async check sees a state of 15 ms that begins after %i idle ms', async (idleMs) => {
  const scenario = simulation('short', async (sim) => {
    let isRunning = false;
    sim.host('job', async (host) => {
      await host.sleep(idleMs);
      isRunning = true;
      await host.sleep(15);
      isRunning = false;
    });
    await sim.eventually('it runs', async () => isRunning, { withinMs: 30_000 });
  });
  const { run } = await simulate({ ...draw(0, scenario, { faults: [] }), quantumMicros: 1 }, { scenario, faults: [] });
  expect(run.verdict).toBe('pass');
});

test('an async check sees a short state of the clock in its first seconds', async () => {
  const scenario = simulation('grace', (sim) =>
    sim.eventually('in grace', async () => sim.now() >= 3_000 && sim.now() < 3_015, { withinMs: 9_000 }),
  );
  const { run } = await simulate({ ...draw(0, scenario, { faults: [] }), quantumMicros: 1 }, { scenario, faults: [] });
  expect(run.verdict).toBe('pass');
});
