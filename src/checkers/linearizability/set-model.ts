/** The sequential specification of a set. Histories have sets of many thousand members, so a change must not copy or compare all of them. */
import type { HistoryOperation, LeadsOn, SequentialModel } from './sequential-model.js';
import { type Json, sameValue, valueText } from './value-text.js';

export type SetInput =
  | { readonly kind: 'add'; readonly value: Json }
  | { readonly kind: 'remove'; readonly value: Json }
  /** With the size that it has returned, a read rules out most states without listing their members. */
  | { readonly kind: 'read'; readonly size?: number };

/** A set that shares most of its buckets with the one that it was made from. */
export interface SetState {
  readonly buckets: readonly ReadonlySet<string>[];
  readonly size: number;
  /** The sums of four hashes of every member, which do not depend on their order. */
  readonly sums: readonly number[];
  /** The member that was added or removed last. */
  readonly changed: string | undefined;
}

const BUCKETS = 128;
const EMPTY: SetState = {
  buckets: Array.from({ length: BUCKETS }, () => new Set<string>()),
  size: 0,
  sums: [0, 0, 0, 0],
  changed: undefined,
};
/** Odd multipliers, one for each hash. */
const MULTIPLIERS = [0x01000193, 0x85ebca6b, 0xc2b2ae35, 0x27d4eb2f] as const;

function hashOf(text: string, multiplier: number): number {
  let hash = multiplier;
  for (let i = 0; i < text.length; i++) {
    hash = Math.imul(hash ^ text.charCodeAt(i), multiplier);
    hash ^= hash >>> 15;
  }
  return Math.imul(hash ^ (hash >>> 13), 0x9e3779b1) | 0;
}

function changedBy(state: SetState, text: string, isAdded: boolean): SetState {
  const at = (hashOf(text, MULTIPLIERS[0]) >>> 0) % BUCKETS;
  const bucket = state.buckets[at] ?? new Set<string>();
  if (bucket.has(text) === isAdded) return state;
  const next = new Set(bucket);
  if (isAdded) next.add(text);
  else next.delete(text);
  const sign = isAdded ? 1 : -1;
  return {
    buckets: state.buckets.with(at, next),
    size: state.size + sign,
    sums: state.sums.map((sum, i) => (sum + sign * hashOf(text, MULTIPLIERS[i] ?? 1)) | 0),
    changed: text,
  };
}

export const setStateOf = (members: readonly Json[]): SetState =>
  members.reduce<SetState>((state, member) => changedBy(state, valueText(member), true), EMPTY);

/** The texts of the members, in no particular order. */
function membersOf({ buckets }: SetState): string[] {
  const members: string[] = [];
  for (const bucket of buckets) for (const member of bucket) members.push(member);
  return members;
}

/** The members that were specified are all different. */
function sameResult(specified: Json, seen: Json): boolean {
  if (!Array.isArray(specified) || !Array.isArray(seen)) return sameValue(specified, seen);
  if (specified.length !== seen.length) return false;
  const members = new Set(seen);
  return specified.every((member) => members.has(member));
}

/** One set. Add and remove return whether they changed it, read returns the texts of the members. */
export const setModel: SequentialModel<SetState, SetInput, Json> = {
  name: 'set',
  isRead: ({ kind }) => kind === 'read',
  initial: () => EMPTY,
  apply(state, input) {
    if (input.kind === 'read') return { state, output: (input.size ?? state.size) === state.size ? membersOf(state) : null };
    const next = changedBy(state, valueText(input.value), input.kind === 'add');
    return { state: next, output: next !== state };
  },
  agrees: sameResult,
  inputText: valueText,
  fingerprint: ({ size, sums }) => `${size} ${sums.join(' ')}`,
  text: (state) => `[${membersOf(state).sort().join(',')}]`,
  leadsOn: (history) => (history.some(({ input }) => input.kind === 'remove') ? () => true : readsStayPossible(history)),
  part: () => '',
};

/**
 * For a set that only grows. Its reads must contain each other, so their sizes put them in order: a member may be added when all reads without
 * it are placed.
 */
function readsStayPossible(history: readonly HistoryOperation<SetInput, Json>[]): LeadsOn<SetState> {
  const reads = history
    .flatMap(({ input, output }, operation) =>
      input.kind === 'read' && Array.isArray(output) ? [{ operation, members: output as readonly string[] }] : [],
    )
    .sort((a, b) => a.members.length - b.members.length);
  /** The size of the smallest read that has a member. */
  const firstSize = new Map<string, number>();
  const bySize = new Map<number, number[]>();
  for (const { operation, members } of reads) {
    const size = members.length;
    const known = members.filter((member) => firstSize.has(member)).length;
    // A read without a member of a smaller one: no order has both.
    if (known < firstSize.size) return () => false;
    for (const member of members) if (!firstSize.has(member)) firstSize.set(member, size);
    const same = bySize.get(size);
    if (same === undefined) bySize.set(size, [operation]);
    else same.push(operation);
  }
  if (missesAnAdd(history, firstSize)) return () => false;
  const sizes = [...bySize.keys()];
  /** The size of the next larger read, by the size of a state. */
  const nextSize = new Map<number, number>();
  const nextAfter = (size: number): number => {
    const next = nextSize.get(size) ?? sizes.find((one) => one > size) ?? Number.POSITIVE_INFINITY;
    nextSize.set(size, next);
    return next;
  };
  return ({ changed = '' }, isPlaced, { size }) =>
    (firstSize.get(changed) ?? Number.POSITIVE_INFINITY) <= nextAfter(size) && (bySize.get(size) ?? []).every(isPlaced);
}

/** Whether a read lacks a member whose add had returned before. The search would try every order of the adds around it to learn that. */
function missesAnAdd(history: readonly HistoryOperation<SetInput, Json>[], firstSize: ReadonlyMap<string, number>): boolean {
  const moments = history.flatMap(({ input, output, call, end }) => {
    if (input.kind === 'read') return Array.isArray(output) ? [{ at: call, isRead: true, size: output.length }] : [];
    return end === undefined ? [] : [{ at: end, isRead: false, size: firstSize.get(valueText(input.value)) ?? Number.POSITIVE_INFINITY }];
  });
  let due = 0;
  // Equal positions are concurrent, so reads come first.
  for (const { isRead, size } of moments.sort((a, b) => a.at - b.at || Number(b.isRead) - Number(a.isRead))) {
    if (!isRead) due = Math.max(due, size);
    else if (size < due) return true;
  }
  return false;
}
