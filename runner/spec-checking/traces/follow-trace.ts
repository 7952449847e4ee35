/** Has TLC follow a saved run with its real values, where that is possible and wanted. */
import type { Violation } from '../../../src/core/run.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { moduleOf } from '../follow/follow-all.js';
import { followerOf } from '../follow/followers.js';
import { followedOf, judgeAll, violationsOf } from '../follow/judge.js';
import type { StepRecorder } from '../follow/step-recorder.js';
import type { EngineChoice } from '../model-checkers/check-all.js';
import { requireTlc, type SpecWay, waysOf } from '../spec-ways.js';
import type { CheckTraceOptions } from './check-trace.js';
import type { ModuleInstances, TraceRow } from './trace.js';

export interface TraceWays {
  readonly throughGraphs: readonly ModuleInstances[];
  readonly withValues: readonly StepRecorder[];
}

const isInGraph = ({ instances }: ModuleInstances, { tracker }: SpecWay): boolean => {
  const names = new Set(tracker !== undefined && 'graph' in tracker ? tracker.graph.actions.map(({ name }) => name) : []);
  return instances.every(({ seen }) =>
    seen.every(({ observation }) => observation.steps.every(({ action }) => action === undefined || names.has(action))),
  );
};

/** A spec without a graph needs TLC, whatever the engine is. Rejects with UsageError if that is missing, or a mapping is wrong. */
export async function waysOfTrace(
  modules: readonly ModuleInstances[],
  recorders: readonly StepRecorder[],
  engine: EngineChoice,
): Promise<TraceWays> {
  const throughGraphs: ModuleInstances[] = [];
  const withValues: StepRecorder[] = [];
  for (const one of modules) {
    const recorder = recorders.find(({ mapping }) => mapping === one.mapping);
    const ways = await waysOf([one.mapping], {});
    const mistake = recorder?.mistake ?? recorder?.unreadable;
    const hasGraph = ways.every(
      (way) => way.tracker !== undefined && (mistake !== undefined || one.mapping.written === undefined || isInGraph(one, way)),
    );
    const canFollow = recorder !== undefined && mistake === undefined && (one.mapping.written !== undefined || recorder.isWitnessed);
    if (!hasGraph && mistake !== undefined) throw new UsageError(`the mapping of ${one.mapping.module} has ${mistake.seen}`);
    if (!hasGraph) await requireTlc(ways);
    // Kelpie's two mappings differ, and TLC gets both.
    if (hasGraph && !(canFollow && engine === 'tlc' && one.mapping.withValues === undefined)) throughGraphs.push(one);
    if (canFollow && (!hasGraph || engine !== 'embedded')) withValues.push(recorder);
  }
  return { throughGraphs, withValues };
}

export interface FollowedTrace {
  readonly rows: readonly TraceRow[];
  readonly violations: readonly Violation[];
  /** The number of rejected instances. */
  readonly rejected: number;
  /** Why TLC has no verdict on an instance. */
  readonly undecided: string | undefined;
}

const VERDICTS = { accepted: 'matched', rejected: 'rejected', undecided: 'undecided' } as const;

/** @param only the name of the only instance to check */
export async function followTrace(
  recorders: readonly StepRecorder[],
  only: string | undefined,
  options: CheckTraceOptions,
): Promise<FollowedTrace> {
  const rows: TraceRow[] = [];
  const violations: Violation[] = [];
  let rejected = 0;
  let undecided: string | undefined;
  for (const recorder of recorders) {
    const { mapping } = recorder;
    const all = recorder.steps();
    const instances = all.instances.filter(({ instance }) => only === undefined || instance === only);
    if (instances.length === 0) continue;
    const lines = instances.map((instance) => instance.lines);
    const model = moduleOf(followerOf(mapping), lines, all.names);
    await options.onModule?.(model);
    const begunMs = performance.now();
    const [judgements = []] = await judgeAll([[{ ...all, instances }]], [mapping], { explains: true, signal: options.signal });
    for (const judgement of judgements) {
      const { result, reason } = followedOf(judgement);
      const row: TraceRow = {
        module: model.module,
        engine: 'tlc',
        instances: instances.length,
        observations: lines.join('\n').split('\n').length,
        verdict: VERDICTS[result],
        distinctStates: 0,
        seconds: (performance.now() - begunMs) / 1_000,
      };
      rows.push(row);
      options.onRow?.(row);
      violations.push(...violationsOf(judgement, (_, instance, step) => recorder.eventOf(instance, step)));
      rejected += judgement.objections.filter(({ kind }) => kind === 'rejected').length;
      if (result === 'undecided') undecided ??= reason;
    }
  }
  return { rows, violations, rejected, undecided };
}
