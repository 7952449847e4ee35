/** Judges what the probes of `scenarios/shared/fitness/` measure. Workloads of users have the same check. */
import { fitnessInvariant } from '../../../src/checkers/fitness/comparison.js';
import type { Checker, Invariant } from '../../../src/core/invariant.js';
import { JoinedChecker } from '../../shared/joined-checker.js';
import { Truth, TRUTH_TYPES } from '../../shared/truth.js';
import { recoveryMicros } from '../../shared/recovery-time.js';
import type { Micros } from '../../../src/core/ports.js';

export const asGoodAsBefore: Invariant = {
  ...fitnessInvariant,
  eventTypes: ['fitness.measured', ...TRUTH_TYPES],
  start(knobs = {}) {
    const truth = new Truth();
    const checker = fitnessInvariant.start() as Checker;
    // Buggify may hold a commit for seconds, and the probes before the verification get no time to recover from that.
    const isExcused = (at: Micros): boolean =>
      truth.phases['verify'] === undefined && at <= truth.untilMicros(['buggify-delay']) + recoveryMicros(knobs);
    const excusing = new JoinedChecker([checker], (event) =>
      truth.observe(event) || isExcused(event.at) ? undefined : checker.observe(event),
    );
    return Object.assign(excusing, { finish: () => checker.finish?.() });
  },
};
