/**
 * Runs storms against a known bug, each from another first seed, until a run fails. A failing run counts only when the same seed passes
 * without the bug.
 */
import type { Seed } from '../../../src/core/run.js';
import { seedAfter } from '../../cases/seed.js';
import { type Plan, runAt, runsOf } from '../storm/plan.js';
import type { SeedResult } from '../storm/seed-result.js';
import { runStorm } from '../storm/storm.js';
import type { BugStorm, Finding, HuntOptions } from './known-bug.js';

/** Distance between the first seeds of two storms; larger than any storm. */
const STRIDE = 1_000_000;

/** The first seed of a storm. */
export const baseOf = (from: Seed, storm: number): Seed => seedAfter(from, storm * STRIDE);

/** Runs one storm against a bug. Rejects when it is interrupted. */
async function stormAgainst(bug: string, storm: number, options: HuntOptions): Promise<BugStorm> {
  const { catalogue, scenarios, seeds, signal } = options;
  const from = baseOf(options.from, storm);
  const spread = options.spread === undefined ? undefined : scenarios.map((id) => options.spread?.get(id) ?? 1);
  const plan: Plan = { scenarios, profile: 'swarm', bug, from, seeds, spread, shard: { index: 1, of: 1 } };
  const done = new Set<number>();
  const alsoWithout: SeedResult[] = [];
  const begunMs = performance.now();
  const run = async (asked: Plan, skip: ReadonlySet<number>): Promise<SeedResult | undefined> => {
    let failure: SeedResult | undefined;
    const stopped = await runStorm(asked, {
      catalogue,
      pool: options.pool,
      workers: 1,
      failFast: true,
      done: skip,
      catalogueUrl: options.catalogueUrl,
      ...(signal === undefined ? {} : { signal }),
      onResults(results) {
        for (const result of results) {
          if (asked === plan) done.add(result.position);
          if (result.verdict !== 'pass') failure ??= result;
        }
      },
    });
    if (stopped === 'interrupted') throw signal?.reason;
    return failure;
  };
  const ended = (found: Finding | undefined, runs: number): BugStorm => ({
    from,
    found,
    seeds: new Set(Array.from({ length: runs }, (_, position) => runAt(plan, position).seed)).size,
    runs,
    seconds: (performance.now() - begunMs) / 1_000,
    alsoWithout,
  });
  for (;;) {
    const failure = await run(plan, done);
    if (failure === undefined) return ended(undefined, runsOf(plan));
    const { position, scenario, seed, verdict, invariant } = failure;
    if (options.verdict !== undefined && options.verdict !== verdict) continue;
    const control = await run({ ...plan, scenarios: [scenario], bug: null, from: seed, seeds: 1, spread: undefined }, new Set());
    if (control === undefined) return ended({ scenario, seed, verdict, invariant }, position + 1);
    alsoWithout.push(failure);
  }
}

/** Runs the storms one after the other. Ends early when more than half of them have not found the bug. */
export async function hunt(bug: string, options: HuntOptions): Promise<readonly BugStorm[]> {
  const storms: BugStorm[] = [];
  let missed = 0;
  while (storms.length < options.storms && missed * 2 <= options.storms) {
    const storm = await stormAgainst(bug, storms.length, options);
    if (storm.found === undefined) missed++;
    storms.push(storm);
  }
  return storms;
}
