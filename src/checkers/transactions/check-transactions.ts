/** Looks for every anomaly in a history of transactions, from the worst to the mildest. */
import type { Json } from '../linearizability/value-text.js';
import { type CycleBudget, type CycleKind, DependencyGraph } from './cycles.js';
import { dependenciesOf, sessionOrder } from './dependencies.js';
import { searchOrder } from './order-search.js';
import {
  type Anomaly,
  type AnomalyName,
  type ConsistencyModel,
  type Dependency,
  forbids,
  hasSessions,
  type Transaction,
} from './transaction.js';

export interface TransactionsResult {
  readonly verdict: 'yes' | 'no' | 'unknown';
  /** Dependencies that the searches followed. The search for an order and that for cycles each have the whole bound. */
  readonly steps: number;
  /** Those that the model forbids. */
  readonly anomalies: readonly Anomaly[];
  /** Those that it permits. */
  readonly permitted: readonly Anomaly[];
}

export interface TransactionsBounds {
  readonly consistency: ConsistencyModel;
  readonly stepsMax: number;
  /** The value of each key before the first transaction. */
  readonly initial: Json;
  /** Whether the keys hold lists. When absent, they do if a transaction appends. */
  readonly isList?: boolean;
}

type Kind = Omit<CycleKind, 'usesTime'> & { readonly name: AnomalyName };

const KINDS: readonly Kind[] = [
  { name: 'G0', has: 'ww', others: ['ww'] },
  { name: 'G1c', has: 'wr', others: ['ww', 'wr'] },
  { name: 'G-single', has: 'rw', others: ['ww', 'wr'] },
  { name: 'G-nonadjacent', has: 'rw', others: ['ww', 'wr', 'rw'], isNonadjacent: true },
  { name: 'G2', has: 'rw', others: ['ww', 'wr', 'rw'] },
];

/** Throws RepeatedWriteError. */
export function checkTransactions(
  transactions: readonly Transaction[],
  { consistency, stepsMax, initial, isList = hasAppends(transactions) }: TransactionsBounds,
): TransactionsResult {
  const { after, accesses, anomalies, ...dependencies } = dependenciesOf(transactions, initial, isList);
  const found = [...anomalies];
  const graph = new DependencyGraph(transactions, after, hasSessions(consistency) ? sessionOrder(transactions) : []);
  const isStrict = consistency === 'strict-serializable';
  const isForbidden = (name: AnomalyName, needsRealtime = false): boolean => forbids(consistency, { name, needsRealtime });
  const orderBudget: CycleBudget = { left: stepsMax };
  // The weaker models forbid no cycle with an `rw`, so every order of writes that follows the dependencies satisfies them.
  const order =
    isForbidden('no valid order') && !anomalies.some(({ name }) => isForbidden(name))
      ? searchOrder(
          { transactions, accesses, dependencies: graph.dependencies(), size: graph.size, hasSnapshots: !isForbidden('G2'), isStrict },
          orderBudget,
        )
      : undefined;
  const explained = new Set<number>();
  const budget: CycleBudget = { left: stepsMax };
  let isComplete = dependencies.isComplete && order?.verdict !== 'unknown';
  // Cycles that need no order besides the data come first.
  const orders: readonly CycleKind['others'][] = isStrict ? [[], ['realtime']] : hasSessions(consistency) ? [[], ['process']] : [[]];
  for (const added of orders) {
    const usesTime = added.includes('realtime');
    const usesSessions = added.includes('process');
    if (usesSessions) {
      // A permitted cycle must not hide a forbidden one among the same transactions.
      explained.clear();
      for (const one of found)
        if (one.cycle.length > 0 && forbids(consistency, one)) for (const index of one.transactions) explained.add(index);
    }
    for (const { name, ...kind } of KINDS) {
      if (usesSessions && !isForbidden(name)) continue;
      if (order?.verdict === 'yes' && isForbidden(name, usesTime)) continue;
      // A lost update is a cycle with a read too, which needs no second name.
      if (kind.has === 'rw')
        for (const one of anomalies) if (one.name === 'lost update') for (const index of one.transactions) explained.add(index);
      const others = [...kind.others, ...added];
      const cycles = graph.cycles({ ...kind, others, usesTime }, explained, budget);
      if (cycles === undefined && isForbidden(name, usesTime)) isComplete = false;
      for (const cycle of cycles ?? []) {
        found.push({
          name: isWriteSkew(cycle) ? 'write skew' : name,
          needsRealtime: usesTime,
          ...(cycle.some((one) => one.kind === 'process') ? { needsSession: true } : {}),
          transactions: cycle.map(({ from }) => from),
          cycle,
        });
      }
    }
  }
  if (order?.verdict === 'no' && !found.some((anomaly) => forbids(consistency, anomaly)))
    found.push({ name: 'no valid order', needsRealtime: isStrict, transactions: order.transactions, cycle: [] });
  const forbidden = firstOfEachName(found.filter((anomaly) => forbids(consistency, anomaly)));
  return {
    verdict: forbidden.length > 0 ? 'no' : isComplete ? 'yes' : 'unknown',
    steps: 2 * stepsMax - Math.max(budget.left, 0) - Math.max(orderBudget.left, 0),
    anomalies: forbidden,
    permitted: found.filter((anomaly) => !forbids(consistency, anomaly)),
  };
}

const hasAppends = (transactions: readonly Transaction[]): boolean =>
  transactions.some(({ operations }) => operations.some(({ kind }) => kind === 'append'));

/** Reports show only some anomalies, which should be different ones. */
function firstOfEachName(anomalies: readonly Anomaly[]): readonly Anomaly[] {
  const first = new Map<AnomalyName, Anomaly>();
  for (const anomaly of anomalies) if (!first.has(anomaly.name)) first.set(anomaly.name, anomaly);
  const examples = new Set(first.values());
  return [...examples, ...anomalies.filter((anomaly) => !examples.has(anomaly))];
}

/** Two transactions that each read what the other one replaces, on different keys. */
const isWriteSkew = ([first, second, ...others]: readonly Dependency[]): boolean =>
  others.length === 0 && first?.kind === 'rw' && second?.kind === 'rw' && first.key !== second.key;
