/** One coverage goal for each pair of a workload and a trouble: both were at work in one chaos phase. */
import type { CoverageGoal, GoalPredicate } from '../../src/core/scenario.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf } from '../../src/kelpie/events/kelpie-events.js';
import { seen } from '../shared/builders/coverage-goals.js';
import type { TroublePart, WorkloadPart } from './parts.js';

function meeting(workload: WorkloadPart, trouble: TroublePart): GoalPredicate {
  const shows: GoalPredicate = trouble.watch?.() ?? seen('trouble.begin', (begun) => begun.trouble === trouble.name);
  const troubleTypes: readonly string[] = shows.eventTypes ?? [];
  let awaited = new Set<'workload' | 'trouble'>();
  const reaches = (event: TraceEvent): boolean => {
    const body = bodyOf(event);
    if (body.type === 'phase') awaited = new Set(body.phase === 'chaos' ? ['workload', 'trouble'] : []);
    const isWork = body.type === 'workload.begin' && body.workload === workload.name;
    const isTrouble = troubleTypes.includes(body.type) && shows(event);
    return (isWork || isTrouble) && awaited.delete(isWork ? 'workload' : 'trouble') && awaited.size === 0;
  };
  return Object.assign(reaches, { eventTypes: ['phase', 'workload.begin', ...troubleTypes] });
}

export const pairGoals = (workloads: readonly WorkloadPart[], troubles: readonly TroublePart[]): Readonly<Record<string, CoverageGoal>> =>
  Object.fromEntries(
    workloads.flatMap((workload) =>
      troubles
        .filter(({ share }) => share > 0)
        .map((trouble) => [`${workload.name} met ${trouble.name}`, { watch: () => meeting(workload, trouble) }]),
    ),
  );
