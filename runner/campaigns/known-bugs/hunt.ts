/**
 * Runs storms against a known bug, each from another first seed, until a run fails by the check that the bug names. That run counts only when
 * the same seed passes without the bug.
 */
import type { Bug } from '../../../src/core/known-bug.js';
import type { Seed } from '../../../src/core/run.js';
import { urlOfOneCheck } from '../../cases/one-check.js';
import { seedAfter } from '../../cases/seed.js';
import { caseAt, type Plan, runAt, runsOf } from '../storm/plan.js';
import type { SeedResult } from '../storm/seed-result.js';
import { runStorm } from '../storm/storm.js';
import type { ChecksOrder } from './checks-worker.js';
import type { BugStorm, Finding, HuntOptions } from './known-bug.js';

/** Distance between the first seeds of two storms; larger than any storm. */
const STRIDE = 1_000_000;
const CHECKS_WORKER = new URL('checks-worker.js', import.meta.url);

/** The first seeds of so many storms. */
export const basesOf = (from: Seed, storms: number): readonly Seed[] =>
  Array.from({ length: storms }, (_, storm) => seedAfter(from, storm * STRIDE));

/** Every position of the plan once. Where seeds choose their scenario, those of the likely scenarios come first, in the order of that list. */
export function* positionsOf(plan: Plan, likely: readonly string[]): Generator<number, void> {
  const first = plan.mix === undefined ? [] : [...new Set(likely)];
  const runs = runsOf(plan);
  for (const scenario of first) for (let at = 0; at < runs; at++) if (runAt(plan, at).scenario === scenario) yield at;
  for (let at = 0; at < runs; at++) if (!first.includes(runAt(plan, at).scenario)) yield at;
}

/** The result of one run. Rejects when it is interrupted. */
async function resultAt(plan: Plan, position: number, catalogueUrl: URL, { catalogue, pool, signal }: HuntOptions): Promise<SeedResult> {
  const results: SeedResult[] = [];
  const batches = [{ positions: [position], end: async () => {}, giveBack: async () => {} }];
  await runStorm(plan, {
    catalogue,
    catalogueUrl,
    pool,
    workers: 1,
    source: { take: async () => batches.pop() },
    ...(signal === undefined ? {} : { signal }),
    onResults: (delivered) => void results.push(...delivered),
  });
  const [result] = results;
  if (result === undefined) throw signal?.reason;
  return result;
}

/** The checks that fire in a run that goes on after each. None if it then hangs or ends its thread. */
async function checksOf(plan: Plan, position: number, { catalogue, catalogueUrl, pool }: HuntOptions): Promise<readonly string[]> {
  const order = { run: caseAt(plan, position, catalogue), catalogueUrl: catalogueUrl.href };
  const attempt = await pool.run<ChecksOrder, readonly string[]>(CHECKS_WORKER, order);
  return attempt.kind === 'answered' ? attempt.answer : [];
}

async function stormAgainst(bug: Bug, from: Seed, options: HuntOptions): Promise<BugStorm> {
  const { scenarios, seeds, mix, catalogueUrl } = options;
  const spread = options.spread === undefined ? undefined : scenarios.map((id) => options.spread?.get(id) ?? 1);
  const plan: Plan = { scenarios, profile: 'swarm', bug: bug.id, from, seeds, spread, mix, shard: { index: 1, of: 1 } };
  const check = options.check ?? bug.violates;
  const judged = check === undefined ? catalogueUrl : urlOfOneCheck(check, catalogueUrl);
  const alsoWithout: SeedResult[] = [];
  const begunMs = performance.now();
  let runs = 0;
  const ended = (found: Finding | undefined, positions: number): BugStorm => ({
    from,
    found,
    seeds: new Set(Array.from({ length: positions }, (_, position) => runAt(plan, position).seed)).size,
    runs,
    seconds: (performance.now() - begunMs) / 1_000,
    alsoWithout,
  });
  for (const position of positionsOf(plan, bug.scenarios ?? [])) {
    const result = await resultAt(plan, position, judged, options);
    runs += 1;
    const { scenario, seed, verdict, invariant } = result;
    if (verdict === 'pass' || (check !== undefined && check !== invariant && check !== verdict)) continue;
    const control = await resultAt({ ...plan, bug: null }, position, options.check === undefined ? catalogueUrl : judged, options);
    if (control.verdict !== 'pass') {
      alsoWithout.push(result);
      continue;
    }
    const others = bug.violates === undefined || options.check !== undefined ? [] : await checksOf(plan, position, options);
    return ended({ scenario, seed, verdict, invariant, checks: [...new Set([invariant ?? verdict, ...others])] }, position + 1);
  }
  return ended(undefined, runsOf(plan));
}

/** Runs the storms one after the other. Ends early when more than half of them have not found the bug. Rejects when it is interrupted. */
export async function hunt(bug: Bug, options: HuntOptions): Promise<readonly BugStorm[]> {
  const storms: BugStorm[] = [];
  for (const from of options.bases) {
    storms.push(await stormAgainst(bug, from, options));
    if (storms.filter(({ found }) => found === undefined).length * 2 > options.bases.length) break;
  }
  return storms;
}
