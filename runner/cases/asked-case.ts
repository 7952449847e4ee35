/** The case that a command line asks for, as data for the thread that loads its project. */
import type { Case, Seed } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import { UsageError } from '../../src/core/usage-error.js';
import { goingPast } from './case.js';
import { find } from './catalogue.js';
import { type DrawOptions, draw } from './draw.js';
import { onlyScenario, type Project, type ProjectPlace, scenarioFor } from './project.js';

export interface AskedCase {
  readonly project: ProjectPlace;
  readonly seed: Seed;
  readonly options: Omit<DrawOptions, 'faults'>;
  readonly past?: Case['past'];
}

/** Throws UsageError for a part that the project does not have, and for options that contradict each other. */
export function drawAsked({ seed, options, past }: Omit<AskedCase, 'project'>, project: Project): Case {
  const { faults, bugs } = project.catalogue;
  const scenario = scenarioFor(seed, project);
  const { only, profile, bug } = options;
  for (const id of only ?? []) find('fault', faults, id);
  if (only !== undefined && profile !== undefined && profile !== 'swarm' && profile !== 'beyond-budget') {
    const what = { none: 'no fault', calm: 'core faults', all: 'every fault' }[profile];
    throw new UsageError(`--profile ${profile} asks for ${what}, and --fault for ${only.join(', ')} only; leave one of the two out`);
  }
  if (bug !== undefined) find('bug', bugs, bug);
  try {
    return goingPast(past, draw(seed, scenario, { ...options, faults }));
  } catch (error) {
    // A seed may choose a scenario that cannot have the named faults. The default one can have most, and another the rest.
    if (project.mix === undefined || only === undefined || !(error instanceof UsageError)) throw error;
    const offersAll = ({ offers }: Scenario): boolean =>
      only.every((id) => find('fault', faults, id).needs.every((need) => offers.includes(need)));
    const fallback = [onlyScenario(project), ...project.catalogue.scenarios].find(offersAll) ?? onlyScenario(project);
    return goingPast(past, draw(seed, fallback, { ...options, faults }));
  }
}
