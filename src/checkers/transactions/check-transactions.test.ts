import { describe, expect, it } from 'vitest';
import { randomOf } from '../../sim/random.js';
import type { Random } from '../../core/ports.js';
import { type Json, sameValue } from '../linearizability/value-text.js';
import { checkTransactions } from './check-transactions.js';
import { type AnomalyName, CONSISTENCY_MODELS, type ConsistencyModel, type MicroOperation, type Transaction } from './transaction.js';

const read = (key: string, value: Json): MicroOperation => ({ kind: 'read', key, value });
const append = (key: string, value: Json): MicroOperation => ({ kind: 'append', key, value });
const write = (key: string, value: Json): MicroOperation => ({ kind: 'write', key, value });

const BOUNDS = { stepsMax: 1_000_000, initial: null } as const;
/** Transactions that all overlap, unless they are `later`. */
const concurrent = (...all: readonly (readonly MicroOperation[])[]): Transaction[] =>
  all.map((operations) => ({ operations, outcome: 'ok', call: 0, end: 10 }));
const later = (...operations: readonly MicroOperation[]): Transaction => ({ operations, outcome: 'ok', call: 20, end: 30 });
const failed = (...operations: readonly MicroOperation[]): Transaction => ({ operations, outcome: 'fail', call: 0, end: undefined });

/** The weakest model that forbids the history, and the first anomaly. */
function weakest(transactions: readonly Transaction[]): readonly [ConsistencyModel, AnomalyName] | undefined {
  for (const consistency of CONSISTENCY_MODELS) {
    const { verdict, anomalies } = checkTransactions(transactions, { ...BOUNDS, consistency });
    if (verdict === 'no' && anomalies[0] !== undefined) return [consistency, anomalies[0].name];
  }
  return undefined;
}

describe('anomalies of lists', () => {
  it.each<readonly [AnomalyName, ConsistencyModel, readonly Transaction[]]>([
    [
      'G0',
      'read-uncommitted',
      concurrent([append('x', 1), append('y', 1)], [append('x', 2), append('y', 2)], [read('x', [1, 2]), read('y', [2, 1])]),
    ],
    ['G1a', 'read-committed', [failed(append('x', 1)), later(read('x', [1]))]],
    ['G1b', 'read-committed', concurrent([append('x', 1), append('x', 2)], [read('x', [1])], [read('x', [1, 2])])],
    ['G1c', 'read-committed', concurrent([append('x', 1), read('y', [1])], [append('y', 1), read('x', [1])])],
    ['garbage read', 'read-committed', concurrent([read('x', [7])])],
    ['duplicate elements', 'read-uncommitted', concurrent([append('x', 1)], [read('x', [1, 1])])],
    ['incompatible order', 'read-committed', concurrent([append('x', 1)], [append('x', 2)], [read('x', [1, 2])], [read('x', [2, 1])])],
    ['internal', 'snapshot-isolation', concurrent([append('x', 1), read('x', [])])],
    ['G-single', 'snapshot-isolation', concurrent([append('x', 1), append('y', 1)], [read('x', [1]), read('y', [])])],
    [
      'lost update',
      'snapshot-isolation',
      concurrent([read('x', []), append('x', 1)], [read('x', []), append('x', 2)], [read('x', [1, 2])]),
    ],
    [
      'G-nonadjacent',
      'snapshot-isolation',
      concurrent([append('x', 1)], [append('y', 1)], [read('x', [1]), read('y', [])], [read('x', []), read('y', [1])]),
    ],
    ['write skew', 'repeatable-read', concurrent([read('x', []), append('y', 1)], [read('y', []), append('x', 1)])],
    [
      'G2',
      'repeatable-read',
      concurrent([read('x', []), append('y', 1)], [read('y', []), append('z', 1)], [read('z', []), append('x', 1)]),
    ],
    ['G-single', 'strict-serializable', [...concurrent([append('x', 1)]), later(read('x', []))]],
  ])('finds %s, which %s forbids', (name, consistency, transactions) => {
    expect(weakest(transactions)).toEqual([consistency, name]);
  });

  it('accepts transactions in order, unknown results, and a first value', () => {
    const unknown: Transaction = { operations: [append('x', 2)], outcome: 'info', call: 0, end: undefined };
    expect(
      weakest([...concurrent([append('x', 1), read('x', [1])]), unknown, later(read('x', [1])), later(read('x', [1, 2]))]),
    ).toBeUndefined();
    const bounds = { ...BOUNDS, consistency: 'serializable', initial: [0] } as const;
    expect(checkTransactions(concurrent([append('x', 1)], [read('x', [0])], [read('x', [0, 1])]), bounds).verdict).toBe('yes');
  });
});

describe('anomalies of registers', () => {
  it.each<readonly [AnomalyName, ConsistencyModel, readonly Transaction[]]>([
    ['G1a', 'read-committed', [failed(write('x', 1)), later(read('x', 1))]],
    ['G1b', 'read-committed', concurrent([write('x', 1), write('x', 2)], [read('x', 1)])],
    ['G1c', 'read-committed', concurrent([write('x', 1), read('y', 1)], [write('y', 1), read('x', 1)])],
    ['lost update', 'snapshot-isolation', concurrent([read('x', null), write('x', 1)], [read('x', null), write('x', 2)])],
    ['G-single', 'snapshot-isolation', concurrent([write('x', 1), write('y', 1)], [read('x', 1), read('y', null)])],
    ['write skew', 'repeatable-read', concurrent([read('x', null), write('y', 1)], [read('y', null), write('x', 1)])],
    // The long fork: two readers see two writes in different orders.
    [
      'G-nonadjacent',
      'snapshot-isolation',
      concurrent([write('x', 1)], [write('y', 1)], [read('x', 1), read('y', null)], [read('x', null), read('y', 1)]),
    ],
    [
      'G-single',
      'strict-serializable',
      [...concurrent([write('x', 1)]), later(write('x', 2)), { ...later(read('x', 1)), call: 40, end: 50 }],
    ],
  ])('finds %s, which %s forbids', (name, consistency, transactions) => {
    expect(weakest(transactions)).toEqual([consistency, name]);
  });

  it('needs a writer for each value', () => {
    const twice = concurrent([write('x', 1)], [write('x', 1)]);
    expect(() => checkTransactions(twice, { ...BOUNDS, consistency: 'serializable' })).toThrow('1 is written to x a second time');
  });
});

it('returns unknown at its bound', () => {
  const transactions = concurrent([read('x', []), append('y', 1)], [read('y', []), append('x', 1)]);
  expect(checkTransactions(transactions, { ...BOUNDS, stepsMax: 1, consistency: 'serializable' }).verdict).toBe('unknown');
});

/** Whether an order of the transactions gives every read. Those with an unknown result may be left out. */
function isSerializable(transactions: readonly Transaction[], isStrict: boolean): boolean {
  const place = (left: readonly Transaction[], state: ReadonlyMap<string, Json>): boolean => {
    if (left.every(({ outcome }) => outcome === 'info')) return true;
    const firstEnd = Math.min(...left.map(({ end }) => end ?? Number.POSITIVE_INFINITY));
    return left.some((transaction) => {
      if (isStrict && transaction.call > firstEnd) return false;
      const next = new Map(state);
      for (const { kind, key, value } of transaction.operations) {
        const before = next.get(key) ?? null;
        if (kind === 'write') next.set(key, value);
        else if (kind === 'append') next.set(key, [...((before as readonly Json[] | null) ?? []), value]);
        else if (transaction.outcome === 'ok' && !sameValue(before ?? (Array.isArray(value) ? [] : null), value)) return false;
      }
      return place(
        left.filter((other) => other !== transaction),
        next,
      );
    });
  };
  return place(transactions, new Map());
}

/** Transactions that read from a state that may be old, as a weak database lets them. */
function weakHistory(random: Random, isList: boolean): readonly Transaction[] {
  const states: ReadonlyMap<string, Json>[] = [new Map()];
  let value = 0;
  return Array.from({ length: random.between(2, 5) }, (_, index): Transaction => {
    const current = states.at(-1) ?? new Map<string, Json>();
    const view = new Map(random.chance(1, 2) ? current : states[random.int(states.length)]);
    const next = new Map(current);
    const operations = Array.from({ length: random.between(1, 3) }, (): MicroOperation => {
      const key = random.chance(1, 2) ? 'x' : 'y';
      if (random.chance(1, 2)) return read(key, view.get(key) ?? (isList ? [] : null));
      value++;
      for (const state of [view, next]) {
        state.set(key, isList ? [...((state.get(key) as readonly Json[] | undefined) ?? []), value] : value);
      }
      return isList ? append(key, value) : write(key, value);
    });
    states.push(next);
    const isUnknown = random.chance(1, 8);
    const call = 10 * index + random.int(10);
    return { operations, outcome: isUnknown ? 'info' : 'ok', call, end: isUnknown ? undefined : call + random.between(1, 30) };
  });
}

describe('random histories', () => {
  it.each(['serializable', 'strict-serializable'] as const)('of lists: %s equals brute force', (consistency) => {
    const random = randomOf(1).fork(consistency);
    const seen = { yes: 0, no: 0, unknown: 0 };
    for (let i = 0; i < 3_000; i++) {
      const transactions = weakHistory(random, true);
      const { verdict } = checkTransactions(transactions, { ...BOUNDS, consistency });
      expect(verdict, JSON.stringify(transactions)).toBe(
        isSerializable(transactions, consistency === 'strict-serializable') ? 'yes' : 'no',
      );
      seen[verdict]++;
    }
    expect(Math.min(seen.yes, seen.no)).toBeGreaterThan(100);
  });

  it.each(['serializable', 'strict-serializable'] as const)('of registers: what %s refuses has no order', (consistency) => {
    const random = randomOf(2).fork(consistency);
    let refused = 0;
    let missed = 0;
    for (let i = 0; i < 3_000; i++) {
      const transactions = weakHistory(random, false);
      const isValid = isSerializable(transactions, consistency === 'strict-serializable');
      const { verdict } = checkTransactions(transactions, { ...BOUNDS, consistency });
      if (verdict === 'no') {
        expect(isValid, JSON.stringify(transactions)).toBe(false);
        refused++;
      } else if (!isValid) missed++;
    }
    // Reads of registers do not show the order of all writes.
    expect(refused).toBeGreaterThan(4 * missed);
  });
});
