/**
 * A node that keeps one record too many for each call runs out of memory after days, and no run is that long. So each node reports the sizes
 * of its collections when all clients are done, and again until its own work has ended too.
 */
import { bodyOf, type CollectionSize, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { incarnationOf } from '../../shared/event-keys.js';
import { endsProcess } from '../../shared/processes.js';
import { type AcceptedCall, AcceptedCalls } from '../../shared/tickets.js';
import { Truth, TRUTH_TYPES } from '../../shared/truth.js';
import { type CountingInvariant, violationAt } from '../../../src/core/invariant.js';

const REASONS = {
  work: 'no work is in progress',
  actor: 'the run has no more actors',
  peer: 'the run has no more processes',
} as const satisfies Record<CollectionSize['per'], string>;

/** Agents work on messages, and actors on unfinished operations, after their clients have left. Each step makes further work for at most this long. */
const STEP_MICROS: Micros = 35_000_000;

/** A node commits a sign of life more often than this. One that has no answer for so long still waits behind the backlog of a narrow link. */
const SILENCE_MICROS: Micros = 15_000_000;

interface Excess {
  readonly event: TraceEvent;
  /** Its work may wait for the database. */
  readonly isCutOff: boolean;
  /** Each report has come while the node served a call, as it may for ever with reminders that repeat. */
  readonly isBusy: boolean;
  /** The calls of the first report that still have no answer. */
  readonly oldCalls: readonly AcceptedCall[];
  /** The node has reported only once, so its work may have been about to end. */
  readonly isFirst: boolean;
  /** Collections that were above their base line in every report of the node. */
  collections: readonly CollectionSize[];
}

export const memoryReturns: CountingInvariant<EventBody> = {
  id: 'memory-returns',
  statement: 'After healing, the collections in the memory of a node return to their baseline: none grows with the number of calls.',
  kind: 'eventually',
  eventTypes: [
    ...TRUTH_TYPES,
    'node.settings',
    'request.accept',
    'request.answer',
    'message.step',
    'operation.interrupt',
    'database',
    'node.sizes',
  ],
  start() {
    const actors = new Set<string>();
    let processes = 0;
    let workUntil: Micros = 0;
    const excesses = new Map<string, Excess>();
    const answeredAt = new Map<NodeId, Micros>();
    const calls = new AcceptedCalls();
    const nodes = new Set<NodeId>();
    const truth = new Truth();
    const gone = (): number => [...nodes].filter((node) => truth.stateOf(node) === 'down').length;
    // A node keeps asking each of its peers which store it uses, until that responds.
    const baseLine = ({ name, per }: CollectionSize): number =>
      name === 'open requests' ? gone() : { work: 0, actor: actors.size, peer: processes }[per];
    return {
      comparisons: 0,
      observe(event): undefined {
        const body = bodyOf(event);
        truth.observe(event);
        calls.observe(event);
        if (body.type === 'boot') processes += 1;
        else if (body.type === 'node.settings') nodes.add(event.node);
        else if (body.type === 'database') answeredAt.set(event.node, event.at);
        else if (body.type === 'request.accept') actors.add(body.actor);
        else if (body.type === 'message.step') workUntil = body.how === 'new' ? event.at + STEP_MICROS : workUntil;
        else if (body.type === 'operation.interrupt') workUntil = Math.max(workUntil, event.at + body.pauseMicros + STEP_MICROS);
        else if (body.type === 'node.sizes') {
          const last = excesses.get(incarnationOf(event));
          const before = last?.collections ?? body.collections;
          const collections = body.collections.filter((one) => one.entries > baseLine(one) && before.some(({ name }) => name === one.name));
          const isCutOff = event.at - (answeredAt.get(event.node) ?? event.at) > SILENCE_MICROS;
          const open = calls.openAt(event);
          const isBusy = open.length > 0 && last?.isBusy !== false;
          const oldCalls = last?.oldCalls.filter((call) => open.includes(call)) ?? open;
          excesses.set(incarnationOf(event), { event, isCutOff, isBusy, oldCalls, isFirst: last === undefined, collections });
        } else if (endsProcess(event)) {
          const excess = excesses.get(incarnationOf(event));
          if (excess?.isFirst === true) excess.collections = excess.collections.filter(({ per }) => per !== 'work');
        }
      },
      finish() {
        for (const { event, isCutOff, isBusy, oldCalls, collections } of excesses.values()) {
          this.comparisons++;
          const hasNewWork = isBusy && oldCalls.length === 0;
          const first = collections.find(({ per }) => per !== 'work' || (event.at >= workUntil && !isCutOff && !hasNewWork));
          if (first === undefined) continue;
          const expected = `${event.node} has at most ${baseLine(first)} ${first.name} in memory, since ${REASONS[first.per]}`;
          return violationAt(event, expected, `it keeps ${first.entries} ${first.name}`);
        }
        return undefined;
      },
    };
  },
};
