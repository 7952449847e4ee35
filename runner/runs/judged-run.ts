/** A run in the JSON documents of `replay` and `shrink`. */
import type { RunReportInput } from '../../reports/reporter.js';
import type { Run } from '../../src/core/run.js';

export type JudgedRun = Pick<Run, 'verdict' | 'reason' | 'violations' | 'traceHash' | 'events'> & Pick<RunReportInput, 'specState'>;

/** The order of the fields is fixed, because scripts may rely on it. */
export function judgedRun({ run, specState }: Pick<RunReportInput, 'run' | 'specState'>): JudgedRun {
  const { verdict, reason, violations, traceHash, events } = run;
  return {
    verdict,
    ...(reason === undefined ? {} : { reason }),
    violations,
    ...(specState === undefined ? {} : { specState }),
    traceHash,
    events,
  };
}
