/** `storm --tlc`: repeats a sample of the runs with recording, and has TLC check each against the specs for which it was chosen. */
import type { FollowedRuns, SampledRun, SpecCrossCheck, StormCrossCheck } from '../../../reports/cross-check.js';
import { caseAt, type Plan, runCommandOf } from '../../campaigns/storm/plan.js';
import type { Project } from '../../cases/project.js';
import { mappingsOf } from '../../cases/spec-names.js';
import type { CasePool } from '../../runs/case-pool.js';
import { type CrossChecker, inParallel } from './cross-checker.js';
import type { CrossCheckSample } from './sample.js';

export interface StormToCheck {
  readonly plan: Plan;
  readonly project: Project;
  readonly sample: CrossCheckSample;
  readonly followed: FollowedRuns | undefined;
  readonly pool: CasePool;
  /** Called after each pair of a run and a spec. */
  readonly onChecked: (check: SpecCrossCheck) => void;
  readonly signal: AbortSignal;
}

const INTERRUPTED = 'the storm was interrupted; continue it with --resume and --tlc';

/** A spec that an interruption has kept TLC from checking is undecided. */
export async function crossCheckStorm(checker: CrossChecker, storm: StormToCheck): Promise<StormCrossCheck> {
  const { plan, project, sample, followed, pool, onChecked, signal } = storm;
  const begunMs = performance.now();
  const { catalogue } = project;
  const chosen = sample.chosen();
  type Chosen = (typeof chosen)[number];
  const checkSpecs = async ({ candidate: { position, ...named }, modules }: Chosen): Promise<readonly SpecCrossCheck[]> => {
    signal.throwIfAborted();
    const again = await pool.recordEvents(caseAt(plan, position, catalogue));
    const reason = `the run did not repeat itself: its trace hash was ${named.traceHash}, and now ${again.run.traceHash || 'none'}`;
    const specs: SpecCrossCheck[] = [];
    for (const module of modules) {
      const isSame = again.run.traceHash === named.traceHash;
      const check: SpecCrossCheck = isSame ? await checker.check(again, module) : { module, result: 'undecided', steps: 0, reason };
      specs.push(check);
      onChecked(check);
    }
    return specs;
  };
  const checkRun = async (one: Chosen): Promise<SampledRun> => {
    const { scenario, seed, events, traceHash } = one.candidate;
    const specs = await checkSpecs(one).catch((error: unknown) => {
      // An interrupted check must not hide the results of the storm.
      if (!signal.aborted) throw error;
      return one.modules.map((module): SpecCrossCheck => ({ module, result: 'undecided', steps: 0, reason: INTERRUPTED }));
    });
    return {
      scenario,
      seed,
      events,
      traceHash,
      reproduce: runCommandOf(plan, [...checker.flags, ...project.flagsOf(scenario, seed)], seed),
      specs,
    };
  };
  const runs = await inParallel(chosen, pool.workers, checkRun);
  const all = new Set(plan.scenarios.flatMap((id) => mappingsOf(catalogue, id).map(({ module }) => module)));
  for (const { module } of followed?.specs ?? []) all.delete(module);
  return {
    version: checker.version,
    ...(followed && { followed }),
    wallMs: Math.round(performance.now() - begunMs),
    runs,
    unchecked: [...all].filter((name) => !chosen.some(({ modules }) => modules.includes(name))).sort(),
  };
}
