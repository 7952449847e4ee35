/** Finds out whether a failure needs the upgrade. The restarts stay, so that a bug of every restart is not blamed on the change of version. */
import type { Explanation } from '../../../reports/explanation.js';
import type { Version } from '../../../src/core/rollout.js';
import type { Run } from '../../../src/core/run.js';
import { failsAlike, verdictOf } from '../../runs/case-verdict.js';
import { Budgeted, type Rerunner } from '../../runs/reruns.js';

const OTHER_VERSION: Readonly<Record<Version, string>> = { previous: 'current-version', current: 'previous-version' };

export async function versionsAlone(run: Run, rerun: Rerunner): Promise<Pick<Explanation, 'versionsAlone'>> {
  if (run.versions === undefined || run.verdict === 'pass') return {};
  const results: Partial<Record<Version, 'passes' | 'fails alike' | 'fails differently'>> = {};
  // A program that is given to `restart` is not known at the first start of its host.
  const isByHand = Object.values(run.versions).some((names) => names.some((name) => !Object.hasOwn(OTHER_VERSION, name)));
  for (const version of isByHand ? (['previous'] as const) : (['previous', 'current'] as const)) {
    const verdict = await new Budgeted(rerun).verdict({ disabled: [OTHER_VERSION[version]] });
    if (verdict?.verdict === 'pass') results[version] = 'passes';
    else if (verdict !== undefined) results[version] = failsAlike(verdictOf(run), verdict) ? 'fails alike' : 'fails differently';
  }
  return Object.keys(results).length === 0 ? {} : { versionsAlone: results };
}
