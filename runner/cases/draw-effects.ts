/** Keeps seeds from spending their faults on effects that the scenario leaves out. The run itself enforces the limits. */
import { allowsAnywhere, allowsEffect, type EffectLimits, effectLimitsOf } from '../../src/core/effect-limits.js';
import type { Fault } from '../../src/core/fault.js';
import { type FaultEffect, mainEffects } from '../../src/core/fault-effects.js';
import type { NodeId } from '../../src/core/ports.js';
import { OTHER_HOST } from '../../src/core/run.js';
import type { Budget } from '../../src/core/seams.js';
import type { DrawableScenario } from './case.js';

/** Throws UsageError for a wrong `onlyEffects` or `withoutEffects`. */
export const effectLimitsIn = (scenario: DrawableScenario): EffectLimits | undefined =>
  effectLimitsOf(`scenario '${scenario.id}'`, scenario);

/** Why no host may get anything of the fault, as a sentence; undefined if one may. */
export function whyLeftOut({ id, effects = [] }: Fault, scenario: DrawableScenario): string | undefined {
  const limits = effectLimitsIn(scenario);
  if (limits === undefined) return undefined;
  const main = mainEffects(effects);
  if (main.length === 0 || main.some((effect) => allowsAnywhere(limits, effect))) return undefined;
  const option = main.some((effect) => allowsAnywhere({ ...limits, without: {} }, effect)) ? 'withoutEffects' : 'onlyEffects';
  return `fault '${id}' needs the effect '${main.join("' or '")}', which the ${option} of '${scenario.id}' leaves out; change that option, or choose another fault`;
}

/** The budget with only the servers that may get one of the effects. */
export function withServersFor(effects: readonly FaultEffect[], budget: Budget, limits: EffectLimits | undefined): Budget {
  if (limits === undefined || effects.length === 0) return budget;
  const mayGet = (node: NodeId): boolean =>
    effects.some((effect) => (node === OTHER_HOST ? allowsAnywhere(limits, effect) : allowsEffect(limits, effect, [node])));
  return { ...budget, nodes: budget.nodes.filter(mayGet) };
}

/** Few servers may be down at once, so a fault of processes aims only at those that it may stop. */
export const aimedBudget = ({ needs, effects = [] }: Fault, budget: Budget, limits: EffectLimits | undefined): Budget =>
  needs.includes('process') && !needs.includes('network') ? withServersFor(mainEffects(effects), budget, limits) : budget;
