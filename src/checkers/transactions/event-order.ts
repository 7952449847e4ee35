/**
 * A directed graph that keeps its nodes in a topological order while edges come and go. An added edge moves only the nodes between its ends
 * (Pearce and Kelly, 2006), and a removed edge moves none.
 */
import { type CycleBudget, spend } from './cycles.js';

export interface Edge {
  readonly from: number;
  readonly to: number;
}

export class EventOrder<Own extends Edge> {
  /** The nodes, in an order that all edges follow. */
  readonly nodes: Int32Array;
  readonly #places: Int32Array;
  readonly #outgoing: Own[][];
  readonly #incoming: Own[][];
  readonly #budget: CycleBudget;

  constructor(size: number, edges: Iterable<Own>, budget: CycleBudget) {
    this.nodes = new Int32Array(size);
    this.#places = new Int32Array(size);
    this.#outgoing = Array.from({ length: size }, () => []);
    this.#incoming = Array.from({ length: size }, () => []);
    this.#budget = budget;
    for (const edge of edges) this.#link(edge);
  }

  /** Orders all nodes from scratch: each node as in `preferred`, or earlier if another one needs it. Returns a cycle if there is no order. */
  sort(preferred: readonly number[]): readonly Own[] | undefined {
    const next = new Int32Array(this.nodes.length);
    const isOpen = new Uint8Array(this.nodes.length);
    this.#places.fill(-1);
    let count = 0;
    for (const root of preferred) {
      if (this.placeOf(root) >= 0) continue;
      const path: Own[] = [];
      for (let node = root; this.placeOf(root) < 0; node = path.at(-1)?.from ?? root) {
        isOpen[node] = 1;
        const edge = this.#incoming[node]?.[next[node] ?? 0];
        next[node] = (next[node] ?? 0) + 1;
        if (edge === undefined) {
          this.#put(node, count++);
          path.pop();
        } else if (this.placeOf(edge.from) < 0) {
          path.push(edge);
          if (isOpen[edge.from] === 1) return path.slice(path.findIndex(({ to }) => to === edge.from));
        }
      }
    }
    return undefined;
  }

  placeOf(node: number): number {
    return this.#places[node] ?? -1;
  }

  follows({ from, to }: Edge): boolean {
    return this.placeOf(from) < this.placeOf(to);
  }

  /** The shortest path with which this edge would form a cycle. */
  pathAgainst(edge: Edge): readonly Own[] | undefined {
    if (this.follows(edge)) return undefined;
    const reached = this.#between(edge, 'to');
    if (!reached.has(edge.from)) return undefined;
    const path: Own[] = [];
    for (let step = reached.get(edge.from); step !== undefined; step = reached.get(step.from)) path.push(step);
    return path;
  }

  /** The edge must not form a cycle. */
  add(edge: Own): void {
    if (!this.follows(edge)) {
      const inOrder = (side: keyof Edge): number[] =>
        [...this.#between(edge, side).keys()].sort((a, b) => this.placeOf(a) - this.placeOf(b));
      const moved = [...inOrder('from'), ...inOrder('to')];
      const places = moved.map((node) => this.placeOf(node)).sort((a, b) => a - b);
      for (const [at, node] of moved.entries()) this.#put(node, places[at] ?? 0);
    }
    this.#link(edge);
  }

  remove(edge: Own): void {
    for (const edges of [this.#outgoing[edge.from], this.#incoming[edge.to]]) edges?.splice(edges.lastIndexOf(edge), 1);
  }

  #link(edge: Own): void {
    this.#outgoing[edge.from]?.push(edge);
    this.#incoming[edge.to]?.push(edge);
  }

  #put(node: number, place: number): void {
    this.nodes[place] = node;
    this.#places[node] = place;
  }

  /** For an edge against the order: the nodes between its ends that its `to` leads to, or that lead to its `from`, each with its last edge. */
  #between(edge: Edge, side: keyof Edge): ReadonlyMap<number, Own | undefined> {
    const [low, high] = [this.placeOf(edge.to), this.placeOf(edge.from)];
    const edges = side === 'to' ? this.#outgoing : this.#incoming;
    const reached = new Map<number, Own | undefined>([[edge[side], undefined]]);
    for (const node of reached.keys()) {
      for (const next of edges[node] ?? []) {
        spend(this.#budget, 1);
        const place = this.placeOf(next[side]);
        if (place >= low && place <= high && !reached.has(next[side])) reached.set(next[side], next);
      }
    }
    return reached;
  }
}
