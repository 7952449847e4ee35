/** Which requests overlap: each with itself, also at a limit, then different ones, and then three. */
import { conflict } from '../../access.js';
import { statusOf } from '../../judge/statuses.js';
import { isWriter, type Profile } from '../../profile.js';
import { REPEATS_MAX, repetitionsOf } from '../../trial.js';
import type { Planning } from '../planned-trial.js';
import type { Round } from '../trial-kind.js';
import { onFirstUse } from './first-use.js';
import { likeliestOfEachRoute } from './likelihood.js';
import { withOtherBodies } from './other-bodies.js';
import { withOtherItems } from './other-items.js';
import { fromOtherStates } from './other-states.js';
import { interleavings, type Race, raceOf, READ_HOLDS_MAX, skipsReads } from './pairs.js';
import type { Concurrent } from './play.js';
import { inThrees } from './triples.js';
import { writeCountOf } from '../../observation.js';
import { flagsOf, phrasesOf } from '../../judge/forms.js';

/** Each route gets its best trial before any gets a second. */
function withThemselves(search: Planning): readonly Race[] {
  const writers = search.profiles.filter(isWriter);
  search.count('pairs', writers.length);
  const races = new Map(writers.map((one) => [one, interleavings(one, one)]));
  const best = likeliestOfEachRoute(writers).flatMap((one) => races.get(one)?.slice(0, 1) ?? []);
  return [...new Set([...best, ...[...races.values()].flat()])];
}

/** A cache that earlier trials have filled may hide a race. */
function withEmptyCaches({ profiles }: Planning): readonly Race[] {
  const caching = profiles.filter((one) => isWriter(one) && one.differsWhenWarm);
  return caching.map((one) => ({ ...raceOf([one, one], []), isCold: true }));
}

/** The place from which all values differ from the second, since a first request often does more. 0 if there is none. */
function lastingChangeIn(values: readonly unknown[]): number {
  const at = values.findIndex((value, nth) => nth > 1 && value !== values[1]);
  return at === -1 || values.includes(values[1], at) ? 0 : at;
}

/** After how many repetitions it meets a limit. A service may decline with status 200, which shows in its writes or its body. */
async function limitsOf({ name }: Profile, search: Planning): Promise<readonly number[]> {
  const { results = [] } = (await search.observe(repetitionsOf(name, search.habits))) ?? {};
  const ofStatus = statusOf(results.at(-1)) === statusOf(results[0]) ? 0 : results.length - 1;
  const signs = [writeCountOf, flagsOf, phrasesOf];
  const places = [ofStatus, ...signs.map((sign) => lastingChangeIn(results.map((result) => sign(result))))];
  return [...new Set(places)].filter((place) => place > 0);
}

/** A limit breaks only at its edge. So a request is repeated until its status changes, and the last one that succeeds is raced. */
async function atLimits(search: Planning): Promise<readonly Race[]> {
  const counted = search.profiles.filter((one) => isWriter(one) && one.isCounted);
  const found = await Promise.all(counted.map(async (profile) => ({ profile, limits: await limitsOf(profile, search) })));

  const unlimited = found.filter(({ limits }) => limits.length === 0).map(({ profile }) => profile.name);
  if (unlimited.length > 0) search.notTried(`a limit of %s: none shows within ${REPEATS_MAX} repetitions`, unlimited);
  const limited = found.flatMap(({ profile, limits }) => limits.filter((limit) => limit > 1).map((successes) => ({ profile, successes })));
  search.count('limits', limited.length);
  return limited.flatMap(({ profile, successes }) => interleavings(profile, profile, Array<string>(successes - 1).fill(profile.name)));
}

export function withOthers(search: Planning): readonly Race[] {
  const { profiles } = search;
  const pairs = profiles.flatMap((a, at) => profiles.slice(at + 1).map((b) => [a, b] as const));
  const meeting = pairs.filter(([a, b]) => conflict(a, b));
  const apart = pairs.length - meeting.length;
  if (apart > 0) search.notTried(`${apart} of ${pairs.length} pairs of different requests, in which neither writes what the other uses`);
  const long = profiles
    .filter((held) => profiles.some((other) => conflict(held, other) && skipsReads(held, other)))
    .map(({ name }) => name);
  if (long.length > 0) search.notTried(`holds before more than ${READ_HOLDS_MAX} of the reads of ${long.join(', ')}, in each pair`);
  search.count('pairs', meeting.length);
  return meeting.flatMap(([a, b]) => interleavings(a, b));
}

export const RACE_ROUNDS: readonly Round<Concurrent>[] = [
  { rank: 10, plan: withThemselves },
  { rank: 20, plan: atLimits },
  { rank: 40, plan: withOthers },
  { rank: 48, plan: withOtherBodies },
  { rank: 48, plan: withOtherItems },
  { rank: 49, plan: fromOtherStates },
  { rank: 50, plan: inThrees },
  { rank: 55, plan: withEmptyCaches },
  { rank: 56, plan: onFirstUse },
];
