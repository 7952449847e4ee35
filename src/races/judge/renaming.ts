/**
 * Describes a bag of facts independently of its generated ids, by color refinement (Weisfeiler and Leman, 1968): an id is described by the places
 * where it occurs, in which the other ids are described in the same way. Equal bags always get equal descriptions. Unequal ones can too, if they
 * differ only in long cycles of references among rows that look alike.
 */
import { classOfId, hashOf, MARK, MARKED, type Masked, render } from './masked.js';

const ROUNDS = 4;

/** Each id with the smallest object around it, and the path of that. */
function placesOf(value: Masked, path: string, around: Masked, found: (id: string, path: string, around: Masked) => void): void {
  if (typeof value === 'string') for (const [, id = ''] of value.matchAll(MARKED)) found(id, path, around);
  else if ('items' in value) for (const item of value.items) placesOf(item, path, around === value ? item : around, found);
  else {
    for (const field of value.fields) {
      const own = field[0].includes(MARK) ? { fields: [field] } : value;
      for (const part of field) placesOf(part, `${path}.${render(field[0])}`, own, found);
    }
  }
}

export function describedByIds(facts: readonly (readonly [source: string, value: Masked])[]): string {
  const places = new Map<string, (readonly [path: string, around: Masked])[]>();
  for (const [source, value] of facts) placesOf(value, source, value, (id, ...place) => places.set(id, [...(places.get(id) ?? []), place]));
  let colorOf = classOfId;
  for (let round = 0; round < ROUNDS && places.size > 0; round++) {
    const before = colorOf;
    const colors = new Map(
      [...places].map(([id, all]) => [
        id,
        hashOf([before(id), ...all.map(([path, around]) => path + render(around, (one) => (one === id ? '<this>' : before(one))))]),
      ]),
    );
    colorOf = (id) => colors.get(id) ?? '';
  }
  return hashOf(facts.map(([source, value]) => source + render(value, colorOf)));
}
