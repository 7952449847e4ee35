/** Types of TLA+ values, which become more exact as they are unified. Two values of one type are values that TLC can compare. */

/** Records, tuples, sequences and functions are all functions. Their fields may differ in type until a key is computed. */
interface FunctionShape {
  readonly kind: 'function';
  readonly key: Type;
  readonly fields: Map<string, Type>;
  values: Type | undefined;
}

type Shape = { readonly kind: 'atom'; readonly name: string } | { readonly kind: 'set'; readonly member: Type } | FunctionShape;

export interface Type {
  /** Absent while the type is unknown, and for a model value, which TLC compares with anything. */
  readonly shape?: Shape;
  /** The type that this one was unified with. */
  same?: Type;
}

export const atom = (name: string): Type => ({ shape: { kind: 'atom', name } });
export const boolean = (): Type => atom('a Boolean');
export const integer = (): Type => atom('a number');
export const string = (): Type => atom('a string');
export const setOf = (member: Type): Type => ({ shape: { kind: 'set', member } });
export const functionOf = (key: Type, values: Type | undefined, fields: Iterable<readonly [string, Type]> = []): Type => ({
  shape: { kind: 'function', key, values, fields: new Map(fields) },
});
export const tupleOf = (items: readonly Type[]): Type =>
  functionOf(
    items.length === 0 ? {} : integer(),
    undefined,
    items.map((item, at) => [String(at + 1), item]),
  );

function resolved(type: Type): Type {
  let root = type;
  while (root.same !== undefined) root = root.same;
  if (root !== type) type.same = root;
  return root;
}

const inWords = (shape: Shape): string =>
  shape.kind === 'atom' ? shape.name : shape.kind === 'set' ? 'a set' : 'a function, record or sequence';

/** Makes both one type. If that is impossible, returns the two parts that differ, in words. */
export function unify(first: Type, second: Type): readonly [string, string] | undefined {
  const pairs: (readonly [Type, Type])[] = [[first, second]];
  for (const pair of pairs) {
    const [a, b] = [resolved(pair[0]), resolved(pair[1])];
    if (a === b) continue;
    if (a.shape === undefined) {
      a.same = b;
      continue;
    }
    // Linked before their parts, so that types which contain themselves come to an end.
    b.same = a;
    if (b.shape === undefined) continue;
    if (a.shape.kind === 'set' && b.shape.kind === 'set') pairs.push([a.shape.member, b.shape.member]);
    else if (a.shape.kind === 'function' && b.shape.kind === 'function') merge(a.shape, b.shape, pairs);
    else if (inWords(a.shape) !== inWords(b.shape)) return [inWords(a.shape), inWords(b.shape)];
  }
  return undefined;
}

/** Gives the first shape what the second one has, and adds the types that must be equal then. */
function merge(kept: FunctionShape, other: FunctionShape, pairs: (readonly [Type, Type])[]): void {
  pairs.push([kept.key, other.key]);
  for (const [name, type] of other.fields) {
    const known = kept.fields.get(name);
    if (known === undefined) kept.fields.set(name, type);
    else pairs.push([known, type]);
  }
  kept.values ??= other.values;
  if (kept.values === undefined) return;
  for (const type of [other.values ?? kept.values, ...kept.fields.values()]) pairs.push([kept.values, type]);
  kept.fields.clear();
}
