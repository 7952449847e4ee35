import { expect, test } from 'vitest';
import { countSearchSteps } from '../../src/core/search-progress.js';
import { countStatement } from '../../src/servers/statement-count.js';
import { plainCase } from '../../src/simulation-api/discovery.js';
import { simulation } from '../entries/index.js';
import { rerunHere } from '../testing/run-here.js';
import type { RunLimit } from './run-limit.js';

const SLEEPS = 1_000;
const NONE: RunLimit = { work: Number.POSITIVE_INFINITY, busyMs: Number.POSITIVE_INFINITY };

async function limited(limit: Partial<RunLimit>, each = (): void => {}) {
  const scenario = simulation('sleeps', async (sim) => {
    for (let nth = 0; nth < SLEEPS; nth++) await sim.sleep(1).then(each);
  });
  const rerun = await rerunHere(plainCase(scenario), { scenario, faults: [] }, { ...NONE, ...limit });
  return { by: rerun.limited, events: rerun.verdict.events };
}

test('a rerun ends at the event at which its work is used up, and statements and searches count', async () => {
  expect((await limited({ work: 5_000 })).by).toBeUndefined();
  expect(await limited({ work: 500 })).toEqual({ by: 'work', events: 401 });
  expect((await limited({ work: 5_000 }, countStatement)).by).toBe('work');
  expect((await limited({ work: 5_000 }, () => countSearchSteps(100))).by).toBe('work');
});

test('the limit of time counts real time, and not simulated time', async () => {
  expect((await limited({ busyMs: 0 })).by).toBe('time');
  expect((await limited({ busyMs: 600_000 })).by).toBeUndefined();
});
