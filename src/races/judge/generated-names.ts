/**
 * Short random names, such as the code of a link in a key, a file name or the field of a hash. Their spelling does not show that they are
 * ids, so they are learned from equal serial runs. Otherwise each would count as state that no other run has.
 */
import type { JsonValue } from '../../simulation-api/sim.js';
import type { Fact } from '../facts.js';
import { SPREAD_ID } from '../id-ranges.js';
import { DAY_MS } from '../sources.js';
import { epochMs, USUAL_EPOCH_MS } from './epoch.js';
import type { GeneratedNames } from './rules.js';

/** A run takes at most two hours. */
const RUN_MS_MAX = 7_200_000;
const patterns = new Map<number, RegExp>();

/** An ObjectId begins with its time in seconds. Its first two bytes span 18 hours, and tell those of a run or its schema from constants. */
function patternOfIds(beginMs: number): RegExp {
  const starts = [beginMs, beginMs + RUN_MS_MAX, USUAL_EPOCH_MS - DAY_MS].map((ms) =>
    ((ms / 1_000) >>> 0).toString(16).padStart(8, '0').slice(0, 4),
  );
  const objectId = `(?<![0-9a-f])(?:${starts.join('|')})[0-9a-f]{20}(?![0-9a-f])`;
  return new RegExp(`[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|${objectId}|${SPREAD_ID.source}`, 'gi');
}

/** Matches the ids that a run generates. */
export function idPattern(): RegExp {
  const pattern = patterns.get(epochMs()) ?? patternOfIds(epochMs());
  patterns.set(epochMs(), pattern);
  return pattern;
}

/** A key of an object that is data. Words with one short number, such as `address_line1` or `sha256Digest`, are a field name. */
export const GENERATED_KEY = /^(?=.*\d)(?![a-z_]+(?:[A-Z][a-z]+)*\d{1,3}[a-z_]*(?:[A-Z][a-z]+)*$)[\w-]{12,}$/;
const WORD = /[\w-]+/g;
/** A longer word is an id for `patternOf`. */
const SHORT_NAME = /^(?=.*\D).{1,19}$/;
const NONE: GeneratedNames = { sources: [], fixed: [], maps: [] };

const isOf = (source: string, [pattern, length]: GeneratedNames['sources'][number]): boolean =>
  [...source.matchAll(WORD)].some(
    ({ 0: word, index }) => word.length === length && `${source.slice(0, index)}#${source.slice(index + length)}` === pattern,
  );

/** Rebuilds a value. The objects for which the function returns true become lists of entries, in which a name is a value like any other. */
function withEntries(value: JsonValue, path: string, isMap: (path: string, names: readonly string[]) => boolean): JsonValue {
  if (value === null || typeof value !== 'object') return value;
  if (Array.isArray(value)) return (value as readonly JsonValue[]).map((item) => withEntries(item, `${path}[]`, isMap));
  const entries = Object.entries(value);
  if (isMap(path, Object.keys(value)))
    return withEntries(
      entries.map(([name, field]) => ({ name, value: field })),
      path,
      isMap,
    );
  return Object.fromEntries(entries.map(([name, field]) => [name, withEntries(field, `${path}.${name}`, isMap)]));
}

/** The fact as it would be with names that look like ids. */
export function generalized(fact: Fact, { sources, fixed, maps } = NONE): Fact {
  const [given, value, traits = {}] = fact;
  const [source = given] = fixed.includes(given) ? [] : (sources.find((one) => isOf(given, one)) ?? []);
  if (maps.some((path) => path.startsWith(source))) return [source, withEntries(value, source, (path) => maps.includes(path)), traits];
  return source === given ? fact : [source, value, traits];
}

/** The words in the name of a key, a file or a call. */
const wordsOf = ([, , traits]: Fact): readonly string[] => traits?.name?.join().match(WORD) ?? [];

function sourcesIn(own: readonly Fact[], others: readonly Fact[]): GeneratedNames['sources'] {
  const known = new Set(others.flatMap(wordsOf));
  return own.flatMap((fact) =>
    wordsOf(fact)
      .filter((word) => !known.has(word) && SHORT_NAME.test(word) && word.search(idPattern()) === -1)
      .map((word) => [fact[0].replace(WORD, (one) => (one === word ? '#' : one)), word.length] as const),
  );
}

function namesByPath(facts: readonly Fact[]): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>();
  const note = (path: string, names: readonly string[]): boolean => {
    const all = found.get(path) ?? [];
    for (const name of names) all.push(name.replace(idPattern(), '#'));
    found.set(path, all);
    return false;
  };
  for (const [source, value] of facts) withEntries(value, source, note);
  return found;
}

function mapsIn(own: readonly Fact[], others: readonly Fact[]): readonly string[] {
  const theirs = namesByPath(others);
  return [...namesByPath(own)].flatMap(([path, names]) => {
    const known = new Set(theirs.get(path));
    return names.length === theirs.get(path)?.length && names.some((name) => !known.has(name) && !GENERATED_KEY.test(name)) ? [path] : [];
  });
}

const distinct = <T>(items: readonly T[]): readonly T[] => [...new Map(items.map((item) => [String(item), item])).values()];

/** Undefined while no such name is known. @param pairs the facts of two runs that did the same with different seeds */
export function learnedNames(pairs: readonly (readonly [readonly Fact[], readonly Fact[]])[], before = NONE): GeneratedNames | undefined {
  const sources = distinct([...before.sources, ...pairs.flatMap(([a, b]) => [...sourcesIn(a, b), ...sourcesIn(b, a)])]);
  const isFixed = (source: string, others: readonly Fact[]): boolean =>
    sources.some((one) => isOf(source, one)) && others.some(([one]) => one === source);
  const fixed = distinct([
    ...before.fixed,
    ...pairs.flatMap(([a, b]) => a.map(([source]) => source).filter((source) => isFixed(source, b))),
  ]);
  const general = (facts: readonly Fact[]): readonly Fact[] => facts.map((fact) => generalized(fact, { ...before, sources, fixed }));
  const maps = distinct([...before.maps, ...pairs.flatMap(([a, b]) => mapsIn(general(a), general(b)))]);
  return sources.length + maps.length === 0 ? undefined : { sources, fixed, maps };
}
