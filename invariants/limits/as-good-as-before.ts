/** Judges what the probes of `scenarios/fitness/` measure. Workloads of users have the same check. */
import { fitnessInvariant } from '../../src/checkers/fitness/comparison.js';
import type { Checker, Invariant } from '../../src/core/invariant.js';
import { JoinedChecker } from '../bookkeeping/joined-checker.js';
import { Truth, TRUTH_TYPES } from '../bookkeeping/truth.js';

export const asGoodAsBefore: Invariant = {
  ...fitnessInvariant,
  eventTypes: ['fitness.measured', ...TRUTH_TYPES],
  start() {
    const truth = new Truth();
    const checker = fitnessInvariant.start() as Checker;
    // An operator also measures before healing, while buggify may hold a commit for seconds.
    const isExcused = (): boolean => truth.phases['heal'] === undefined && truth.had(['buggify-delay']);
    const excusing = new JoinedChecker([checker], (event) => (truth.observe(event) || isExcused() ? undefined : checker.observe(event)));
    return Object.assign(excusing, { finish: () => checker.finish?.() });
  },
};
