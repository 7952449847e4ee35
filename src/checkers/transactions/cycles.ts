/**
 * Finds cycles of dependencies, by their kinds. The order in time has a chain of moments in place of a dependency between every two
 * transactions: one that returned leads to the moment, and the moment to those that were called after it.
 */
import { countSearchSteps } from '../../core/search-progress.js';
import type { Dependency, DependencyKind, Transaction } from './transaction.js';

export interface CycleKind {
  /** A dependency that the cycle must have. */
  readonly has: DependencyKind;
  /** The kinds of the others. */
  readonly others: readonly DependencyKind[];
  /** Whether no two `rw` may follow each other. */
  readonly isNonadjacent?: boolean;
  readonly usesTime: boolean;
}

/** Dependencies that a search may still follow. */
export interface CycleBudget {
  left: number;
}

export function spend(budget: CycleBudget, steps: number): void {
  countSearchSteps(steps);
  budget.left -= steps;
}

export class DependencyGraph {
  readonly #after: Dependency[][];
  readonly #transactions: number;

  constructor(transactions: readonly Transaction[], after: readonly (readonly Dependency[])[], sessions: readonly Dependency[]) {
    this.#transactions = transactions.length;
    this.#after = after.map((own) => [...own]);
    for (const dependency of sessions) this.#after[dependency.from]?.push(dependency);
    this.#addMoments(transactions);
  }

  /** Transactions and moments. */
  get size(): number {
    return this.#after.length;
  }

  dependencies(): readonly Dependency[] {
    return this.#after.flat();
  }

  /**
   * Cycles of this kind, one for each group of transactions that depend on each other. Transactions in `explained` are skipped, and those of the
   * cycles are added. Undefined when the budget is spent.
   */
  cycles(kind: CycleKind, explained: Set<number>, budget: CycleBudget): readonly (readonly Dependency[])[] | undefined {
    const isAllowed = ({ kind: own, needsRealtime }: Dependency): boolean =>
      (own === kind.has || kind.others.includes(own)) && (kind.usesTime || !needsRealtime);
    const groups = this.#groups(isAllowed);
    const found: (readonly Dependency[])[] = [];
    const done = new Set<number>();
    for (const own of this.#after) {
      for (const start of own) {
        const group = groups[start.from] ?? 0;
        if (start.kind !== kind.has || !isAllowed(start) || group !== groups[start.to] || done.has(group)) continue;
        if (explained.has(start.from) && explained.has(start.to)) continue;
        const path = this.#path(start, kind, (next) => isAllowed(next) && groups[next.to] === group, budget);
        if (budget.left <= 0) return undefined;
        if (path === undefined) continue;
        const cycle = withoutMoments([start, ...path], this.#transactions);
        found.push(cycle);
        done.add(group);
        for (const { from } of cycle) explained.add(from);
      }
    }
    return found;
  }

  #addMoments(transactions: readonly Transaction[]): void {
    const events = transactions.flatMap(({ outcome, call, end }, index) => [
      { index, at: call, isEnd: false },
      ...(outcome === 'ok' && end !== undefined ? [{ index, at: end, isEnd: true }] : []),
    ]);
    // Calls sort before returns at the same position, because such transactions are concurrent.
    events.sort((a, b) => a.at - b.at || Number(a.isEnd) - Number(b.isEnd));
    const dependency = (from: number, to: number): Dependency => ({
      from,
      to,
      kind: 'realtime',
      key: '',
      value: null,
      needsRealtime: true,
    });
    let moment: number | undefined;
    let isOpen = false;
    for (const { index, isEnd } of events) {
      if (!isEnd) {
        if (moment !== undefined) this.#after[moment]?.push(dependency(moment, index));
        isOpen = false;
        continue;
      }
      if (!isOpen) {
        const next = this.#after.push([]) - 1;
        if (moment !== undefined) this.#after[moment]?.push(dependency(moment, next));
        moment = next;
        isOpen = true;
      }
      if (moment !== undefined) this.#after[index]?.push(dependency(index, moment));
    }
  }

  /** The strongly connected component of each node (Tarjan, 1972), without recursion. */
  #groups(isAllowed: (dependency: Dependency) => boolean): Int32Array {
    const count = this.#after.length;
    const groups = new Int32Array(count).fill(-1);
    const order = new Int32Array(count).fill(-1);
    const low = new Int32Array(count);
    const next = new Int32Array(count);
    const stack: number[] = [];
    const calls: number[] = [];
    let time = 0;
    let group = 0;
    const enter = (node: number): void => {
      order[node] = time;
      low[node] = time;
      time++;
      stack.push(node);
      calls.push(node);
    };
    for (let root = 0; root < count; root++) {
      if (order[root] !== -1) continue;
      enter(root);
      for (let node = calls.at(-1); node !== undefined; node = calls.at(-1)) {
        const dependency = this.#after[node]?.[next[node] ?? 0];
        if (dependency !== undefined) {
          next[node] = (next[node] ?? 0) + 1;
          if (!isAllowed(dependency)) continue;
          const { to } = dependency;
          if (order[to] === -1) enter(to);
          else if (groups[to] === -1) low[node] = Math.min(low[node] ?? 0, order[to] ?? 0);
          continue;
        }
        calls.pop();
        const parent = calls.at(-1);
        if (parent !== undefined) low[parent] = Math.min(low[parent] ?? 0, low[node] ?? 0);
        if (low[node] !== order[node]) continue;
        for (let member = stack.pop(); member !== undefined; member = stack.pop()) {
          groups[member] = group;
          if (member === node) break;
        }
        group++;
      }
    }
    return groups;
  }

  /** The shortest way back from the end of a dependency to its beginning. */
  #path(
    start: Dependency,
    { others, isNonadjacent = false }: CycleKind,
    isAllowed: (dependency: Dependency) => boolean,
    budget: CycleBudget,
  ): readonly Dependency[] | undefined {
    // A node counts twice when it matters whether an `rw` leads to it.
    const reached = new Map<number, { readonly by: Dependency; readonly before: number }>();
    const place = (node: number, isBehindRead: boolean): number => 2 * node + (isNonadjacent && isBehindRead ? 1 : 0);
    let level = [place(start.to, start.kind === 'rw')];
    const seen = new Set(level);
    while (level.length > 0) {
      const following: number[] = [];
      for (const at of level) {
        const isBehindRead = at % 2 === 1;
        for (const dependency of this.#after[at >> 1] ?? []) {
          spend(budget, 1);
          if (budget.left <= 0) return undefined;
          const { kind, to } = dependency;
          if (!others.includes(kind) || !isAllowed(dependency) || (isBehindRead && kind === 'rw')) continue;
          if (to === start.from && !(isNonadjacent && kind === 'rw')) {
            const path = [dependency];
            for (let step = reached.get(at); step !== undefined; step = reached.get(step.before)) path.unshift(step.by);
            return path;
          }
          const next = place(to, kind === 'rw');
          if (seen.has(next)) continue;
          seen.add(next);
          reached.set(next, { by: dependency, before: at });
          following.push(next);
        }
      }
      level = following;
    }
    return undefined;
  }
}

/** Puts one dependency in time in place of those that lead through moments. */
function withoutMoments(cycle: readonly Dependency[], transactions: number): readonly Dependency[] {
  const result: Dependency[] = [];
  for (const dependency of cycle) {
    const last = result.at(-1);
    if (last !== undefined && last.to >= transactions) result[result.length - 1] = { ...last, to: dependency.to };
    else result.push(dependency);
  }
  return result;
}
