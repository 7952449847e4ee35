/** Judges what the probes of `scenarios/fitness/` measure. Workloads of users have the same check. */
import { fitnessInvariant } from '../../src/checkers/fitness/comparison.js';

export const asGoodAsBefore: typeof fitnessInvariant = fitnessInvariant;
