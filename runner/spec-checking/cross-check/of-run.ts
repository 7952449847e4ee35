/** `run --tlc`: TLC checks one run against every spec of which it had a step. */
import { availableParallelism } from 'node:os';
import { type CrossCheck, type SpecCrossCheck, withResult } from '../../../reports/cross-check.js';
import type { Violation } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { CaseOutcome } from '../../runs/run-case.js';
import { type CrossChecker, inParallel } from './cross-checker.js';

export interface CrossChecked {
  /** With the verdict `spec-divergence` if TLC disagrees with a pass. */
  readonly outcome: CaseOutcome;
  readonly tlc: CrossCheck;
}

export async function crossCheckRun(checker: CrossChecker, outcome: CaseOutcome): Promise<CrossChecked> {
  const { run, trace } = outcome;
  const specs = await inParallel(checker.modulesOf(run), availableParallelism(), (module) => checker.check(outcome, module));
  const tlc = { version: checker.version, specs };
  const violations = withResult(specs, 'disagrees').map((spec) => violationOf(spec, trace));
  if (run.verdict !== 'pass' || violations.length === 0) return { outcome, tlc };
  return { outcome: { ...outcome, run: { ...run, verdict: 'spec-divergence', violations } }, tlc };
}

function violationOf({ module, reason = '', event }: SpecCrossCheck, trace: readonly TraceEvent[]): Violation {
  const statement = `TLC confirms that a run follows the spec ${module}.`;
  const { index = 0, at = 0, node = '' } = trace.at(event ?? -1) ?? {};
  return {
    invariant: module,
    statement,
    promise: statement,
    expected: `TLC accepts every step of ${module}, and its invariants hold`,
    seen: reason,
    atMicros: at,
    nodes: node === '' ? [] : [node],
    event: index,
    spec: `${module}!Next`,
  };
}
