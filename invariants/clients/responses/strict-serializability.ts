/**
 * The steps of all client operations, over all actors, have one order that respects real time. A step is a commit on one actor, which
 * leaves a mark there, or a read, which shows all marks of one actor. The checker derives from them which step came before which (Adya,
 * 1999; Elle by Kingsbury and Alvaro, 2020):
 *
 * - a mark before a read that shows it, and after a read that lacks it;
 * - marks in the order in which a read shows them;
 * - the steps of one operation in their order;
 * - an operation that has responded before one that is invoked later.
 *
 * A cycle is an anomaly. It shows also if each actor looks correct on its own, for example if money was seen to arrive but not to leave.
 */
import { type ClientOperation, endOf, HISTORY_TYPES, historyChecker, mayHaveEffect } from '../../shared/client-history.js';
import { type Edge, OrderGraph } from '../../shared/order-graph.js';
import type { EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { HistoryEvidence } from '../../../src/core/run.js';
import { type ViolationDetails, violationAt, type Invariant } from '../../../src/core/invariant.js';

/** One step of an operation: a commit on one actor, or a read of it. */
interface Step {
  readonly of: ClientOperation;
  readonly target: string;
}

class Steps {
  /** Those that reads have added. */
  constraints = 0;
  readonly graph = new OrderGraph();
  /** By node of the graph. Nodes without a step are moments in time. */
  readonly #steps = new Map<number, Step>();
  readonly #evidence = new Map<string, ClientOperation>();

  add(of: ClientOperation, target: string): number {
    const node = this.graph.add();
    this.#steps.set(node, { of, target });
    return node;
  }

  /** Adds a constraint that a read has shown. */
  link(from: number, to: number, why: string, read: ClientOperation): void {
    this.graph.link(from, to, why);
    this.constraints++;
    this.#evidence.set(why, read);
  }

  /** The read that has shown this reason. */
  evidenceOf(why: string): ClientOperation | undefined {
    return this.#evidence.get(why);
  }

  at(node: number): Step | undefined {
    return this.#steps.get(node);
  }

  /** Puts each operation that has responded before those invoked later. */
  orderByTime(): void {
    const times = [...this.#steps].flatMap(([node, { of }]) => {
      const end = endOf(of);
      return [{ at: of.call, node, isEnd: false }, ...(end === undefined ? [] : [{ at: end, node, isEnd: true }])];
    });
    times.sort((a, b) => a.at - b.at);
    // A chain of moments replaces the edges between all pairs of operations.
    let moment = this.graph.add();
    for (const { node, isEnd } of times) {
      if (!isEnd) {
        this.graph.link(moment, node);
        continue;
      }
      const next = this.graph.add();
      this.graph.link(moment, next);
      this.graph.link(node, next);
      moment = next;
    }
  }
}

function stepsOf(operations: readonly ClientOperation[]): Steps {
  const steps = new Steps();
  /** The steps that leave a mark on each target, by mark. */
  const writers = new Map<string, Map<string, number>>();
  const reads: {
    readonly node: number;
    readonly by: ClientOperation;
    readonly target: string;
    readonly marks: readonly string[];
    readonly inOrder: boolean;
  }[] = [];
  for (const operation of operations.filter(mayHaveEffect)) {
    const { op, writes } = operation.invocation;
    let before: number | undefined;
    for (const target of writes) {
      const node = steps.add(operation, target);
      if (before !== undefined) steps.graph.link(before, node, `${op} marks ${writes.join(' before ')}`);
      before = node;
      const marks = writers.get(target) ?? new Map<string, number>();
      writers.set(target, marks.set(op, node));
    }
    const shows = operation.response?.type === 'op.ok' ? operation.response.shows : undefined;
    if (shows === undefined) continue;
    const { target, marks, inOrder = false } = shows;
    reads.push({ node: steps.add(operation, target), by: operation, target, marks, inOrder });
  }
  const seen = new Set(reads.flatMap(({ target, marks }) => marks.map((mark) => `${target} ${mark}`)));
  for (const { node, by, target, marks, inOrder } of reads) {
    const own = writers.get(target) ?? new Map<string, number>();
    const shown = new Set(marks);
    const reader = by.invocation.op;
    for (const [mark, writer] of own) {
      if (shown.has(mark)) steps.link(writer, node, `${reader} shows ${mark} on ${target}`, by);
      // A mark that no read shows and whose operation did not succeed may never have been left.
      else if (seen.has(`${target} ${mark}`) || steps.at(writer)?.of.response?.type === 'op.ok') {
        steps.link(node, writer, `${reader} does not show ${mark} on ${target}`, by);
      }
    }
    if (!inOrder) continue;
    const known = marks.filter((mark) => own.has(mark));
    for (const [i, mark] of known.entries()) {
      const [from, to] = [own.get(known[i - 1] ?? ''), own.get(mark)];
      if (from !== undefined && to !== undefined) steps.link(from, to, `${reader} shows ${known[i - 1]} before ${mark} on ${target}`, by);
    }
  }
  steps.orderByTime();
  return steps;
}

function violationOf(cycle: readonly (Edge & { readonly from: number })[], steps: Steps): ViolationDetails {
  // Starts at a step, so that each sequence of moments lies between two steps.
  const start = cycle.findIndex(({ from }) => steps.at(from) !== undefined);
  const edges = [...cycle.slice(start), ...cycle.slice(0, start)];
  const reasons: string[] = [];
  let earlier: Step | undefined;
  for (const { from, to, why } of edges) {
    earlier = steps.at(from) ?? earlier;
    const later = steps.at(to);
    if (why !== undefined) reasons.push(why);
    else if (later !== undefined && earlier !== undefined) {
      reasons.push(`${later.of.invocation.op} was invoked after ${earlier.of.invocation.op} had responded`);
    }
  }
  // Every cycle contains a constraint from a read, because the other constraints agree with the order of time.
  const [first, ...others] = edges.flatMap(({ why }) => (why === undefined ? undefined : steps.evidenceOf(why))?.responseEvent ?? []);
  if (first === undefined) throw new Error('the cycle contains no constraint from a read');
  const last = others.reduce((latest, event) => (event.index > latest.index ? event : latest), first);
  const responses = edges.flatMap(({ from }) => steps.at(from)?.of.responseEvent?.index ?? []);
  const violation = violationAt(
    last,
    'the steps of all operations have one order that respects real time',
    `a cycle: ${reasons.join('; ')}`,
    undefined,
    responses,
  );
  const inCycle = new Set(edges.flatMap(({ from }) => steps.at(from)?.of ?? []));
  return {
    ...violation,
    history: { part: '', operations: [...inCycle].map(barOf), reasons },
  };
}

/** An operation of the cycle, which passes through them in this order. */
function barOf(operation: ClientOperation, index: number): HistoryEvidence['operations'][number] {
  const { invocation, call } = operation;
  const end = endOf(operation);
  return {
    client: invocation.client,
    text: `${invocation.kind} ${invocation.op}`,
    begin: call,
    ...(end === undefined ? {} : { end }),
    place: index + 1,
  };
}

export const strictSerializability: Invariant<EventBody> = {
  id: 'strict-serializability',
  statement: 'The steps of all operations, over all actors, have one order that respects real time and matches every read.',
  kind: 'always',
  eventTypes: HISTORY_TYPES,
  start: () =>
    historyChecker((history, count) => {
      const steps = stepsOf(history.all());
      count.comparisons = steps.constraints;
      const cycle = steps.graph.cycle();
      return cycle === undefined ? undefined : violationOf(cycle, steps);
    }),
};
