/**
 * An update that meets only a copy of itself writes the same values twice, and so loses nothing. It therefore meets a second body: one for another
 * field of the resource, two for single fields of its own, or its own with other values.
 */
import type { JsonValue } from '../../../simulation-api/sim.js';
import { derivedName } from '../../derived-requests.js';
import type { Fact } from '../../facts.js';
import { Comparer } from '../../judge/comparer.js';
import { shapeOfLeaf } from '../../judge/masked.js';
import { nodesIn } from '../../judge/paths.js';
import { isAccepted } from '../../judge/statuses.js';
import { type Outcome, responseFacts } from '../../observation.js';
import { effectsBetween, type Profile } from '../../profile.js';
import { isKept, isRead } from '../../sources.js';
import { serialOf } from '../../trial.js';
import { oneOfEachHandler } from '../known-problem.js';
import { hasEffect, withResult } from '../participants/work.js';
import type { Planning } from '../planned-trial.js';
import { bodyOf, type Fields, isFields } from './json-body.js';
import { holdPoints, holds, type Race, raceOf } from './pairs.js';
import { shareItem } from './refine.js';

/** Each field takes a serial run, since the service may reject or ignore it. */
const FIELDS_MAX = 24;

/** The same in every run. Undefined for ids, times and structures. */
function otherValue(value: JsonValue): JsonValue | undefined {
  if (typeof value === 'boolean') return !value;
  if (shapeOfLeaf(typeof value === 'object' ? null : value).includes('<')) return undefined;
  if (typeof value === 'number') return value + 1;
  if (value !== null && typeof value !== 'string') return undefined;
  return value?.includes('@') === true ? 'changed@example.com' : 'changed';
}

/** Strings come first, since a number or a flag more often has a rule. */
function changedFields(fields: Fields): readonly (readonly [string, JsonValue])[] {
  const data = Object.entries(fields).filter(([, value]) => otherValue(value) !== undefined);
  const sorted = data.toSorted(([, a], [, b]) => Number(typeof b === 'string') - Number(typeof a === 'string'));
  return sorted.map(([name, value]) => [name, otherValue(value) as JsonValue]);
}

/** The resource is an object in a response that has the values of the body. */
function resourceIn({ results, state }: Outcome, own: Fields): Fields {
  const shown: readonly Fact[] = [...responseFacts(results), ...state.filter(([source]) => isRead(source))];
  const objects = nodesIn(shown).flatMap(({ value }) => (isFields(value) ? [value] : []));
  const showing = objects.filter((one) => Object.entries(own).some(([name, value]) => one[name] === value));
  return Object.fromEntries(showing.flatMap((one) => Object.entries(one)));
}

/** The pairs of updates that are to meet. Empty if the service takes no other body. */
async function updatesOf(profile: Profile, search: Planning): Promise<readonly (readonly Profile[])[]> {
  const body = bodyOf(profile);
  const [base, once] = await Promise.all([[], [profile.name]].map((names) => search.observe(serialOf(names))));
  if (body === undefined || base === undefined || once === undefined) return [];
  const comparer = new Comparer(search.rules);

  /** The update with these fields, if it changes stored data. */
  const updateWith = async (fields: object, keepsOthers = false): Promise<readonly Profile[]> => {
    const name = derivedName(profile.name, body.wrap(fields), keepsOthers);
    const { results: [result] = [], state = [] } = (await search.observe(serialOf([name]))) ?? {};
    const effects = effectsBetween(base.state, state, comparer);
    return result !== undefined && isAccepted(result) && effects.changed.some(isKept)
      ? [{ ...withResult(profile, result, effects), name }]
      : [];
  };
  const withOriginal = (updates: readonly Profile[]): readonly (readonly Profile[])[] => updates.map((one) => [profile, one]);
  const singly = (fields: ReturnType<typeof changedFields>): readonly object[] => fields.map(([name, value]) => ({ [name]: value }));

  const own = changedFields(body.fields);
  const others = changedFields(resourceIn(once, body.fields)).filter(([name]) => !(name in body.fields));
  if (Math.max(own.length, others.length) > FIELDS_MAX)
    search.notTried(`other values for more than ${FIELDS_MAX} fields of %s`, [profile.name]);
  const ofEach = (fields: typeof own, keepsOthers: boolean): Promise<readonly (readonly Profile[])[]> =>
    Promise.all(singly(fields.slice(0, FIELDS_MAX)).map((one) => updateWith(one, keepsOthers)));
  const ofOtherFields = withOriginal((await ofEach(others, false)).flat());
  if (own.length < 2) return ofOtherFields;
  const alone = (await ofEach(own, false)).flat();
  // With another value in a field that selects, guards or authorizes it, the update misses its item.
  const beside = await ofEach(own, true);
  const data = own.filter((_field, at) => beside[at]?.some((one) => shareItem(one, profile)) === true);
  const ofAllData = data.length < 2 ? [] : await updateWith(Object.fromEntries(data), true);
  return [...ofOtherFields, ...alone.map((_one, at) => alone.slice(at, at + 2)), ...withOriginal(ofAllData)];
}

/** It changes an item of the setup, adds none, and has a gap. A POST that counts or pays is no update. */
function isUpdate(profile: Profile): boolean {
  const { method, overwrites, isRepeated, isQuery, result } = profile;
  const mayBeUpdate = method === 'PUT' || method === 'PATCH' || (method === 'POST' && !isRepeated && !isQuery);
  const adds = method === 'POST' && result.messages.some((one) => hasEffect(one) && one.verb === 'insert');
  return mayBeUpdate && !adds && overwrites.length > 0 && holdPoints(profile, profile).length > 0;
}

export async function withOtherBodies(search: Planning): Promise<readonly Race[]> {
  const updates = oneOfEachHandler(search.profiles.filter(isUpdate));
  const pairs = (await Promise.all(updates.map((profile) => updatesOf(profile, search)))).flat().filter((pair) => pair.length === 2);
  search.count('pairs', pairs.length);
  const inBothOrders = pairs.flatMap((pair) => [pair, pair.toReversed()]) as [Profile, Profile][];
  return inBothOrders.flatMap((pair) => holds(...pair).map((timings) => raceOf(pair, timings)));
}
