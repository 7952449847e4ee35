/** What a test says if one case gives two different runs. */
import type { Caveat } from '../../src/core/run.js';

/** The runs of a function that is written in a test share its modules, with each other and with other tests. */
export interface SharedModules {
  /** See `Case.randomLabel`. */
  readonly label: string;
  /** In the latest run. */
  hasUsedRandomness(): boolean;
  /** What is known to outlive runs. */
  kept(): readonly string[];
}

const AS_MODULE = "A program that is started as a module, as in sim.host('server', './server.js'), has state of its own";

function keptText(shared: SharedModules): string {
  const kept = shared.kept();
  const found = kept.length === 0 ? '' : ` Found: ${kept.join('; ')}.`;
  return `a module, or a variable outside the test's function, keeps state between runs.${found} Create that state in the test or in beforeEach. ${AS_MODULE}`;
}

export const differedTwice = (difference: string, shared: SharedModules | undefined): string =>
  `the same seed ran twice and differed (${difference}): ${shared === undefined ? `something keeps state between runs, or takes time or randomness from outside the simulation. ${AS_MODULE}` : keptText(shared)}`;

export const passedTwice = (shared: SharedModules): Caveat => ({
  id: 'kept-state',
  text: `A seed passed twice with different runs, so a failing seed may pass alone: ${keptText(shared)}.`,
});

export const passedAtFirst = (shared: SharedModules): string =>
  `The run before the seeds passed, and now fails in the same way: ${keptText(shared)}.`;
