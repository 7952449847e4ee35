/** Which faults a failure needs: the same run again without each of them, and without any. */
import type { Explanation, FaultImpact } from '../../../reports/explanation.js';
import type { Run } from '../../../src/core/run.js';
import { type CaseVerdict, failsAlike } from '../../runs/case-verdict.js';

/** With more kinds of faults nothing is tried, because it would take too long. */
const FAULTS_MAX = 30;

export type FaultImpacts = Pick<Explanation, 'faultEffects' | 'failsWithoutFaults'>;

/** @param judge runs the case without the faults that have these labels. If it has no verdict for one run, there are no impacts. */
export async function faultImpacts(
  run: Run,
  judge: (disabled: readonly string[]) => Promise<CaseVerdict | undefined>,
): Promise<FaultImpacts> {
  const fired = run.faults.filter((fault) => fault.fired > 0);
  if (run.case.faults.length === 0 || fired.length > FAULTS_MAX) return {};
  if (fired.length === 0) return { faultEffects: [] };
  const drawn = run.case;
  const labelsOf = (id: string): readonly string[] => drawn.faults.filter((fault) => fault.id === id).map(({ label }) => label);
  const [whole, none, ...without] = await Promise.all([
    judge([]),
    judge(drawn.faults.map(({ label }) => label)),
    ...fired.map(({ id }) => judge(labelsOf(id))),
  ]);
  if (whole === undefined || none === undefined || !without.every((verdict) => verdict !== undefined)) return {};
  return {
    faultEffects: without.map((verdict, index) => impactOf(fired[index]?.id ?? '', whole, verdict)),
    failsWithoutFaults: failsAlike(whole, none),
  };
}

function impactOf(id: string, whole: CaseVerdict, without: CaseVerdict): FaultImpact {
  const { verdict, invariant } = without;
  const isAlike = verdict === whole.verdict && invariant === whole.invariant;
  return { id, effect: without.effects === whole.effects ? 'none' : isAlike ? 'events' : 'verdict', verdict, invariant };
}
