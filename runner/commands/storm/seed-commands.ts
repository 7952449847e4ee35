import type { Seed } from '../../../src/core/run.js';
import { guidedCommandOf } from '../../campaigns/guided/guided-failures.js';
import { runCommandOf } from '../../campaigns/storm/plan.js';
import type { Begun } from './begin.js';

/** Makes the command that repeats a run of the storm. */
export function commandsOf({ args, plan, project }: Begun): (scenario: string, seed: Seed, isGuided: boolean) => string {
  return (scenario, seed, isGuided) =>
    isGuided ? guidedCommandOf(args.out ?? '', scenario, seed) : runCommandOf(plan, project.flagsOf(scenario, seed), seed);
}
