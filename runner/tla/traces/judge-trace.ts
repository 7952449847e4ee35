/** Gives a saved run to the judge of all runs, and returns what the trace modules of the state graphs do not show. */
import { leftIn } from '../../../reports/cross-check.js';
import type { Mapping } from '../../../src/core/mapping.js';
import type { Caveat, Violation } from '../../../src/core/run.js';
import type { RunConformance } from '../../../src/sim/simulate-options.js';
import { moduleOf } from '../follow/follow-all.js';
import { followerOf } from '../follow/followers.js';
import type { Concluded, RunSpecs } from '../run-specs.js';
import type { CheckTraceOptions } from './check-trace.js';
import type { TraceRow } from './trace.js';

export interface JudgedTrace {
  /** One for each spec and each engine that has followed it. */
  readonly rows: readonly TraceRow[];
  readonly violations: readonly Violation[];
  /** The number of instances that are rejected in those specs. */
  readonly rejected: number;
  /** Why there is no verdict on an instance. */
  readonly undecided: string | undefined;
  readonly caveats: readonly Caveat[];
}

const VERDICTS = { accepted: 'matched', rejected: 'rejected', undecided: 'undecided' } as const;

/** @param conformance that of `specs`, which has got the events */
export async function judgeTrace(
  specs: RunSpecs,
  conformance: RunConformance,
  mappings: readonly Mapping[],
  options: CheckTraceOptions,
): Promise<JudgedTrace> {
  const mistakes = [...conformance.violations(), ...(conformance.unexercised?.() ?? [])].filter(({ spec }) => spec === undefined);
  const begunMs = performance.now();
  const run = await specs.conclude<Concluded>(
    { verdict: 'pass', violations: [], spec: conformance.report() },
    { explains: true, signal: options.signal },
  );
  const followed = [
    ...specs
      .evaluatedSteps()
      .map((steps) => ({ ...steps, engine: 'embedded' as const, result: run.spec[steps.module]?.evaluated?.result })),
    ...specs.steps().map((steps) => ({ ...steps, engine: 'tlc' as const, result: run.spec[steps.module]?.tlc?.result })),
  ].filter(({ instances }) => instances.length > 0);
  const seconds = (performance.now() - begunMs) / 1_000 / followed.length;
  const rows: TraceRow[] = [];
  for (const { module, instances, names, engine, result } of followed) {
    const mapping = mappings.find((one) => one.module === module);
    const lines = instances.map((instance) => instance.lines);
    const model = mapping && moduleOf(followerOf(mapping), lines, names);
    if (model !== undefined) await options.onModule?.(model);
    const verdict = VERDICTS[result ?? 'undecided'];
    const observations = lines.join('\n').split('\n').length;
    const row: TraceRow = {
      module: model?.module ?? module,
      engine,
      instances: lines.length,
      observations,
      verdict,
      distinctStates: 0,
      seconds,
    };
    rows.push(row);
    options.onRow?.(row);
  }
  const reports = Object.values(run.spec);
  const left = Object.entries(leftIn(reports.flatMap(({ tlc }) => tlc ?? [])) ?? {});
  return {
    rows,
    violations: [...mistakes, ...run.violations],
    rejected: reports.reduce(
      (sum, { tlc, evaluated, divergences }) => sum + ([tlc?.result, evaluated?.result].includes('rejected') ? divergences : 0),
      0,
    ),
    undecided: run.reason,
    caveats: [
      ...(run.caveats ?? []),
      ...left.map(([why, count]) => ({ id: 'spec/left', text: `TLC has judged ${count} of the instances only in part, because ${why}.` })),
    ],
  };
}
