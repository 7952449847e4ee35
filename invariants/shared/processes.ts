/**
 * What a process is, for all checks: one incarnation of a node, which ends only with its own exit, kill or crash. One that was replaced has lost
 * its name, but runs on beside its successor, and is judged until its real end.
 */
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';

export const PROCESS_ENDS = ['kill', 'exit', 'crash'] as const;

/** Whether the process that emits this event ends with it. */
export const endsProcess = ({ body: { type } }: TraceEvent): boolean => type === 'kill' || type === 'exit' || type === 'crash';

type Process = Pick<TraceEvent, 'node' | 'incarnation'>;

export const isSameProcess = (one: Process, other: Process): boolean => one.node === other.node && one.incarnation === other.incarnation;

/** What a check remembers of each process. */
export class PerProcess<State> {
  readonly #create: () => State;
  readonly #states = new Map<NodeId, Map<number, State>>();

  constructor(create: () => State) {
    this.#create = create;
  }

  /** The state of the process that has emitted this event. */
  of({ node, incarnation }: Process): State {
    const incarnations = this.#states.getOrInsertComputed(node, () => new Map<number, State>());
    return incarnations.getOrInsertComputed(incarnation, () => this.#create());
  }

  /** Forgets the process that ends with this event, and returns its state. A check that never reads `values` need not call this. */
  observe(event: TraceEvent): State | undefined {
    if (!endsProcess(event)) return undefined;
    const state = this.of(event);
    this.#states.get(event.node)?.delete(event.incarnation);
    return state;
  }

  /** Those of the processes that have not ended. */
  *values(): Generator<State> {
    for (const incarnations of this.#states.values()) yield* incarnations.values();
  }
}
