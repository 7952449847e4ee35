/**
 * An operator drops a stalled operation, and all other checks then accept its end. So an error of the cluster itself, which passes, may interrupt
 * an operation only while there is trouble, and stall it only if it has lasted or has become part of the operation's journal.
 */
import { violationAt } from '../../../src/core/invariant.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { Cause } from '../../shared/causes.js';
import { recoveryMicros } from '../../shared/recovery-time.js';
import { ByTicket } from '../../shared/tickets.js';
import type { Row } from '../../shared/tables/row.js';
import { alarm, STORE_DELAYS } from './alarm.js';

/** The code of an actor may cause `timeout` and `overloaded`, and a cycle of calls causes `transaction-conflict`. */
const OF_THE_CLUSTER: ReadonlySet<string> = new Set([
  'store-unavailable',
  'commit-unknown',
  'node-unavailable',
  'not-owner',
  'lease-lost',
  'shutting-down',
]);
const PASSING: ReadonlySet<string> = new Set([...OF_THE_CLUSTER, 'timeout', 'transaction-conflict']);

interface Operation {
  readonly began: TraceEvent;
  /** The ids of its calls, and the names of its records. */
  readonly steps: Set<string>;
  readonly errorsOfCalls: Set<string>;
}

const stalls: Row = {
  id: 'stalls-have-a-cause',
  statement: 'An operation stalls for an error that may pass only after finishMicros, or if every repeat must get that error from a call.',
  start(facts) {
    const operations = new Map<string, Operation>();
    const byTicket = new ByTicket<Operation>();
    /** Errors with which an operation has ended for good. Its caller gets the same one in each repeat. */
    const stored = new Set<string>();
    return {
      on: {
        'invoke.start'({ actor, request, ticket }, event) {
          if (ticket === undefined) return undefined;
          const create = (): Operation => ({ began: event, steps: new Set(), errorsOfCalls: new Set() });
          return void byTicket.set(event, operations.getOrInsertComputed(`${actor} ${request}`, create));
        },
        'call.start': ({ request }, event) => void byTicket.get(event)?.steps.add(request),
        'record.start': ({ name }, event) => void byTicket.get(event)?.steps.add(name),
        'call.end': ({ outcome }, event) => void byTicket.get(event)?.errorsOfCalls.add(outcome),
        'operation.finish': ({ outcome }) => void stored.add(outcome),
        'operation.stall'({ actor, request, code }, event) {
          const operation = operations.get(`${actor} ${request}`);
          if (operation === undefined) return undefined;
          facts.comparisons++;
          // The error of a call is kept once another step has followed it.
          const mayBeKept = operation.errorsOfCalls.has(code) && (operation.steps.size > 1 || stored.has(code));
          const failingMicros = event.at - operation.began.at;
          // Half of it leaves room for a fast clock. A setting that the node has not reported gives NaN.
          if (!PASSING.has(code) || mayBeKept || !(2 * failingMicros < facts.settings.of(event, 'finishMicros'))) return undefined;
          const expected = `${actor} runs ${request} again, since '${code}' may pass`;
          return violationAt(event, expected, `it stalls after ${failingMicros} us`, undefined, [operation.began.index]);
        },
      },
    };
  },
};

const CHANGES: readonly Cause[] = ['fault', 'buggify', 'kill', 'crash', 'pause', 'start', 'stop', 'cluster-down', 'unreleased'];

const interruptions = alarm('An error of the cluster interrupts an operation only during a trouble, or soon after it.', ({ knobs }) => ({
  'operation.interrupt': ({ actor, operation, code }) =>
    OF_THE_CLUSTER.has(code)
      ? {
          does: `cannot finish ${operation} of ${actor}: ${code}`,
          withinMicros: 2 * recoveryMicros(knobs),
          troubles: STORE_DELAYS,
          chosen: [...CHANGES, 'full-store', 'damaged-record'],
          isNormalIfSlow: true,
        }
      : undefined,
}));

export const STALL_ROWS: readonly Row[] = [stalls, interruptions];
