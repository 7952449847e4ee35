/** The study of all requests, one for each group with the same data. */
import { unique } from '../../../src/races/judge/paths.js';
import type { Lane } from '../running/lane.js';
import type { Basics, Group } from './basics.js';
import { leftOut } from './failing.js';
import { isEverFound, noRequest, study, type Study } from './study.js';
import { hasEarlier } from './studying.js';

/** Their cold runs come together, and so end the running service once. */
const GROUPS_PER_BATCH = 8;

const isUsable = ({ requests }: Basics): boolean => requests.some((one) => isEverFound(one, requests));

/** Such a group may have GETs that find nothing. */
function notTriedIn({ notTried, requests, idle }: Basics): readonly string[] {
  const unfound = requests.filter((one) => !hasEarlier(one));
  return [...notTried, ...leftOut(unfound, idle.survey)];
}

/**
 * Throws UsageError if no request can be used.
 * @param basicsOf repeats the runs of `known` that a check of the app's memory has dropped
 */
export async function studyGroups(
  lane: Lane,
  known: ReadonlyMap<Group, Basics>,
  basicsOf: (group: Group) => Promise<Basics>,
): Promise<{ readonly studies: readonly Study[]; readonly notTried: readonly string[] }> {
  const usable = [...known].filter(([, basics]) => known.size === 1 || isUsable(basics)).map(([group]) => group);
  const notTried = unique([...known].flatMap(([group, basics]) => (usable.includes(group) ? [] : notTriedIn(basics))));
  if (usable.length === 0) throw noRequest(notTried);

  const studyAll = async (groups: readonly Group[]): Promise<readonly Study[]> => {
    const all: Basics[] = [];
    for (const group of groups) {
      const elsewhere = [...known].flatMap(([other, { requests }]) => (other === group ? [] : requests));
      all.push({ ...(await basicsOf(group)), elsewhere });
    }
    return Promise.all(all.map((basics) => study(lane, basics)));
  };
  const studies: Study[] = [];
  for (let at = 0; at < usable.length; at += GROUPS_PER_BATCH)
    studies.push(...(await lane.checked(() => studyAll(usable.slice(at, at + GROUPS_PER_BATCH)))));
  return { studies, notTried };
}
