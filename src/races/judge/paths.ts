/** The leaves of facts, and the paths that name them. */
import { groupedBy } from '../../core/grouped-by.js';
import { withoutOperations } from '../../core/operations/request-operation.js';
import { isObject } from '../../core/values.js';
import type { JsonValue } from '../../simulation-api/sim.js';
import type { Fact } from '../facts.js';
import { GENERATED_KEY, idPattern } from './generated-names.js';

const ID_LENGTH_MIN = 9;

export interface Leaf {
  readonly path: string;
  readonly value: JsonValue;
  /** The row, or the innermost item of a list, to which it belongs. */
  readonly item: JsonValue;
}

export const isList = (value: JsonValue): value is readonly JsonValue[] => Array.isArray(value);

/** Whether a key of an object is data and no field name. */
export const isGeneratedKey = (key: string): boolean =>
  key.length >= ID_LENGTH_MIN && (GENERATED_KEY.test(key) || key.search(idPattern()) !== -1);

export const pathOfField = (path: string, key: string): string => `${path}.${isGeneratedKey(key) ? '#' : key}`;

/** A value and everything in it. */
function nodesOf(value: JsonValue, path: string, item: JsonValue, nodes: Leaf[]): void {
  nodes.push({ path, value, item });
  if (isList(value)) for (const inner of value) nodesOf(inner, `${path}[]`, inner, nodes);
  else if (isObject(value)) for (const [key, field] of Object.entries(value)) nodesOf(field, pathOfField(path, key), item, nodes);
}

/** Including lists and objects. */
export function nodesIn(facts: readonly Fact[]): readonly Leaf[] {
  const nodes: Leaf[] = [];
  for (const [source, value] of facts) nodesOf(value, source, value, nodes);
  return nodes;
}

export const leavesIn = (facts: readonly Fact[]): readonly Leaf[] => nodesIn(facts).filter(({ value }) => !isObject(value));

/** A value without its excused parts. Undefined if all of it is excused. */
export function withoutCells(node: Leaf, isExcused: (node: Leaf) => boolean): JsonValue | undefined {
  const { path, value, item } = node;
  if (isExcused(node)) return undefined;
  if (isList(value)) {
    const items = value.map((inner) => withoutCells({ path: `${path}[]`, value: inner, item: inner }, isExcused));
    return items.filter((inner) => inner !== undefined);
  }
  if (!isObject(value)) return value;
  const fields = Object.entries(value).map(([key, field]) => [
    key,
    withoutCells({ path: pathOfField(path, key), value: field, item }, isExcused),
  ]);
  return Object.fromEntries(fields.filter(([, field]) => field !== undefined)) as JsonValue;
}

export { groupedBy };

export const leavesByPath = (facts: readonly Fact[]): ReadonlyMap<string, readonly Leaf[]> =>
  groupedBy(leavesIn(facts), ({ path }) => path);

/** Whether a pattern of `ignore` names a path, or something above it. The route of a call names all its operations. */
export function matcherOf(patterns: readonly string[]): (path: string) => boolean {
  const sources = patterns.map((pattern) => RegExp.escape(pattern).replaceAll('\\*', '.*'));
  const all = new RegExp(`^(?:${sources.join('|')})(?:$|[.[])`);
  return (path) => patterns.length > 0 && (all.test(path) || all.test(withoutOperations(path)));
}

export const isWithin = (path: string, above: string): boolean =>
  path === above || path.startsWith(`${above}.`) || path.startsWith(`${above}[`);

export const unique = (items: readonly string[]): readonly string[] => [...new Set(items)].sort();
