/**
 * A node stops by itself when it is asked to. Service managers wait for a bounded time and then kill the process. A process that was paused
 * in this time is excused.
 */
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Checker, type Invariant } from '../../src/core/invariant.js';

/** The reason with which the simulated machine kills a node that is still running at the bound. */
const OVERDUE = 'did not stop within its bound';

class StopsInTimeChecker implements Checker {
  comparisons = 0;
  /** Nodes that were asked to stop, and whether they were paused since. */
  readonly #stopping = new Map<NodeId, { wasPaused: boolean; readonly event: number }>();
  readonly #paused = new Set<NodeId>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    const { node } = event;
    switch (body.type) {
      case 'boot':
      case 'exit':
        if (this.#stopping.get(node)?.wasPaused === false) this.comparisons++;
        this.#stopping.delete(node);
        this.#paused.delete(node);
        return undefined;
      case 'stop':
        this.#stopping.set(node, { wasPaused: this.#paused.has(node), event: event.index });
        return undefined;
      case 'pause': {
        this.#paused.add(node);
        const stopping = this.#stopping.get(node);
        if (stopping !== undefined) stopping.wasPaused = true;
        return undefined;
      }
      case 'resume':
        this.#paused.delete(node);
        return undefined;
      case 'kill': {
        const stopping = this.#stopping.get(node);
        this.#stopping.delete(node);
        this.#paused.delete(node);
        if (body.reason !== OVERDUE || stopping === undefined || stopping.wasPaused) return undefined;
        return violationAt(
          event,
          `${node} stops by itself, because it got a stop request and was not paused`,
          `it ${OVERDUE} and was killed`,
          undefined,
          [stopping.event],
        );
      }
      default:
        return undefined;
    }
  }
}

export const stopsInTime: Invariant<EventBody> = {
  id: 'stops-in-time',
  statement: 'A node shuts down by itself after a stop request, whatever it is doing at that time.',
  kind: 'always',
  eventTypes: ['boot', 'exit', 'stop', 'pause', 'resume', 'kill'],
  start: () => new StopsInTimeChecker(),
};
