/**
 * Work that a simulation has not awaited is dropped, with its assertions. Correct tests leave work behind too, such as a client that only makes
 * load. So one more run without faults lets that work continue, and only a failed assertion of it counts.
 */
import type { NodeId } from '../core/ports.js';
import type { Case, Run } from '../core/run.js';
import type { Scenario } from '../core/scenario.js';
import type { TraceEvent } from '../core/trace.js';
import type { Watching } from '../core/watching.js';
import type { AuditBaseline, Unawaited } from '../core/workload-audit.js';
import { running } from '../sim/guard/gate.js';
import { simulate } from '../sim/simulate.js';

/** The run without faults, and what it has left undone. */
export interface LeftBehind {
  readonly run: Case;
  readonly test: NodeId;
  readonly baseline: AuditBaseline & { readonly continues: Unawaited };
}

/** Undefined unless an assertion of that work fails. */
export async function failureOfUnawaited(
  simulation: Scenario,
  { run, test, baseline }: LeftBehind,
  watching: Watching | undefined,
): Promise<Run | undefined> {
  let hasEnded = false;
  let checking: NodeId | undefined;
  const recorder = ({ body }: TraceEvent): void => {
    hasEnded ||= body.type === 'phase' && 'phase' in body && body.phase === 'end';
    // The event of a failed check names the test, even if a host has made the check.
    if (body.type === 'check.failed') checking ??= running()?.node;
  };
  const scenario = Object.create(simulation, { auditBaseline: { value: () => baseline } }) as Scenario;
  const { run: result } = await simulate(run, { scenario, faults: [], recorder, ...watching });
  const [violation] = result.violations;
  // A wait that has ended before belongs to a loop, which the test no longer feeds.
  if (violation?.isTimeout === true && (result.statedChecks?.[violation.invariant] ?? 0) > 0) return undefined;
  const host = checking ?? result.assertion?.host;
  // Before the end, other hosts may fail only because work continues that they expect to be dropped.
  const isUnawaited = host !== undefined && (hasEnded ? host !== test : baseline.continues.returned.includes(host));
  return isUnawaited ? result : undefined;
}
