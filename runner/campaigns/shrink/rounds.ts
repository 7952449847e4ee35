/** Applies the shrinking passes in rounds, until none of them makes the case smaller. */
import type { Scenario } from '../../../src/core/scenario.js';
import type { Micros } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { Case } from '../../../src/core/run.js';
import { whyRefused } from '../../cases/case-check.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import { OutOfTime } from './deadline.js';
import { Minimiser } from './minimiser.js';
import { COARSE_PASSES, DECISIONS_PASS, FINE_PASSES, type NamedPass, SEEDS_PASS } from './passes.js';
import type { ShrinkOptions, Shrunk, Sizes } from './shrinking.js';

/** Most runs that converge at all do so within the first of these after healing. The next is for a result that has converged later. */
const PATIENCES_MICROS: readonly Micros[] = [30 * SECOND, 120 * SECOND];

/** Resolves to the smallest case found, also when it is interrupted. That is the original case when nothing can be left out. */
export async function shrink(given: Case, verdict: CaseVerdict, options: ShrinkOptions): Promise<Shrunk> {
  const { pool, scenario, faults, bounds, signal, onStep, keepsSeed = false } = options;
  const { confirm = (run: Case): Promise<CaseVerdict> => pool.judgeCandidate(run, undefined) } = options;
  const from = { ...given, ...(verdict.calls && { calls: verdict.calls }) };
  const opens = (run: Case): boolean => whyRefused(run, scenario, faults) === undefined;
  // `replay` must open the result. A case that it would refuse already can still become smaller.
  const isValid = opens(from) ? opens : undefined;
  const minimiser = new Minimiser(from, verdict, (...args) => pool.judgeCandidate(...args), pool.workers, bounds, isValid);
  const simplify = async ([name, pass]: NamedPass): Promise<boolean> => {
    const taken = await pass(minimiser, { scenario, faults, record: (run) => pool.record(run) });
    if (taken) onStep?.(name, sizesOf(minimiser.best, scenario), minimiser.runs);
    return taken;
  };
  const round = async (passes: readonly NamedPass[]): Promise<boolean> => {
    let taken = false;
    for (const pass of passes) taken = (await simplify(pass)) || taken;
    return taken;
  };
  // Runs that do not converge are too long to try many seeds, or to record their decisions.
  const isThorough = !keepsSeed && verdict.verdict !== 'liveness';
  const search = async (): Promise<void> => {
    // Recorded decisions fit only this very case, so only the decisions can still be simplified.
    let simpler = from.strategy.kind !== 'replay';
    while (simpler) {
      while (await round(COARSE_PASSES));
      simpler = (await round(FINE_PASSES)) || (isThorough && (await simplify(SEEDS_PASS)));
    }
    if (isThorough) await simplify(DECISIONS_PASS);
  };
  let isOverdue = false;
  const stop = (error: unknown): void => {
    isOverdue ||= error instanceof OutOfTime;
    if (!(error instanceof OutOfTime) && signal?.aborted !== true) throw error;
  };
  let isConfirmed = false;
  for (const patienceMicros of PATIENCES_MICROS) {
    if (isConfirmed || isOverdue || minimiser.exhausted || signal?.aborted === true) break;
    if (verdict.verdict === 'liveness') await minimiser.endEarly((from.quietMicros ?? 0) + patienceMicros).catch(stop);
    await search().catch(stop);
    isConfirmed = (await minimiser.confirm(confirm).catch(stop)) === true;
  }
  return {
    case: minimiser.best,
    verdict: minimiser.verdict,
    fromSeed: from.seed,
    from: sizesOf(from, scenario),
    to: sizesOf(minimiser.best, scenario),
    runs: minimiser.runs,
    verdicts: minimiser.verdicts,
    cutShort: signal?.aborted === true ? 'interrupted' : minimiser.exhausted || isOverdue || !isConfirmed ? 'bound' : undefined,
  };
}

function sizesOf(
  { workload, faults, knobs, choices = {}, strategy, chaosMicros, calls = {} }: Case,
  { knobs: ranges = {} }: Scenario,
): Sizes {
  return {
    operations: workload.operations.length + Object.values(calls).flatMap((plan) => plan.calls).length,
    faults: faults.length,
    nodes: workload.nodes,
    clients: workload.clients,
    knobs: Object.keys(knobs).filter((name) => ranges[name]?.normal !== knobs[name]).length,
    buggifyPoints: Object.keys(choices).length,
    decisions: strategy.kind === 'replay' ? strategy.decisions.filter((choice) => choice !== 0).length : 0,
    chaosMicros,
  };
}
