/**
 * Searches for an execution that explains every read, where the known dependencies leave the order of writes open. The problem is NP-complete
 * (Papadimitriou, 1979), so the search has a budget.
 *
 * It starts from an order that follows the dependencies and, as far as they allow, the times. A conflict in that order, such as a write
 * between another write and its reader, has at most two repairs, each of them one more edge. The search tries one. At a contradiction it
 * takes back only the latest choice that contributed to it, and what followed from that choice (dynamic backtracking: Ginsberg, 1993). So
 * unrelated parts of a history do not multiply the work.
 *
 * Under snapshot isolation a transaction is two events, its snapshot and its commit, and writers of one key must not overlap. Under
 * serializability both are the same event.
 */
import { type CycleBudget, spend } from './cycles.js';
import type { Access } from './dependencies.js';
import { type Edge, EventOrder } from './event-order.js';
import type { Dependency, Transaction } from './transaction.js';

export type OrderResult =
  | { readonly verdict: 'yes' | 'unknown' }
  /** With the transactions that the contradiction needs. */
  | { readonly verdict: 'no'; readonly transactions: readonly number[] };

export interface OrderProblem {
  readonly transactions: readonly Transaction[];
  readonly accesses: readonly Access[];
  /** With those of real time. Indices behind the transactions are moments in time. */
  readonly dependencies: readonly Dependency[];
  /** Transactions and moments. */
  readonly size: number;
  readonly hasSnapshots: boolean;
  /** Whether the model demands the dependencies of real time. */
  readonly isStrict: boolean;
}

/** Why an edge is needed, or why there is a contradiction. */
interface Reason {
  /** The indices of the choices that it relies on. */
  readonly choices: ReadonlySet<number>;
  readonly events: readonly number[];
  readonly causes: readonly Reason[];
}

interface Constraint extends Edge {
  /** Absent for a dependency. */
  readonly reason?: Reason;
}

/** One of the edges must hold. */
type Conflict = readonly [Edge] | readonly [Edge, Edge];

interface Choice {
  readonly other: Edge;
  /** The chosen edge, and those that rely on this choice. */
  readonly edges: Constraint[];
}

/** A pass over the history counts as one step for so many events, because it is that much cheaper than following them as edges. */
const EVENTS_PER_STEP = 8;

export function searchOrder(problem: OrderProblem, budget: CycleBudget): OrderResult {
  // Most databases commit in real time, even if they read old snapshots. Among those orders a wrong choice shows much sooner.
  const { dependencies, accesses, isStrict } = problem;
  if (isStrict) return new OrderSearch(problem, budget).result();
  const delaysReader = ({ kind, to }: Dependency): boolean => kind === 'realtime' && accesses[to]?.writes.length === 0;
  const kept = Math.floor(budget.left / 2);
  budget.left -= kept;
  const likely = new OrderSearch({ ...problem, dependencies: dependencies.filter((one) => !delaysReader(one)) }, budget).result();
  budget.left += kept;
  if (likely.verdict === 'yes') return likely;
  return new OrderSearch({ ...problem, dependencies: dependencies.filter(({ needsRealtime }) => !needsRealtime) }, budget).result();
}

class OrderSearch {
  readonly #problem: OrderProblem;
  readonly #budget: CycleBudget;
  readonly #order: EventOrder<Constraint>;
  readonly #usualDuration: number;
  readonly #choices: Choice[] = [];
  /** Edges that the search has added and not removed. */
  readonly #added = new Set<Constraint>();

  constructor(problem: OrderProblem, budget: CycleBudget) {
    this.#problem = problem;
    this.#budget = budget;
    const { dependencies, transactions, size, hasSnapshots } = problem;
    const durations = transactions.flatMap(({ call, end }) => (end === undefined ? [] : end - call)).sort((a, b) => a - b);
    this.#usualDuration = durations[durations.length >> 1] ?? 0;
    const edges = hasSnapshots
      ? [
          ...transactions.map((_, index) => ({ from: index, to: this.#commitOf(index) })),
          ...dependencies.map(({ kind, from, to }) => ({
            from: kind === 'rw' ? from : this.#commitOf(from),
            to: kind === 'rw' || kind === 'realtime' ? this.#commitOf(to) : to,
          })),
        ]
      : dependencies;
    this.#order = new EventOrder<Constraint>(hasSnapshots ? 2 * size : size, edges, budget);
  }

  result(): OrderResult {
    const times = Array.from(this.#order.nodes, (_, event) => this.#timeOf(event));
    const byTime = [...times.keys()].sort((a, b) => (times[a] ?? 0) - (times[b] ?? 0));
    for (;;) {
      // Choices that were taken back have left events far from their times, where they would cause more conflicts.
      const cycle = this.#order.sort(byTime);
      if (cycle !== undefined) return this.#refuted(reasonOf(cycle));
      const conflicts = this.#conflicts();
      if (conflicts.length === 0) return { verdict: 'yes' };
      spend(this.#budget, Math.ceil(times.length / EVENTS_PER_STEP));
      for (const conflict of conflicts) {
        if (this.#budget.left <= 0) return { verdict: 'unknown' };
        if (conflict.some((edge) => this.#order.follows(edge))) continue;
        let contradiction = this.#repair(conflict);
        while (contradiction !== undefined) {
          if (contradiction.choices.size === 0) return this.#refuted(contradiction);
          contradiction = this.#takeBack(contradiction);
        }
      }
    }
  }

  /** The snapshot of a transaction has the index of the transaction. */
  #commitOf(transaction: number): number {
    return this.#problem.hasSnapshots ? this.#problem.size + transaction : transaction;
  }

  /** When a transaction returned, or would have with the usual duration. A moment comes as late as possible. */
  #timeOf(event: number): number {
    const transaction = this.#problem.transactions[event % this.#problem.size];
    return transaction === undefined ? Number.MAX_SAFE_INTEGER : (transaction.end ?? transaction.call + this.#usualDuration);
  }

  /** Executes the transactions in the current order. */
  #conflicts(): readonly Conflict[] {
    const { accesses, size, hasSnapshots } = this.#problem;
    const conflicts: Conflict[] = [];
    const committed = new Map<string, number>();
    const started = new Map<string, number>();
    for (const event of this.#order.nodes) {
      const transaction = event % size;
      const { reads = [], writes = [] } = accesses[transaction] ?? {};
      if (event === transaction) {
        for (const { key, writer } of reads) {
          const last = committed.get(key);
          if (last !== writer && last !== undefined) conflicts.push(this.#overwritten(writer, last, transaction));
        }
        for (const key of hasSnapshots ? writes : []) {
          const other = started.get(key);
          started.set(key, transaction);
          if (other === undefined || this.#order.follows({ from: this.#commitOf(other), to: event })) continue;
          conflicts.push([
            { from: this.#commitOf(other), to: event },
            { from: this.#commitOf(transaction), to: other },
          ]);
        }
      }
      if (event === this.#commitOf(transaction)) for (const key of writes) committed.set(key, transaction);
    }
    return conflicts;
  }

  /** `other` commits between a writer and its reader. It must commit before the writer, or after the read. The likelier repair is first. */
  #overwritten(writer: number | undefined, other: number, reader: number): Conflict {
    const afterRead = { from: reader, to: this.#commitOf(other) };
    if (writer === undefined) return [afterRead];
    const beforeWrite = { from: this.#commitOf(other), to: this.#commitOf(writer) };
    const { transactions } = this.#problem;
    const precedes = (first: number, second: number): boolean => this.#timeOf(first) < (transactions[second]?.call ?? 0);
    const distance = ({ from, to }: Edge): number => this.#order.placeOf(from) - this.#order.placeOf(to);
    const isAfter = precedes(writer, other) || (!precedes(other, reader) && distance(afterRead) < distance(beforeWrite));
    return isAfter ? [afterRead, beforeWrite] : [beforeWrite, afterRead];
  }

  /** Returns the contradiction if no repair is possible. */
  #repair([first, second]: Conflict): Reason | undefined {
    if (second === undefined) return this.#force(first, reasonOf([]));
    for (const [one, other] of [
      [first, second],
      [second, first],
    ] as const) {
      const path = this.#order.pathAgainst(one);
      if (path !== undefined) return this.#force(other, reasonOf(path));
    }
    const choice = this.#choices.push({ other: second, edges: [] }) - 1;
    return this.#force(first, { choices: new Set([choice]), events: [], causes: [] });
  }

  /** Adds an edge, or returns the contradiction. */
  #force({ from, to }: Edge, reason: Reason): Reason | undefined {
    const edge = { from, to, reason };
    spend(this.#budget, reason.choices.size);
    const path = this.#order.pathAgainst(edge);
    if (path !== undefined) return reasonOf([edge, ...path]);
    for (const choice of reason.choices) this.#choices[choice]?.edges.push(edge);
    this.#added.add(edge);
    this.#order.add(edge);
    return undefined;
  }

  /** Replaces the latest choice of a contradiction with its alternative. */
  #takeBack(contradiction: Reason): Reason | undefined {
    const latest = [...contradiction.choices].reduce((a, b) => Math.max(a, b));
    const choice = this.#choices[latest];
    if (choice === undefined) throw new Error('a contradiction relies on a choice that was never made');
    for (const edge of choice.edges.splice(0)) if (this.#added.delete(edge)) this.#order.remove(edge);
    const choices = new Set([...contradiction.choices].filter((one) => one !== latest));
    return this.#force(choice.other, { choices, events: [], causes: [contradiction] });
  }

  #refuted(contradiction: Reason): OrderResult {
    const { size, transactions } = this.#problem;
    const reasons = new Set([contradiction]);
    const involved = new Set<number>();
    for (const { causes, events } of reasons) {
      for (const cause of causes) reasons.add(cause);
      for (const event of events) if (event % size < transactions.length) involved.add(event % size);
    }
    return { verdict: 'no', transactions: [...involved].sort((a, b) => a - b) };
  }
}

function reasonOf(path: readonly Constraint[]): Reason {
  const causes = path.flatMap(({ reason }) => reason ?? []);
  return { choices: new Set(causes.flatMap(({ choices }) => [...choices])), events: path.flatMap(({ from, to }) => [from, to]), causes };
}
