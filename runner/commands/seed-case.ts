/** Draws the case of a seed for `shrink` and `replay`, which take a seed or a file. */
import type { Case } from '../../src/core/run.js';
import { find } from '../cases/catalogue.js';
import { type Project, scenarioFor } from '../cases/project.js';
import { isModulePath } from '../cases/bundle.js';
import { draw } from '../cases/draw.js';
import { once, PAST_FLAG } from './flags.js';
import { parseSeed } from '../cases/seed.js';
import { UsageError } from '../../src/core/usage-error.js';
import { flagWords } from '../../reports/shell-command.js';

export const SEED_CASE_FLAGS = {
  scenario: {
    type: 'string',
    describe:
      "A file that exports a simulation, or the id of a scenario; by default, the project's only simulation, or the seed chooses one of Kelpie's",
    coerce: once('scenario'),
  },
  bug: { type: 'string', describe: "Known bug to run the seed with; 'list bugs' shows them", coerce: once('bug') },
  past: PAST_FLAG,
} as const;

interface SeedCaseArguments {
  readonly scenario: string | undefined;
  readonly bug: string | undefined;
}

export function seedCase(text: string, { bug }: Pick<SeedCaseArguments, 'bug'>, project: Project): Case {
  const { catalogue } = project;
  const seed = parseSeed(text);
  const scenario = scenarioFor(seed, project);
  const bugId = bug === undefined ? undefined : find('bug', catalogue.bugs, bug).id;
  return draw(seed, scenario, { faults: catalogue.faults, ...(bugId === undefined ? {} : { bug: bugId }) });
}

/** Throws UsageError when flags that describe a seed come with a file. */
export function refuseSeedFlags(path: string, { scenario, bug }: SeedCaseArguments): void {
  if ((scenario === undefined || isModulePath(scenario)) && bug === undefined) return;
  throw new UsageError(`--scenario and --bug cannot be used with the file '${path}', which contains both; leave them out`);
}

/** The flags that a command needs to draw this case again from its seed. */
export const seedFlagsOf = ({ scenario, seed, bug }: Case, project: Pick<Project, 'flagsOf'>): readonly string[] => [
  ...project.flagsOf(scenario, seed),
  ...flagWords('bug', bug),
];
