import { describe, expect, it } from 'vitest';
import type { Json } from '../linearizability/value-text.js';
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
    ['future read', 'read-committed', concurrent([read('x', [7]), append('x', 7)])],
    ['reordered appends', 'read-committed', concurrent([append('x', 1), append('x', 2)], [read('x', [2])])],
    ['garbage read', 'read-committed', concurrent([append('x', 1)], [read('x', 1)])],
    ['duplicate elements', 'read-uncommitted', concurrent([append('x', 1), append('x', 2)], [read('x', [1, 2])], [read('x', [1, 1])])],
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
    ['future read', 'read-committed', concurrent([read('x', 7), write('x', 7)])],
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

describe('where the reads leave the order of writes open', () => {
  const skew = concurrent([write('a', 1), write('b', 1)], [read('a', 1), write('b', 2)], [read('b', 1), write('a', 2)]);

  it('finds write skew on registers, and names its transactions', () => {
    expect(weakest(skew)).toEqual(['repeatable-read', 'no valid order']);
    const { anomalies } = checkTransactions([...concurrent([write('c', 1)]), ...skew], { ...BOUNDS, consistency: 'serializable' });
    expect(anomalies.map(({ transactions }) => transactions)).toEqual([[1, 2, 3]]);
  });

  it('finds a read of a value that was overwritten in real time', () => {
    const history: Transaction[] = [
      { operations: [read('x', null), write('x', 10)], outcome: 'ok', call: 0, end: 4 },
      { operations: [write('x', 20)], outcome: 'ok', call: 1, end: 2 },
      { operations: [read('x', 10), write('x', 30)], outcome: 'ok', call: 3, end: 5 },
    ];
    expect(weakest(history)).toEqual(['strict-serializable', 'no valid order']);
  });

  it('finds that snapshots must not overlap when they append to a list that nobody reads', () => {
    const history = concurrent([read('x', []), append('y', 1), append('z', 1)], [read('y', []), append('x', 1), append('z', 2)]);
    expect(weakest(history)).toEqual(['snapshot-isolation', 'no valid order']);
  });

  it('returns unknown at its bound', () => {
    expect(checkTransactions(skew, { ...BOUNDS, stepsMax: 1, consistency: 'serializable' }).verdict).toBe('unknown');
  });
});

describe('sessions', () => {
  const by = (processes: string, transactions: readonly Transaction[]): Transaction[] =>
    transactions.map((one, at) => ({ ...one, process: processes.charAt(at) }));
  const verdictOf = (consistency: ConsistencyModel, history: readonly Transaction[]) =>
    checkTransactions(history, { ...BOUNDS, consistency });

  it.each<readonly [ConsistencyModel, AnomalyName, readonly Transaction[]]>([
    ['strong-session-read-uncommitted', 'G0', concurrent([append('x', 1)], [append('x', 2)], [read('x', [2, 1])])],
    ['strong-session-read-committed', 'G1c', concurrent([read('x', [1])], [append('x', 1)])],
    ['strong-session-snapshot-isolation', 'G-single', concurrent([write('x', 1)], [read('x', null)])],
    ['strong-session-serializable', 'G2', concurrent([append('x', 1)], [read('y', [])], [read('x', []), append('y', 1)])],
  ])('%s forbids %s within a session, and allows it between clients', (consistency, name, transactions) => {
    expect(verdictOf(consistency, by('aab', transactions))).toMatchObject({ verdict: 'no', anomalies: [{ name, needsSession: true }] });
    expect(verdictOf(consistency, by('abc', transactions)).verdict).toBe('yes');
    expect(weakest(by('aab', transactions))).toEqual([consistency, name]);
  });

  it('a client need not see its transaction whose result is unknown', () => {
    const unknown: Transaction = { ...failed(append('x', 1)), outcome: 'info' };
    const history = by('aab', [unknown, later(read('x', [])), later(read('x', [1]))]);
    expect(verdictOf('strong-session-serializable', history).verdict).toBe('yes');
  });
});

it('tells lists in a register apart by all of their elements', () => {
  const replacing = (from: number, to: number) => [read('x', [from, 5]), write('x', [to, 5])];
  expect(weakest(concurrent([write('x', [1, 5])], replacing(1, 2), replacing(2, 3)))).toBeUndefined();
  expect(weakest(concurrent([write('x', [1, 5])], replacing(1, 2), replacing(1, 3)))?.[1]).toBe('lost update');
});
