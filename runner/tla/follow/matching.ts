/** Compares what a program has logged with a value of its spec. `logged-values.ts` has the same rules in TLA+, for TLC. */
import { isObject } from '../../../src/core/values.js';
import { isWhole, itemsOf, pairsOf, scalarText } from './logged-values.js';

/** Whether each item can have a member of its own, by Kuhn's algorithm. @param fitting the members that each item matches */
function pairsUp(fitting: readonly (readonly unknown[])[]): boolean {
  const owners = new Map<unknown, readonly unknown[]>();
  const assign = (item: readonly unknown[], seen: Set<unknown>): boolean => {
    const canMove = (member: unknown): boolean => !seen.has(member) && assign(owners.get(member) ?? [], seen.add(member));
    const member = item.find((one) => !owners.has(one)) ?? item.find(canMove);
    if (member !== undefined) owners.set(member, item);
    return member !== undefined;
  };
  return fitting.every((item) => assign(item, new Set()));
}

export interface Reading {
  /** The model values that `null` may stand for. `logged-nulls.ts` refuses a step in which several are possible. */
  readonly nulls: readonly unknown[];
}

/** Whether a value of the spec matches what was logged of it. */
export function matches(value: unknown, logged: unknown, reading: Reading): boolean {
  const fits = (part: unknown, item: unknown): boolean => matches(part, item, reading);
  if (logged === null) return reading.nulls.includes(value);
  if (!isObject(logged) || !isObject(value)) return !isObject(logged) && !isObject(value) && scalarText(value) === scalarText(logged);
  const items = Array.isArray(logged) ? logged : itemsOf(logged, '$set');
  const members = itemsOf(value, '$set');
  if (members !== undefined)
    return items?.length === members.length && pairsUp(items.map((item) => members.filter((one) => fits(one, item))));
  const pairs = Array.isArray(value) ? value.map((item: unknown, at) => [at + 1, item] as const) : pairsOf(value);
  if (items !== undefined)
    return pairs.length === items.length && pairs.every(([key, part], at) => key === at + 1 && fits(part, items[at]));
  const fields = pairsOf(logged);
  if (isWhole(logged) && !pairs.every(([key]) => fields.some(([name]) => fits(key, name)))) return false;
  return fields.every(([name, field]) => pairs.some(([key, part]) => fits(key, name) && fits(part, field)));
}
