/**
 * Finds a behaviour that a tableau accepts: a path into a cycle of the product of the state graph and the tableau. The cycle must have the
 * response of each pair whose trigger it has. A strongly connected component that lacks a response loses the steps with that trigger, and
 * is searched again (Emerson and Lei).
 */
import { IntegerList, RowTable } from './state-table.js';
import type { Move, Tableau, Valuation } from './tableau.js';
import { itemAt } from './values.js';

/** The steps of the states, which include stuttering. Those of state `s` are from `offsets.at(s)` to before `offsets.at(s + 1)`. */
export interface BehaviourGraph {
  readonly initialCount: number;
  readonly offsets: IntegerList;
  readonly targets: IntegerList;
  valuationOf(step: number): Valuation;
}

/** States by their numbers. The cycle begins behind the last state of the path, and ends in it. */
export interface Lasso {
  readonly path: readonly number[];
  readonly cycle: readonly number[];
}

/** Nodes that all reach each other without a step that has one of the `banned` triggers. */
interface Component {
  readonly nodes: readonly number[];
  readonly banned: bigint;
}

const NODES_PER_LOOK = 65_536;
/** Above every order, so that a node of a finished component lowers no other. */
const FINISHED = 2 ** 31 - 1;

class Product {
  /** Rows of a state and a node of the tableau. */
  readonly #nodes = new RowTable();
  readonly #parents = new IntegerList();
  readonly #offsets = new IntegerList();
  readonly #targets = new IntegerList();
  readonly #moveIds = new IntegerList();
  readonly #moves: Move[] = [];
  /** The number of the component that each node was last in. */
  readonly #groups: Int32Array;
  readonly #orders: Int32Array;
  readonly #lows: Int32Array;
  #groupCount = 0;

  constructor(graph: BehaviourGraph, tableau: Tableau, checkMemory: () => void) {
    const moveIds = new Map<Move, number>();
    const add = (state: number, node: number, parent: number): number => {
      const id = this.#nodes.add([state, node]);
      if (id === this.#parents.length) this.#parents.push(parent);
      return id;
    };
    for (let state = 0; state < graph.initialCount; state++) add(state, 0, -1);
    for (let id = 0; id < this.#nodes.size; id++) {
      const state = this.#stateOf(id);
      this.#offsets.push(this.#targets.length);
      for (let step = graph.offsets.at(state); step < graph.offsets.at(state + 1); step++) {
        for (const move of tableau.movesOf(this.#nodes.cells.at(2 * id + 1), graph.valuationOf(step))) {
          if (!moveIds.has(move)) moveIds.set(move, this.#moves.push(move) - 1);
          this.#targets.push(add(graph.targets.at(step), move.node, id));
          this.#moveIds.push(moveIds.get(move) ?? 0);
        }
      }
      if ((id + 1) % NODES_PER_LOOK === 0) checkMemory();
    }
    this.#offsets.push(this.#targets.length);
    const { size } = this.#nodes;
    this.#groups = new Int32Array(size);
    this.#orders = new Int32Array(size);
    this.#lows = new Int32Array(size);
  }

  /** Of the fair components, the one that is nearest to a first state. */
  lasso(): Lasso | undefined {
    let best: { readonly component: Component; readonly entry: number; readonly triggers: bigint } | undefined;
    const open = this.#componentsOf({ nodes: Array.from(this.#groups.keys()), banned: 0n });
    for (let component = open.pop(); component !== undefined; component = open.pop()) {
      const isInner = this.#select(component);
      const moves = new Set<Move>();
      for (const node of component.nodes)
        for (let step = this.#offsets.at(node); step < this.#offsets.at(node + 1); step++) if (isInner(step)) moves.add(this.#moveOf(step));
      const triggers = moves.values().reduce((mask, move) => mask | move.triggers, 0n);
      const unanswered = moves.values().reduce((mask, move) => mask & ~move.responses, triggers);
      const entry = component.nodes.reduce((least, node) => Math.min(least, node));
      if (moves.size === 0 || entry > (best?.entry ?? entry)) continue;
      if (unanswered === 0n) best = { component, entry, triggers };
      else if (moves.values().some((move) => (move.triggers & unanswered) === 0n))
        for (const inner of this.#componentsOf({ nodes: component.nodes, banned: component.banned | unanswered })) open.push(inner);
    }
    if (best === undefined) return undefined;
    const path: number[] = [];
    for (let node = best.entry; node >= 0; node = this.#parents.at(node)) path.push(this.#stateOf(node));
    return { path: path.reverse(), cycle: this.#cycle(best.component, best.entry, best.triggers).map((node) => this.#stateOf(node)) };
  }

  #stateOf(node: number): number {
    return this.#nodes.cells.at(2 * node);
  }

  #moveOf(step: number): Move {
    return itemAt(this.#moves, this.#moveIds.at(step));
  }

  /** Returns whether a step stays in the component. That holds until the next call. */
  #select({ nodes, banned }: Component): (step: number) => boolean {
    const group = ++this.#groupCount;
    for (const node of nodes) this.#groups[node] = group;
    return (step) => this.#groups[this.#targets.at(step)] === group && (banned === 0n || (this.#moveOf(step).triggers & banned) === 0n);
  }

  /** Tarjan's algorithm, with a stack of its own because paths are long. */
  #componentsOf(whole: Component): Component[] {
    const orders = this.#orders;
    const lows = this.#lows;
    const isInner = this.#select(whole);
    const components: Component[] = [];
    const waiting: number[] = [];
    const calls: { readonly node: number; step: number }[] = [];
    let count = 0;
    const enter = (node: number): void => {
      orders[node] = ++count;
      lows[node] = count;
      waiting.push(node);
      calls.push({ node, step: this.#offsets.at(node) });
    };
    for (const node of whole.nodes) orders[node] = 0;
    for (const root of whole.nodes) {
      if (orders[root] === 0) enter(root);
      for (let call = calls.at(-1); call !== undefined; call = calls.at(-1)) {
        const { node, step } = call;
        if (step === this.#offsets.at(node + 1)) {
          calls.pop();
          if (lows[node] !== orders[node]) continue;
          const nodes = waiting.splice(waiting.lastIndexOf(node));
          for (const member of nodes) lows[member] = FINISHED;
          components.push({ nodes, banned: whole.banned });
          continue;
        }
        const target = this.#targets.at(step);
        // After a new target has returned, the same step is looked at again.
        if (isInner(step) && orders[target] === 0) enter(target);
        else {
          if (isInner(step)) lows[node] = Math.min(itemAt(lows, node), itemAt(lows, target));
          call.step++;
        }
      }
    }
    return components;
  }

  /** From the entry back to it, through a response to each trigger. */
  #cycle(component: Component, entry: number, triggers: bigint): readonly number[] {
    const isInner = this.#select(component);
    const cycle: number[] = [];
    for (let missing = triggers; missing !== 0n || cycle.at(-1) !== entry; ) {
      const wanted = missing;
      const isGoal = (step: number): boolean =>
        wanted === 0n ? this.#targets.at(step) === entry : (this.#moveOf(step).responses & wanted) !== 0n;
      for (const step of this.#stepsTo(cycle.at(-1) ?? entry, isInner, isGoal)) {
        missing &= ~this.#moveOf(step).responses;
        cycle.push(this.#targets.at(step));
      }
    }
    return cycle;
  }

  #stepsTo(from: number, isInner: (step: number) => boolean, isGoal: (step: number) => boolean): readonly number[] {
    const cameBy = new Map<number, { readonly source: number; readonly step: number } | undefined>([[from, undefined]]);
    for (const source of cameBy.keys()) {
      for (let step = this.#offsets.at(source); step < this.#offsets.at(source + 1); step++) {
        if (!isInner(step)) continue;
        if (isGoal(step)) {
          const steps = [step];
          for (let last = cameBy.get(source); last !== undefined; last = cameBy.get(last.source)) steps.push(last.step);
          return steps.reverse();
        }
        if (!cameBy.has(this.#targets.at(step))) cameBy.set(this.#targets.at(step), { source, step });
      }
    }
    throw new Error('a strongly connected component lacks one of its steps');
  }
}

/** Undefined if the tableau accepts no behaviour of the graph. */
export const acceptedLasso = (graph: BehaviourGraph, tableau: Tableau, checkMemory: () => void): Lasso | undefined =>
  new Product(graph, tableau, checkMemory).lasso();
