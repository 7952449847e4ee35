/** The groups of failures that a team has accepted: a JSON file beside each simulation, with a reason for each id. */
import type { Project } from '../../../cases/project.js';
import { acceptedPathOf, readAccepted } from '../../../files/accepted.js';

/** For built-in scenarios, in the current directory. */
const BUILT_IN_FILE = 'kelpie-dst.accepted.json';
const EXAMPLE_ID = 'store/assert-0a1b2c3d@unsynced-loss';

export interface Acceptance {
  /** By the id of the group. */
  readonly reasons: ReadonlyMap<string, string>;
  fileOf(scenario: string): string;
}

/** Throws UsageError for a file with another form, and for an entry without a reason. */
export async function readAcceptance(scenarios: readonly string[], project: Pick<Project, 'moduleOf'>): Promise<Acceptance> {
  const fileOf = (scenario: string): string => {
    const module = project.moduleOf(scenario);
    return module === undefined ? BUILT_IN_FILE : acceptedPathOf(module);
  };
  const reasons = new Map<string, string>();
  for (const file of new Set(scenarios.map(fileOf))) {
    const own = scenarios.filter((scenario) => fileOf(scenario) === file);
    for (const [id, reason] of await readAccepted(file, EXAMPLE_ID)) {
      if (own.some((scenario) => id.startsWith(`${scenario}/`))) reasons.set(id, reason);
    }
  }
  return { reasons, fileOf };
}

/** Whether a failure of this kind may turn out to be accepted. */
export const acceptsSomeOf = (reasons: Acceptance['reasons'], kindId: string): boolean =>
  [...reasons.keys()].some((id) => id.startsWith(kindId));
