/** Compares the checker with a search through all executions of small histories, and runs it on large ones. */
import { describe, expect, it } from 'vitest';
import { scaled } from '../../fixtures/effort.js';
import type { Random } from '../../core/ports.js';
import { randomOf } from '../../sim/random.js';
import { type Json, sameValue } from '../linearizability/value-text.js';
import { checkTransactions } from './check-transactions.js';
import { CONSISTENCY_MODELS, type ConsistencyModel, hasSessions, type MicroOperation, type Transaction } from './transaction.js';

type State = ReadonlyMap<string, Json>;

const listOf = (value: Json | undefined): readonly Json[] => (value as readonly Json[] | null | undefined) ?? [];
const shows = (state: State, { key, value }: MicroOperation): boolean =>
  sameValue(state.get(key) ?? (Array.isArray(value) ? [] : null), value);
const written = (state: State, { kind, key, value }: MicroOperation): State =>
  kind === 'read' ? state : new Map(state).set(key, kind === 'write' ? value : [...listOf(state.get(key)), value]);
const keysOf = ({ operations }: Transaction): string[] => operations.filter(({ kind }) => kind !== 'read').map(({ key }) => key);

/**
 * Whether the transaction can commit after those in `done`. `states` has the state before each of them, and the current one. A snapshot must
 * show the transactions of `session`.
 */
function mayCommit(
  model: string,
  own: Transaction,
  done: readonly Transaction[],
  states: readonly State[],
  session: readonly Transaction[],
): boolean {
  const { operations, outcome } = own;
  const view = (from: State, at: number): State => operations.slice(0, at).reduce(written, from);
  const readsFrom = (from: State): boolean => operations.every((one, at) => one.kind !== 'read' || shows(view(from, at), one));
  const current = states.at(-1) ?? new Map<string, Json>();
  if (outcome === 'info') return true;
  if (model === 'read-committed') {
    const visible = (at: number): State[] => [...states, ...operations.slice(0, at).map((_, count) => view(current, count + 1))];
    return operations.every((one, at) => one.kind !== 'read' || visible(at).some((state) => shows(state, one)));
  }
  if (model !== 'snapshot-isolation') return readsFrom(current);
  const conflicts = (other: Transaction): boolean => keysOf(other).some((key) => keysOf(own).includes(key));
  return states.some((snapshot, at) => readsFrom(snapshot) && !done.slice(at).some((other) => conflicts(other) || session.includes(other)));
}

/** Read uncommitted only orders the appends: no list has an element twice, and the longest read of each follows the order of commits. */
function ordersAppends(all: readonly Transaction[], done: readonly Transaction[]): boolean {
  const reads = all.flatMap(({ outcome, operations }) => operations.filter(({ kind }) => kind === 'read' && outcome === 'ok'));
  const appends = (transactions: readonly Transaction[], key: string): (readonly [Json, Transaction])[] =>
    transactions.flatMap((own) =>
      own.operations.filter((one) => one.kind === 'append' && one.key === key).map((one) => [one.value, own] as const),
    );
  return reads.every(({ key, value }) => {
    if (!Array.isArray(value)) return true;
    const lists = reads.filter((one) => one.key === key).map((one) => listOf(one.value));
    const longest = lists.reduce((a, b) => (b.length > a.length ? b : a));
    const writers = new Map(appends(all, key).filter(([, { outcome }]) => outcome !== 'fail'));
    const places = longest.flatMap((element) => writers.get(element) ?? []).map((writer) => done.indexOf(writer));
    const unread = appends(done, key).filter(([element]) => !longest.includes(element));
    return (
      new Set(value).size === value.length &&
      places.every((place, at) => place >= (places[at - 1] ?? 0)) &&
      unread.every(([, writer]) => done.indexOf(writer) >= (places.at(-1) ?? 0))
    );
  });
}

/** Tries every order of commits. Transactions with an unknown result may be left out. */
function isValid(consistency: ConsistencyModel, all: readonly Transaction[]): boolean {
  const model = consistency.replace('strong-session-', '');
  const sessionBefore = (own: Transaction): readonly Transaction[] =>
    all.slice(0, all.indexOf(own)).filter(({ process, outcome }) => model !== consistency && process === own.process && outcome === 'ok');
  const isWeakest = model === 'read-uncommitted';
  const extend = (done: readonly Transaction[], states: readonly State[]): boolean => {
    const left = all.filter((one) => one.outcome !== 'fail' && !done.includes(one));
    if (left.every(({ outcome }) => outcome === 'info') && (!isWeakest || ordersAppends(all, done))) return true;
    return left.some(
      (next) =>
        (model !== 'strict-serializable' || left.every(({ end }) => end === undefined || end >= next.call)) &&
        sessionBefore(next).every((one) => done.includes(one)) &&
        (isWeakest || mayCommit(model, next, done, states, sessionBefore(next))) &&
        extend([...done, next], [...states, next.operations.reduce(written, states.at(-1) ?? new Map<string, Json>())]),
    );
  };
  return extend([], [new Map()]);
}

interface Workload {
  readonly isList: boolean;
  readonly count: number;
  /** The key of an operation of the transaction with this index. */
  keyOf(index: number): string;
  /** By how many commits a snapshot may be old. */
  readonly lag: number;
  /** Which transactions with an old snapshot commit. */
  readonly commits: 'all' | 'without conflicts' | 'read-only';
  /** How long before and after its commit a transaction may be called and may return. Commits are 10 apart. */
  readonly spread: number;
}

/** The history of a database that reads from snapshots. */
function historyOf(random: Random, workload: Workload): Transaction[] {
  const { isList, count, lag, commits, spread } = workload;
  const versions = new Map<string, { readonly index: number; readonly value: Json }[]>();
  let value = 0;
  const history = Array.from({ length: count }, (_, index): Transaction => {
    const plan = Array.from({ length: random.between(1, 4) }, () => ({ key: workload.keyOf(index), isRead: random.chance(1, 2) }));
    const isCurrent = random.chance(1, 2) || (commits === 'read-only' && plan.some(({ isRead }) => !isRead));
    const snapshot = isCurrent ? index : index - random.between(0, lag);
    const stateAt = (time: number): State =>
      new Map(plan.map(({ key }) => [key, versions.get(key)?.findLast((one) => one.index < time)?.value ?? (isList ? [] : null)]));
    let view = stateAt(snapshot);
    const operations = plan.map(({ key, isRead }): MicroOperation => {
      const operation = isRead
        ? ({ kind: 'read', key, value: view.get(key) ?? null } as const)
        : ({ kind: isList ? 'append' : 'write', key, value: ++value } as const);
      view = written(view, operation);
      return operation;
    });
    const keys = new Set(plan.filter(({ isRead }) => !isRead).map(({ key }) => key));
    const hasConflict = commits !== 'all' && [...keys].some((key) => (versions.get(key)?.at(-1)?.index ?? -Infinity) >= snapshot);
    const isCommitted = !hasConflict && !random.chance(1, 16);
    const after = operations.reduce(written, stateAt(index));
    for (const key of isCommitted ? keys : [])
      versions.set(key, [...(versions.get(key) ?? []).slice(-lag - 1), { index, value: after.get(key) ?? null }]);
    const outcome = random.chance(1, 10) ? 'info' : isCommitted ? 'ok' : 'fail';
    return {
      operations,
      outcome,
      call: 10 * index - random.int(spread),
      end: outcome === 'ok' ? 10 * index + random.int(spread) : undefined,
    };
  });
  return history.sort((a, b) => a.call - b.call);
}

/** Replaces some reads with any values that the history writes to their keys. */
function falsified(random: Random, history: readonly Transaction[], isList: boolean): Transaction[] {
  const writes = history.flatMap(({ operations }) => operations.filter(({ kind }) => kind !== 'read'));
  const anyValue = (key: string): Json => {
    const values = writes.filter((one) => one.key === key).map(({ value }) => value);
    const any = (): Json => values[random.int(values.length + 1)] ?? null;
    return isList ? Array.from({ length: random.int(4) }, any).filter((one) => one !== null) : any();
  };
  return history.map((own) => ({
    ...own,
    operations: own.operations.map((one) => (one.kind === 'read' && random.chance(1, 4) ? { ...one, value: anyValue(one.key) } : one)),
  }));
}

describe.each([
  ['lists', true],
  ['registers', false],
] as const)('%s', (name, isList) => {
  it.each(CONSISTENCY_MODELS)('%s equals brute force', (consistency) => {
    const random = randomOf(1).fork(`${name} ${consistency}`);
    const seen = { yes: 0, no: 0, unknown: 0 };
    for (let i = 0; i < scaled(2_000); i++) {
      const keys = random.between(1, 3);
      const keyOf = (): string => `k${random.int(keys)}`;
      const commits = random.chance(1, 2) ? 'all' : 'without conflicts';
      const honest = historyOf(random, { isList, count: random.between(1, 6), keyOf, lag: 3, commits, spread: 25 });
      const recorded = random.chance(1, 2) ? honest : falsified(random, honest, isList);
      const history = hasSessions(consistency) ? recorded.map((own) => ({ ...own, process: `p${random.int(2)}` })) : recorded;
      const { verdict } = checkTransactions(history, { consistency, stepsMax: 1_000_000, initial: null, isList });
      expect(verdict, JSON.stringify(history)).toBe(isValid(consistency, history) ? 'yes' : 'no');
      seen[verdict]++;
    }
    expect(seen.yes).toBeGreaterThan(scaled(200));
    // Registers have no anomaly that read uncommitted forbids.
    expect(seen.no > scaled(50)).toBe(isList || !consistency.endsWith('read-uncommitted'));
  });

  it.each([
    ['strict-serializable', 0, 'all'],
    ['serializable', 0, 'all'],
    ['strong-session-serializable', 0, 'all'],
    ['serializable', 30, 'read-only'],
    ['snapshot-isolation', 10, 'without conflicts'],
  ] as const)('5,000 valid transactions of about 10 clients are %s, with snapshots up to %i commits old', (consistency, lag, commits) => {
    const random = randomOf(2).fork(name);
    // Tests of lists move on to new keys, so that reads stay short.
    const keyOf = (index: number): string => `k${random.int(10) + (isList ? Math.floor(index / 20) : 0)}`;
    const recorded = historyOf(random, { isList, count: 5_000, keyOf, lag, commits, spread: 100 });
    // Transactions that are this far apart do not overlap.
    const history = recorded.map((own, index) => ({ ...own, process: `p${index % 40}` }));
    expect(checkTransactions(history, { consistency, stepsMax: 5_000_000, initial: null }).verdict).toBe('yes');
  });
});
