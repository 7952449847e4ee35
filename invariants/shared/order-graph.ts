/** Constraints of the form "A came before B", with their reasons. A cycle means that no order satisfies them all. */

export interface Edge {
  readonly to: number;
  /** The reason in words. Undefined for constraints that need no explanation. */
  readonly why: string | undefined;
}

export class OrderGraph {
  readonly #edges: Edge[][] = [];

  add(): number {
    return this.#edges.push([]) - 1;
  }

  link(from: number, to: number, why?: string): void {
    this.#edges[from]?.push({ to, why });
  }

  /** The edges of a cycle with the fewest reasons. */
  cycle(): readonly (Edge & { readonly from: number })[] | undefined {
    let shortest: readonly (Edge & { readonly from: number })[] | undefined;
    for (const start of this.#onCycles()) {
      const cycle = this.#backTo(start);
      const reasons = (edges: typeof cycle): number => edges.filter(({ why }) => why !== undefined).length;
      if (shortest === undefined || reasons(cycle) < reasons(shortest)) shortest = cycle;
    }
    return shortest;
  }

  /** Nodes on cycles. Removes nodes without predecessors, and nodes without successors, until none is left (Kahn, 1962). */
  #onCycles(): readonly number[] {
    const rest = new Set(this.#edges.keys());
    const peel = (edges: readonly (readonly number[])[]): void => {
      const incoming = edges.map(() => 0);
      for (const from of rest) for (const to of edges[from] ?? []) if (rest.has(to)) incoming[to] = (incoming[to] ?? 0) + 1;
      const free = [...rest].filter((node) => incoming[node] === 0);
      for (let node = free.pop(); node !== undefined; node = free.pop()) {
        rest.delete(node);
        for (const to of edges[node] ?? []) {
          if (!rest.has(to)) continue;
          incoming[to] = (incoming[to] ?? 0) - 1;
          if (incoming[to] === 0) free.push(to);
        }
      }
    };
    const forward = this.#edges.map((edges) => edges.map(({ to }) => to));
    const backward = this.#edges.map((): number[] => []);
    for (const [from, targets] of forward.entries()) for (const to of targets) backward[to]?.push(from);
    peel(forward);
    peel(backward);
    // A node between two cycles also remains, but no path leads back to it.
    return [...rest].filter((node) => this.#backTo(node).length > 0);
  }

  /** The path from a node back to itself with the fewest reasons, empty if there is none. Edges without a reason cost nothing. */
  #backTo(start: number): readonly (Edge & { readonly from: number })[] {
    const arrived = new Map<number, Edge & { readonly from: number }>();
    let free: (Edge & { readonly from: number })[] = [];
    let later: (Edge & { readonly from: number })[] = [];
    const leave = (from: number): void => {
      for (const edge of this.#edges[from] ?? []) (edge.why === undefined ? free : later).push({ ...edge, from });
    };
    leave(start);
    while (free.length + later.length > 0) {
      const edge = free.pop();
      if (edge === undefined) {
        // Everything reachable with this number of reasons is done. Continue with one more.
        [free, later] = [later, free];
        continue;
      }
      if (arrived.has(edge.to)) continue;
      arrived.set(edge.to, edge);
      if (edge.to === start) return pathOf(arrived, start);
      leave(edge.to);
    }
    return [];
  }
}

function pathOf(
  arrived: ReadonlyMap<number, Edge & { readonly from: number }>,
  start: number,
): readonly (Edge & { readonly from: number })[] {
  const path: (Edge & { readonly from: number })[] = [];
  let node = start;
  do {
    const edge = arrived.get(node);
    if (edge === undefined) throw new Error(`node ${node} of the path has no incoming edge`);
    path.unshift(edge);
    node = edge.from;
  } while (node !== start);
  return path;
}
