/** Finds the kind of store behind an operation or a source. */
import type { Operation } from '../../wire/protocol.js';
import { isCall, kindOf } from '../sources.js';
import { STORE_KINDS } from './index.js';
import type { StoreKind } from './store.js';

export const storeKindNamed = (name: string | undefined): StoreKind | undefined => STORE_KINDS.find((kind) => kind.name === name);

export const isToStore = ({ protocol }: Operation): boolean => storeKindNamed(protocol) !== undefined;

export const isMultiplexed = ({ protocol }: Operation): boolean => storeKindNamed(protocol)?.isMultiplexed === true;

export const isPooled = (operation: Operation): boolean =>
  isToStore(operation) && !isMultiplexed(operation) && storeKindNamed(operation.protocol)?.takesAnyConnections !== true;

export function storeKindOf(source: string): StoreKind | undefined {
  if (kindOf(source) !== 'stored') return undefined;
  const matching = STORE_KINDS.filter(({ prefix }) => source.startsWith(prefix));
  return matching.toSorted((a, b) => b.prefix.length - a.prefix.length)[0];
}

/** Whether it has calls, or messages that wait for another system. */
export const isOutgoing = (source: string): boolean => isCall(source) || storeKindOf(source)?.isOfMessages?.(source) === true;

/** A store that names its counters like its sources goes before one that takes any string. */
export function labelOfCounter(name: string): string {
  const labels = STORE_KINDS.flatMap((kind) => kind.labelOfCounter?.(name) ?? []);
  return labels.includes(name) ? name : (labels[0] ?? name);
}

/** The tables of PostgreSQL and MySQL have the same prefix, so either kind stands for the other. */
export function isInStoreOf({ protocol }: Operation, source: string): boolean {
  const kind = storeKindOf(source);
  return kind !== undefined && kind.prefix === storeKindNamed(protocol)?.prefix;
}
