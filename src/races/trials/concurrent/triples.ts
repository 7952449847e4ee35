/** Which three requests overlap. There are far more triples than a search can try, so those that write the same data come first. */
import type { Random } from '../../../core/ports.js';
import { conflict } from '../../access.js';
import type { Message } from '../../observation.js';
import { isWriter, type Profile } from '../../profile.js';
import { isKept } from '../../sources.js';
import type { Planning } from '../planned-trial.js';
import { heldAt, holdPoints, type Race, raceOf, type Timing } from './pairs.js';

/** Random triples may repeat, and there may be fewer than wanted. */
const TRIES_PER_TRIPLE = 20;

type Trio = readonly [Profile, Profile, Profile];

/** A request that is rejected during a hold may release the lock of the held one. Its repetition shows that. */
function repeatingRejected({ leads }: Planning): readonly Race[] {
  const races = leads.filter((lead): lead is Race => lead.trial.kind === 'concurrent');
  const pairOf = ({ trial }: Race): string => JSON.stringify(trial.sent.map(({ name }) => name));
  const placeInPair = (race: Race): number => races.filter((other) => pairOf(other) === pairOf(race)).indexOf(race);
  return races
    .toSorted((a, b) => placeInPair(a) - placeInPair(b))
    .map(({ trial, profiles }) => ({
      trial: { ...trial, sent: [...trial.sent, ...trial.sent.slice(-1)] },
      profiles: [...profiles, ...profiles.slice(-1)],
    }));
}

/** Two have made their checks, and are held before their first write while the third runs. */
function afterChecks([first, second, third]: Trio): Race {
  const atFirstWrite = (held: Profile): Timing => heldAt(holdPoints(held, third).find(({ isWrite }) => isWrite));
  return raceOf([first, second, third], [atFirstWrite(first), atFirstWrite(second)]);
}

/** What a request names in its path and its body, such as ids, and the items that it overwrites. */
function subjectsOf({ path, content, overwrites }: Profile): readonly string[] {
  const values = [...content.matchAll(/:("[^"]*"|\d+)/g)].map(([, value = '']) => value.replaceAll('"', ''));
  return [...path.split(/[/?&=]/), ...values, ...overwrites.map(({ shape }) => shape)];
}

/**
 * Three different requests that write one source, the likeliest first. Suppose they move folder a into b, b into c, and c into a. Each pair
 * is harmless, and all three make a cycle. In such a ring, each two have a subject in common that the third has not.
 */
function triosOf(profiles: readonly Profile[]): readonly Trio[] {
  const writers = profiles.filter(isWriter);
  const subjects = new Map(writers.map((one) => [one, subjectsOf(one)]));
  const has = (one: Profile, subject: string): boolean => subjects.get(one)?.includes(subject) === true;
  const areLinked = (a: Profile, b: Profile, third: Profile): boolean =>
    subjects.get(a)?.some((subject) => has(b, subject) && !has(third, subject)) === true;
  const shareSource = ([a, b, c]: Trio): boolean => [...a.writes].some((one) => isKept(one) && b.writes.has(one) && c.writes.has(one));

  const all = writers.flatMap((a, at) =>
    writers.slice(at + 1).flatMap((b, nth) => writers.slice(at + nth + 2).map((c): Trio => [a, b, c])),
  );
  const linked = all.filter(shareSource).map(([a, b, c]) => ({
    trio: [a, b, c] as const,
    links: Number(areLinked(a, b, c)) + Number(areLinked(b, c, a)) + Number(areLinked(c, a, b)),
  }));
  return linked.sort((a, b) => b.links - a.links).map(({ trio }) => trio);
}

/** The first request meets both others. Two are held, and the third runs. */
function randomTriple(profiles: readonly Profile[], random: Random): Race {
  const first = random.pick(profiles.filter(isWriter));
  const met = profiles.filter((one) => conflict(first, one));
  const second = random.pick(met);
  const third = random.pick(met);
  const anyOf = (points: readonly Message[]): Timing => heldAt(points.length === 0 ? undefined : random.pick(points));
  return raceOf([first, second, third], [anyOf(holdPoints(first, second)), anyOf(holdPoints(second, third))]);
}

export function inThrees(search: Planning): readonly Race[] {
  const { profiles, triples: wanted } = search;
  const keyOf = ({ trial }: Race): string => JSON.stringify(trial.sent);
  const trios = triosOf(profiles);
  const different = trios.slice(0, wanted).map(afterChecks);
  const copies = profiles.filter(isWriter).map((one) => afterChecks([one, one, one]));
  // Many pairs may share one lock, and many requests one table. Each must leave room for the others.
  const repeating = repeatingRejected(search).slice(0, Math.ceil(wanted / 2));
  const early = different.slice(0, Math.floor(wanted / 4));
  const distinct = new Map([...early, ...copies, ...different].map((race) => [keyOf(race), race]));

  const random = search.random.fork('triples');
  for (let tries = 0; distinct.size > 0 && distinct.size < wanted && tries < TRIES_PER_TRIPLE * wanted; tries++) {
    const race = randomTriple(profiles, random);
    distinct.set(keyOf(race), race);
  }
  const planned = [...repeating, ...distinct.values()].slice(0, wanted);
  const left = trios.length - planned.filter((race) => different.some((one) => keyOf(one) === keyOf(race))).length;
  if (left > 0) search.notTried(`${left} of ${trios.length} triples of different requests that write the same data; raise --triples`);
  return planned;
}
