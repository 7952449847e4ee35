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

/** Each takes a serial run, since the service may reject or ignore the field. */
const TRIES_MAX = 3;
/** Fields that select, guard or authorize an update, and are not its data. */
const NO_DATA = /^_|^(?:id|uuid)$|_id$|Id$|[vV]ersion|[rR]evision|[pP]ass|[sS]ecret|[tT]oken|[kK]ey$/;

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
  const data = Object.entries(fields).filter(([name, value]) => !NO_DATA.test(name) && otherValue(value) !== undefined);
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

/** The two updates that are to meet. Empty if the service takes no other body. */
async function updatesOf(profile: Profile, search: Planning): Promise<readonly Profile[]> {
  const body = bodyOf(profile);
  const [base, once] = await Promise.all([[], [profile.name]].map((names) => search.observe(serialOf(names))));
  if (body === undefined || base === undefined || once === undefined) return [];
  const comparer = new Comparer(search.rules);

  /** The first so many of these bodies that change stored data. */
  const accepted = async (bodies: readonly object[], wanted: number, keepsOthers = false): Promise<readonly Profile[]> => {
    const found: Profile[] = [];
    for (const fields of bodies.slice(0, TRIES_MAX)) {
      const name = derivedName(profile.name, body.wrap(fields), keepsOthers);
      const { results: [result] = [], state = [] } = (await search.observe(serialOf([name]))) ?? {};
      const effects = effectsBetween(base.state, state, comparer);
      if (result === undefined || !isAccepted(result) || !effects.changed.some(isKept)) continue;
      if (found.push({ ...withResult(profile, result, effects), name }) === wanted) return found;
    }
    return [];
  };
  const singly = (fields: ReturnType<typeof changedFields>): readonly object[] => fields.map(([name, value]) => ({ [name]: value }));

  const own = changedFields(body.fields);
  const others = changedFields(resourceIn(once, body.fields)).filter(([name]) => !(name in body.fields));
  const ofOtherField = await accepted(singly(others), 1);
  if (ofOtherField.length > 0) return [profile, ...ofOtherField];
  if (own.length < 2) return [];
  const ofOwnFields = await accepted(singly(own), 2);
  return ofOwnFields.length > 0 ? ofOwnFields : (await accepted([Object.fromEntries(own)], 1, true)).flatMap((one) => [profile, one]);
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
  const pairs = (await Promise.all(updates.map((profile) => updatesOf(profile, search)))).filter((pair) => pair.length === 2);
  search.count('pairs', pairs.length);
  const inBothOrders = pairs.flatMap((pair) => [pair, pair.toReversed()]) as [Profile, Profile][];
  return inBothOrders.flatMap((pair) => holds(...pair).map((timings) => raceOf(pair, timings)));
}
