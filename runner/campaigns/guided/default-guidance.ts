/**
 * When a storm is guided without `--guided`. Plain seeds are as good for failures that they find early, and goals are what guidance wins by
 * (docs/speed.md). So only a long storm of simulations with goals is guided, and only after enough seeds to judge its coverage.
 */
import type { Scenario } from '../../../src/core/scenario.js';
import type { Plan } from '../storm/plan.js';

const GUIDANCE = { guided: 50, guidedAfter: 1_000 } as const;

const hasGoals = ({ isOpenEnded, sometimes = {} }: Pick<Scenario, 'isOpenEnded' | 'sometimes'>): boolean =>
  isOpenEnded === true && Object.keys(sometimes).length > 0;

export const defaultGuidance = (
  scenarios: readonly Pick<Scenario, 'isOpenEnded' | 'sometimes'>[],
  seeds: number,
): Pick<Plan, 'guided' | 'guidedAfter'> => (seeds > GUIDANCE.guidedAfter && scenarios.every(hasGoals) ? GUIDANCE : {});
