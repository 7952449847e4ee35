/**
 * A request that creates an item by its name creates nothing the second time, so a copy of it shares everything. It therefore also meets the
 * request for another item, with which it must share nothing: no generated id, no position, no variable of the module.
 */
import { derivedName, nameForItem } from '../../derived-requests.js';
import type { Fact } from '../../facts.js';
import { Comparer } from '../../judge/comparer.js';
import { isAccepted } from '../../judge/statuses.js';
import { effectsBetween, type Profile } from '../../profile.js';
import { isKept, plainPathOf } from '../../sources.js';
import { serialOf } from '../../trial.js';
import { oneOfEachHandler } from '../known-problem.js';
import { withResult } from '../participants/work.js';
import type { Planning } from '../planned-trial.js';
import { bodyOf } from './json-body.js';
import { holds, type Race, raceOf } from './pairs.js';

/** Each takes a serial run, since the service may reject the name. */
const TRIES_MAX = 3;
const HOLDS_MAX = 2;
/** A millisecond may end between two requests that start together, and then does not in the other trial. */
const PHASES_MICROS: readonly number[] = [0, 500];

/** With another first character of the same class, which keeps the format of an address, a slug, a number or a UUID. */
function otherName(name: string): string {
  const [first = ''] = name;
  if (/\d/.test(first)) return name.replace(first, first === '1' ? '2' : '1');
  const letter = first.toLowerCase() === 'a' ? 'b' : 'a';
  return name.replace(first, /[A-Z]/.test(first) ? letter.toUpperCase() : letter);
}

/** The requests for other items. They change the strings that the new item has taken from the path or the body. */
function candidatesOf(profile: Profile, added: readonly Fact[]): readonly string[] {
  const stored = JSON.stringify(added.map(([, value, traits]) => [value, traits?.name]));
  const isStored = (value: unknown): value is string => typeof value === 'string' && /^[\p{L}\w]/u.test(value) && stored.includes(value);
  const segment = plainPathOf(profile.path).split('/').at(-1);
  const body = bodyOf(profile);
  const fields = Object.entries(body?.fields ?? {}).flatMap(([name, value]) => (isStored(value) ? [[name, otherName(value)]] : []));
  const changes = fields.length > 1 ? [fields, ...fields.map((field) => [field])] : fields.map((field) => [field]);
  return [
    ...(isStored(segment) ? [nameForItem(profile.name, otherName(segment))] : []),
    ...changes.map((changed) => derivedName(profile.name, body?.wrap(Object.fromEntries(changed)) ?? {}, true)),
  ];
}

/** Undefined if the request adds no item, or the service takes no other. */
async function forOtherItem(profile: Profile, search: Planning): Promise<Profile | undefined> {
  const [base, once] = await Promise.all([[], [profile.name]].map((names) => search.observe(serialOf(names))));
  if (base === undefined || once === undefined) return undefined;
  const comparer = new Comparer(search.rules);
  const addedBetween = (before: readonly Fact[], after: readonly Fact[]): readonly Fact[] => {
    const replaced = comparer.minus(before, after).map(([source]) => source);
    return comparer.minus(after, before).filter(([source]) => isKept(source) && !replaced.includes(source));
  };

  for (const name of candidatesOf(profile, addedBetween(base.state, once.state)).slice(0, TRIES_MAX)) {
    const { results: [, result] = [], state = [] } = (await search.observe(serialOf([profile.name, name]))) ?? {};
    if (result !== undefined && isAccepted(result) && addedBetween(once.state, state).length > 0)
      return { ...withResult(profile, result, effectsBetween(once.state, state, comparer)), name };
  }
  return undefined;
}

/** The path of a change is its source if items were added or removed. */
const mayAdd = ({ changed, cells }: Profile): boolean => changed.some((source) => isKept(source) && cells.includes(source));

/** Both read the same time, so ids and file names from the clock collide. */
function inOneMillisecond(profiles: readonly Profile[]): readonly Race[] {
  const { trial } = raceOf(profiles, []);
  return PHASES_MICROS.map((phaseMicros) => ({ trial: { ...trial, phaseMicros }, profiles }));
}

export async function withOtherItems(search: Planning): Promise<readonly Race[]> {
  const racesOf = async (profile: Profile): Promise<readonly Race[]> => {
    // Its copy creates another item by itself, and has met it at every hold.
    if (profile.isRepeated) return inOneMillisecond([profile, profile]);
    const other = await forOtherItem(profile, search);
    if (other === undefined) return [];
    search.count('pairs', 1);
    const held = holds(profile, other).map((timings) => raceOf([profile, other], timings));
    return [...held.slice(0, HOLDS_MAX), ...inOneMillisecond([profile, other])];
  };
  const writers = oneOfEachHandler(search.profiles.filter((profile) => !profile.isQuery && mayAdd(profile)));
  return (await Promise.all(writers.map(racesOf))).flat();
}
