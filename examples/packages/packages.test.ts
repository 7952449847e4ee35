/** Each simulation finds a race in the broken version of a package, and nothing in the version that repaired it. */
// @module-tag slow
import { draw, type Simulation, simulate } from 'kelpie-dst';
import { simTest } from 'kelpie-dst/vitest';
import { LRUCache as BrokenCache } from 'lru-cache-broken';
import { LRUCache } from 'lru-cache-repaired';
import BrokenQueue from 'p-queue-broken';
import PQueue from 'p-queue-repaired';
import { Pool as BrokenPool } from 'tarn-broken';
import { Pool } from 'tarn-repaired';
import { expect, test } from 'vitest';
import { fetchedValueIsKept } from './lru-cache.sim.js';
import { oneTaskPerInterval } from './p-queue.sim.js';
import { everyConnectionComesBack } from './tarn.sim.js';

async function firstFailure(scenario: Simulation, seeds: number): Promise<string | undefined> {
  for (let seed = 0; seed < seeds; seed++) {
    const { run } = await simulate(draw(seed, scenario), { scenario });
    if (run.verdict !== 'pass') return run.violations[0]?.seen ?? run.reason;
  }
  return undefined;
}

test.each([
  ['p-queue 8.1.1', oneTaskPerInterval(BrokenQueue), /^one task may start every 20 ms; they started at [\d., ]+ ms$/],
  ['tarn 3.0.1', everyConnectionComesBack(BrokenPool), /^all jobs are done, and the pool counts [12] connections as used$/],
  ['lru-cache 11.2.1', fetchedValueIsKept(BrokenCache), /^'a' was fetched, and the cache has undefined$/],
])('one of 200 seeds breaks %s', { tags: 'full' }, async (_, scenario, message) => {
  expect(await firstFailure(scenario, 200)).toMatch(message);
});

simTest(oneTaskPerInterval(PQueue), { seeds: 300 });
simTest(everyConnectionComesBack(Pool), { seeds: 300 });
simTest(fetchedValueIsKept(LRUCache), { seeds: 300 });
