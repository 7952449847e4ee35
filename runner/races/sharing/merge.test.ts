import { expect, test } from 'vitest';
import type { PlannedTrial } from '../../../src/races/trials/planned-trial.js';
import { mergedFindings } from './merge.js';
import type { Sighting, StoredShard } from './shard-file.js';
import { byTurn, Turns } from './turns.js';

function sighting(place: number, requests: string[], id?: string): Sighting {
  const cause = { kind: 'race', level: 'error', isRace: true, sources: [], routes: requests };
  const confirmed = id && { finding: { id, level: 'error', requests } };
  return { turn: [0, 3, place], round: 3, trial: String(place), requests, cause, confirmed } as unknown as Sighting;
}

const shardOf = (...sightings: Sighting[]) => ({ requests: [], sightings }) as unknown as StoredShard;
const merged = (...shards: [StoredShard, StoredShard]) =>
  mergedFindings(shards).map(({ finding: { id, count, alsoWith } }) => [id, count, ...alsoWith].join(' '));

test('an earlier finding of another shard explains a finding, but not all that this one has explained', () => {
  const later = shardOf(sighting(10, ['b', 'c'], 'race/b'), sighting(11, ['c', 'd'], 'race/c'));
  expect(merged(later, shardOf())).toEqual(['race/b 2 d']);
  expect(merged(later, shardOf(sighting(9, ['a', 'b'], 'race/a')))).toEqual(['race/a 2 c', 'race/c 1']);
});

test('a trial of two shards counts once, and one that was not confirmed is no finding', () => {
  const both = [sighting(2, ['a', 'b']), sighting(3, ['c'])];
  expect(merged(shardOf(sighting(1, ['a']), ...both), shardOf(sighting(1, ['a'], 'race/a'), ...both))).toEqual(['race/a 2 b']);
});

test('a finding of the request that waited explains a trial about the same data, but not the other way round', () => {
  const lost = (place: number, name: string, source: string, otherRoute?: string) => {
    const plain = sighting(place, [name], `race/${name}`);
    return { ...plain, cause: { ...plain.cause, sources: [source], otherRoute } };
  };
  expect(merged(shardOf(lost(1, 'b', 'stock')), shardOf(lost(2, 'a', 'stock', 'b')))).toEqual(['race/b 2 a']);
  expect(merged(shardOf(lost(1, 'b', 'users')), shardOf(lost(2, 'a', 'stock', 'b')))).toEqual(['race/b 1', 'race/a 1']);
  expect(merged(shardOf(lost(1, 'a', 'stock', 'b')), shardOf(lost(2, 'b', 'stock')))).toEqual(['race/a 1', 'race/b 1']);
});

test('ids are numbered again', () => {
  expect(merged(shardOf(sighting(1, ['a'], 'race/a#2')), shardOf(sighting(2, ['b'], 'race/a')))).toEqual(['race/a 1', 'race/a#2 1']);
});

test("the repetitions of a shard's leads come first, and do not move other trials", () => {
  const lead = { trial: { sent: [{ name: 'a' }] } } as unknown as PlannedTrial;
  const other = { trial: { sent: [{ name: 'b' }] } } as unknown as PlannedTrial;
  const turns = new Turns();
  turns.noteLeads([lead], [0, 1, 7]);
  const [first = [], second = []] = turns.of(4, [lead, other]).values();
  expect(second).toEqual(new Turns().of(4, [other]).get(other));
  expect(byTurn(first, second)).toBeLessThan(0);
});
