/** A request may take another path after another request: a cancellation does nothing until there is something to cancel. So it is raced there too. */
import { conflict } from '../../access.js';
import { Comparer } from '../../judge/comparer.js';
import { groupedBy, unique } from '../../judge/paths.js';
import { isAccepted } from '../../judge/statuses.js';
import type { Result } from '../../observation.js';
import { effectsBetween, type Profile } from '../../profile.js';
import { serialOf } from '../../trial.js';
import { hasEffect, withResult } from '../participants/work.js';
import type { Planning } from '../planned-trial.js';
import { holds, type Race, raceOf } from './pairs.js';

/** Of one request. */
const PATHS_MAX = 2;
const PARTNERS_MAX = 3;

interface Path {
  /** The request that leads to the state. */
  readonly after: string;
  readonly profile: Profile;
}

const effectsOf = ({ messages }: Result): readonly string[] => unique(messages.filter(hasEffect).map(({ signature }) => signature));

const kindsOfEffects = ({ result }: Profile): readonly string[] =>
  result.messages.filter(hasEffect).map(({ verb, writes }) => [verb, ...writes].join());

/** An ORM writes only the columns that differ, so its statements vary with the data on one path. Another path writes in another way, or other cells. */
function isOtherPath(profile: Profile, usual: Profile): boolean {
  const isUsualKind = (kind: string): boolean => kindsOfEffects(usual).includes(kind);
  return !kindsOfEffects(profile).every(isUsualKind) || !profile.cells.every((cell) => usual.cells.includes(cell));
}

/** The serial runs are those with which the pairs were compared. */
async function pathsOf(profile: Profile, search: Planning): Promise<readonly Path[]> {
  const earlier = search.profiles.filter(({ isQuery, changed }) => !isQuery && changed.some((source) => profile.reads.has(source)));
  const usual = effectsOf(profile.result);
  const newEffects = (result: Result): readonly string[] => effectsOf(result).filter((signature) => !usual.includes(signature));
  const pathAfter = async ({ name }: Profile): Promise<readonly Path[]> => {
    const { results: [, result] = [], state = [] } = (await search.observe(serialOf([name, profile.name]))) ?? {};
    if (result === undefined || !isAccepted(result) || newEffects(result).length === 0) return [];
    const before = (await search.observe(serialOf([name])))?.state ?? [];
    const inState = withResult(profile, result, effectsBetween(before, state, new Comparer(search.rules)));
    return isOtherPath(inState, profile) ? [{ after: name, profile: inState }] : [];
  };
  const paths = (await Promise.all(earlier.map(pathAfter))).flat();
  const distinct = groupedBy(paths, (path) => newEffects(path.profile.result).join());
  return [...distinct.values()].flatMap((same) => same.slice(0, 1)).slice(0, PATHS_MAX);
}

export async function fromOtherStates(search: Planning): Promise<readonly Race[]> {
  const requests = search.profiles.filter(({ isQuery }) => !isQuery);
  const paths = (await Promise.all(requests.map((profile) => pathsOf(profile, search)))).flat();
  const races = paths.flatMap(({ after, profile }) => {
    const inState = (one: Profile): Profile => paths.find((path) => path.after === after && path.profile.name === one.name)?.profile ?? one;
    const others = requests.map(inState).filter((one) => one !== profile && conflict(profile, one));
    const pairs = [
      [profile, profile],
      ...others.slice(0, PARTNERS_MAX).flatMap((other) => [
        [profile, other],
        [other, profile],
      ]),
    ] as [Profile, Profile][];
    return pairs.flatMap((pair) => holds(...pair).map((timings) => raceOf(pair, timings, [after])));
  });
  return [...new Map(races.map((race) => [JSON.stringify(race.trial), race])).values()];
}
