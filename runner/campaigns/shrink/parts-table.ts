/** The table of `shrink`: the smallest case without each of its parts, with its own seed and with others. */
import type { Case } from '../../../src/core/run.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { canonical } from '../../../src/core/trace.js';
import type { CasePool } from '../../runs/case-pool.js';
import { type CaseVerdict, checkOf, failsAlike } from '../../runs/case-verdict.js';
import { keepsFailure, withoutEach } from '../explain/necessity.js';
import { type CasePart, PARTS_IN_DETAIL_MAX, partsOf, withOtherSeeds } from './case-parts.js';
import { isFinal } from './minimiser.js';
import type { Shrunk } from './shrinking.js';

/** One part of a case, and the result of the case without it. */
export interface Necessity {
  readonly kind: 'everything' | 'bug' | CasePart['kind'];
  readonly what: string;
  /** For the terminal, if `what` has numbers that only the simulator can read. */
  readonly words?: string | undefined;
  /** Result with the seed of the case. */
  readonly verdict: CaseVerdict;
  /** Whether it still fails in the same way. */
  readonly failsAlike: boolean;
  /** How many of `NECESSITY_SEEDS` other seeds fail in the same way, by about the same moment; null when they would take too long. */
  readonly failing: number | null;
}

/** One row for each part, the known bug included. The first row is the complete case. Empty if that would take too long. */
export async function necessities(shrunk: Shrunk, pool: CasePool, scenario: Scenario): Promise<readonly Necessity[]> {
  const { case: run, verdict: failure, cutShort } = shrunk;
  // Each part that it does not need would cost a run to the distant bound.
  if (failure.verdict === 'liveness' && cutShort !== undefined) return [];
  // The last round of shrinking has run most of these cases.
  const known = (one: Case): CaseVerdict | undefined => shrunk.verdicts.get(canonical(one));
  const whole = async (one: Case): Promise<CaseVerdict> => [known(one)].find(isFinal) ?? pool.judge(one);
  const screened = async (one: Case): Promise<CaseVerdict> => known(one) ?? pool.judgeCandidate(one, failure.end, checkOf(failure));
  const everything = { kind: 'everything', what: 'with everything', without: run } as const;
  const { bug, ...correct } = run;
  const bugged = bug === undefined ? [] : [{ kind: 'bug', what: `bug ${bug}`, without: correct } as const];
  const parts = partsOf(run, scenario);
  const inDetail = parts.length <= PARTS_IN_DETAIL_MAX && failure.verdict !== 'liveness';
  const rows: Necessity[] = [];
  for (const trial of await withoutEach(failure, [everything, ...bugged, ...parts], ({ without }) => whole(without))) {
    const { without, ...part } = trial.part;
    const others = await Promise.all((inDetail ? withOtherSeeds(without) : []).map(screened));
    const failing = inDetail ? others.filter((other) => failsAlike(failure, other)).length : null;
    rows.push({ ...part, verdict: trial.verdict, failsAlike: keepsFailure(trial), failing });
  }
  return rows;
}
