/** The groups of failures that a team has accepted: a JSON file beside each simulation, with a reason for each id. */
import type { Project } from '../../../cases/project.js';
import { acceptedPathOf, readAccepted } from '../../../files/accepted.js';
import type { Failure } from '../seed-result.js';
import { BUILT_IN, groupIdOf, kindIdOf, type Needs } from './causes.js';
import { type FailureGroup, isOpen } from '../../../../reports/failure-groups.js';
import type { Caveat } from '../../../../src/core/run.js';
import { mayNameGroup } from '../../../stored/accepted.js';

/** For built-in scenarios, in the current directory. */
const BUILT_IN_FILE = 'kelpie-dst.accepted.json';
const EXAMPLE_ID = 'store/assert-0a1b2c3d@unsynced-loss';

export interface Acceptance {
  /** By the id of the group. */
  readonly reasons: ReadonlyMap<string, string>;
  /** Ids that fit no scenario of their file. */
  readonly strays?: readonly string[];
  fileOf(scenario: string): string;
}

/** An id with the name of a built-in scenario accepts the failures of that one only. */
const namesOf = (scenario: string, file: string | undefined): readonly string[] =>
  file === BUILT_IN_FILE ? [BUILT_IN, scenario] : [scenario];

/** Throws UsageError for a file with another form, and for an entry without a reason. */
export async function readAcceptance(
  scenarios: readonly string[],
  project: Pick<Project, 'moduleOf' | 'catalogue' | 'isPartial'>,
): Promise<Acceptance> {
  const fileOf = (scenario: string): string => {
    const module = project.moduleOf(scenario);
    return module === undefined ? BUILT_IN_FILE : acceptedPathOf(module);
  };
  const reasons = new Map<string, string>();
  const strays: string[] = [];
  const known = project.catalogue.scenarios.map(({ id }) => id);
  for (const file of new Set(scenarios.map(fileOf))) {
    for (const [id, reason] of await readAccepted(file, EXAMPLE_ID)) {
      const fits = (scenario: string): boolean =>
        fileOf(scenario) === file && namesOf(scenario, file).some((name) => id.startsWith(`${name}/`));
      if (scenarios.some(fits)) reasons.set(id, reason);
      else if (project.isPartial !== true && !known.some(fits)) strays.push(id);
    }
  }
  return { reasons, strays, fileOf };
}

const kindIdsOf = ({ scenario, kind, wordedKind, narrowerKind }: Failure, acceptance: Acceptance | undefined): readonly string[] =>
  [kind, wordedKind, narrowerKind].flatMap((one) =>
    one === undefined ? [] : namesOf(scenario, acceptance?.fileOf(scenario)).map((name) => kindIdOf(name, one)),
  );

/** The id that accepts the failure if it has these needs: its own, or else that of its message. */
export const acceptingId = (failure: Failure, needs: Needs, acceptance: Acceptance | undefined): string | undefined =>
  kindIdsOf(failure, acceptance)
    .map((kindId) => groupIdOf(kindId, needs))
    .find((id) => acceptance?.reasons.has(id));

/** For each id that accepts nothing, the open groups that it may have named, as entries with its reason. */
export function replacementCaveats(
  kinds: readonly FailureGroup[],
  acceptance: Acceptance | undefined,
): readonly (Caveat & { readonly runs: number })[] {
  const causes = kinds.flatMap(({ causes: own = [], scenario }) => own.map((cause) => ({ scenario, ...cause })));
  return [...(acceptance?.reasons ?? [])].flatMap(([stored, reason]) => {
    if (causes.some(({ acceptedAs }) => acceptedAs === stored)) return [];
    const isOfScenario = (scenario: string): boolean =>
      namesOf(scenario, acceptance?.fileOf(scenario)).some((name) => stored.startsWith(`${name}/`));
    const open = causes.filter((cause) => isOpen(cause) && isOfScenario(cause.scenario) && mayNameGroup(stored, cause.id ?? ''));
    if (open.length === 0) return [];
    const entries = open.map(({ id }) => `${JSON.stringify(id)}: ${JSON.stringify(reason)}`);
    return {
      id: `replaced-id/${stored}`,
      text: `The accepted id ${stored} names no single failure of this storm, so it accepts none. If it meant one of these, replace it with: ${entries.join(', ')}`,
      runs: Math.max(...open.map(({ count }) => count)),
    };
  });
}

/** Whether it is accepted shows only when it is examined, after the last seed. */
export const mayBeAccepted = (failure: Failure, acceptance: Acceptance | undefined): boolean =>
  kindIdsOf(failure, acceptance).some((kindId) => [...(acceptance?.reasons.keys() ?? [])].some((id) => id.startsWith(kindId)));
