/** Applies the shrinking passes in rounds, until none of them makes the case smaller. */
import type { Scenario } from '../../../src/core/scenario.js';
import type { Case } from '../../../src/core/run.js';
import { whyRefused } from '../../cases/case-check.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import { OutOfTime } from './deadline.js';
import { Minimiser } from './minimiser.js';
import { COARSE_PASSES, DECISIONS_PASS, FINE_PASSES, type NamedPass, SEEDS_PASS } from './passes.js';
import type { ShrinkOptions, Shrunk, Sizes } from './shrinking.js';
import { Stalls } from './stalls.js';

/** Resolves to the smallest case found, also when it is interrupted. That is the original case when nothing can be left out. */
export async function shrink(given: Case, verdict: CaseVerdict, options: ShrinkOptions): Promise<Shrunk> {
  const { pool, scenario, faults, bounds, signal, onStep, keepsSeed = false } = options;
  const { confirm = (run: Case): Promise<CaseVerdict> => pool.judgeCandidate(run, undefined) } = options;
  const from = { ...given, ...(verdict.calls && { calls: verdict.calls }) };
  const opens = (run: Case): boolean => whyRefused(run, scenario, faults) === undefined;
  // `replay` must open the result. A case that it would refuse already can still become smaller.
  const isValid = opens(from) ? opens : undefined;
  const minimiser = new Minimiser(from, verdict, (...args) => pool.judgeCandidate(...args), pool.workers, bounds, isValid);
  const stalls = verdict.verdict === 'liveness' ? new Stalls(minimiser, confirm) : undefined;
  // Runs that do not converge are too long to try many seeds, or to record their decisions.
  const isThorough = !keepsSeed && stalls === undefined;
  const simplify = async ([name, pass]: NamedPass): Promise<boolean> => {
    const apply = (): Promise<boolean> => pass(minimiser, { scenario, faults, record: (run) => pool.record(run) });
    const taken = await (stalls?.simplify(apply) ?? apply());
    if (taken) onStep?.(name, sizesOf(minimiser.best, scenario), minimiser.runs);
    return taken;
  };
  const round = async (passes: readonly NamedPass[]): Promise<boolean> => {
    let taken = false;
    for (const pass of passes) taken = (await simplify(pass)) || taken;
    return taken;
  };
  // Recorded decisions fit only this very case, so only the decisions can still be simplified.
  const wasRecorded = from.strategy.kind === 'replay';
  let isOverdue = false;
  let simpler = !wasRecorded;
  try {
    while (simpler) {
      while (await round(COARSE_PASSES));
      simpler = (await round(FINE_PASSES)) || (isThorough && (await simplify(SEEDS_PASS)));
    }
    if (isThorough) await simplify(DECISIONS_PASS);
  } catch (error) {
    isOverdue = error instanceof OutOfTime;
    if (!isOverdue && signal?.aborted !== true) throw error;
  }
  return {
    case: minimiser.best,
    verdict: minimiser.verdict,
    fromSeed: from.seed,
    from: sizesOf(from, scenario),
    to: sizesOf(minimiser.best, scenario),
    runs: minimiser.runs,
    verdicts: minimiser.verdicts,
    cutShort:
      signal?.aborted === true ? 'interrupted' : minimiser.exhausted || isOverdue || stalls?.isCutShort === true ? 'bound' : undefined,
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
