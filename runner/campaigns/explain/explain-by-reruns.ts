/** Explains a failure by reruns: which faults it needs, and for the traffic of a simulation, where it parts from a passing run. */
import { explain } from '../../../reports/explain.js';
import type { Explanation } from '../../../reports/explanation.js';
import { isOfTraffic } from '../../../reports/story/selection.js';
import type { FaultDraw } from '../../../src/core/run.js';
import type { Simulated } from '../../../src/sim/simulate-options.js';
import { type Budgeted, EXPLAINING_MS_MAX } from '../../runs/reruns.js';
import { nearestPass } from './nearest-pass.js';
import { type Needs, needsOf } from './necessity.js';
import { suspectsOf } from './suspects.js';

type Recorded = Pick<Simulated, 'run' | 'trace'>;

/** @param only the labels of the faults to try; all when absent. */
export async function explainByReruns({ run, trace }: Recorded, runs: Budgeted, only?: readonly string[]): Promise<Explanation> {
  const suspects = suspectsOf(run, trace);
  const needs = await needsOf(run, suspects, runs, only && suspects.filter(({ label }) => only.includes(label)));
  const lacksNeeds = runs.ranOutOf !== undefined && suspects.length > 0 && needs.neededFaults?.isSmallest !== true;
  const relevant = relevantOf(suspects, needs);
  const isTraffic = isOfTraffic(run, trace);
  const passing = isTraffic ? await nearestPass(run, trace, relevant, runs) : undefined;
  const lacksPass = isTraffic && (passing === undefined || (passing.change === 'without faults' && suspects.length > 1));
  const undone = [...(lacksNeeds ? ['which faults the failure needs'] : []), ...(lacksPass ? ['the nearest passing run'] : [])];
  const isKnown = suspects.length === 0 || needs.neededFaults !== undefined;
  return {
    ...explain(run, trace, { needed: isKnown ? relevant.map(({ label }) => label) : undefined, passing }),
    ...needs,
    ...(runs.ranOutOf !== undefined && undone.length > 0 && { outOfBudget: outOfBudgetText(runs, undone) }),
  };
}

/** The faults that the failure needs. If that is no single one, any of them may have caused it. */
function relevantOf(suspects: readonly FaultDraw[], { neededFaults, failsWithoutFaults }: Needs): readonly FaultDraw[] {
  if (failsWithoutFaults === true) return [];
  const needed = suspects.filter(({ label }) => neededFaults?.labels.includes(label));
  return needed.length > 0 ? needed : suspects;
}

function outOfBudgetText({ ranOutOf }: Budgeted, undone: readonly string[]): string {
  const missing = `before finding ${undone.join(' and ')}`;
  return ranOutOf === 'time'
    ? `The ${EXPLAINING_MS_MAX / 1_000} s of CPU time for explaining ran out ${missing}. A faster machine may find more, and a smaller case needs less.`
    : `The budget of reruns for explaining ran out ${missing}. A smaller case needs less.`;
}
