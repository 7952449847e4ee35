/**
 * Describes a bag of facts independently of its generated ids, by color refinement (Weisfeiler and Leman, 1968): an id is described by the places
 * where it occurs, in which the other ids are described in the same way. Equal bags always get equal descriptions. Unequal ones can too, if they
 * differ only in long cycles of references among rows that look alike.
 */
import { classOfId, hashOf, MARK, MARKED, type Masked, render } from './masked.js';
import { groupedBy } from './paths.js';

const ROUNDS = 4;
/** To render a value with more ids once for each of them would take quadratic time. */
const IDS_MARKED_MAX = 64;

interface Place {
  readonly id: string;
  readonly path: string;
  /** The smallest object around the id. */
  readonly around: Masked;
  /** In its string, and in ordered lists. */
  readonly position: string;
}

function placesOf(value: Masked, where: Omit<Place, 'id'>, found: Place[]): void {
  const { path, around, position } = where;
  if (typeof value === 'string') {
    const ids = value.includes(MARK) ? [...value.matchAll(MARKED)] : [];
    for (const [nth, [, id = '']] of ids.entries()) found.push({ id, path, around, position: `${position} ${nth}` });
  } else if ('items' in value) {
    for (const [nth, item] of value.items.entries())
      placesOf(
        item,
        { path, around: around === value ? item : around, position: value.isOrdered ? `${position} ${nth}` : position },
        found,
      );
  } else {
    for (const field of value.fields) {
      const own = { path: `${path}.${render(field[0])}`, around: field[0].includes(MARK) ? { fields: [field] } : value, position: '' };
      for (const part of field) placesOf(part, own, found);
    }
  }
}

export function describedByIds(facts: readonly (readonly [source: string, value: Masked])[]): string {
  const places: Place[] = [];
  for (const [source, value] of facts) placesOf(value, { path: source, around: value, position: '' }, places);
  const counts = new Map<Masked, number>();
  for (const { around } of places) counts.set(around, (counts.get(around) ?? 0) + 1);
  const crowded = [...counts].filter(([, count]) => count > IDS_MARKED_MAX).map(([around]) => around);
  const byId = [...groupedBy(places, ({ id }) => id)];

  let colorOf = classOfId;
  for (let round = 0; round < ROUNDS && places.length > 0; round++) {
    const before = colorOf;
    const hashes = new Map(crowded.map((around) => [around, hashOf([render(around, before)])]));
    const described = ({ id, path, around, position }: Place): string =>
      path + (hashes.get(around)?.concat(position) ?? render(around, (one) => (one === id ? '<this>' : before(one))));
    const colors = new Map(byId.map(([id, own]) => [id, hashOf([before(id), ...own.map(described)])]));
    colorOf = (id) => colors.get(id) ?? '';
  }
  return hashOf(facts.map(([source, value]) => source + render(value, colorOf)));
}
