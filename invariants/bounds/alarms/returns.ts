/** What a node must have given back when it has stopped. `memory-returns` judges the nodes that still run at the end. */
import { violationAt } from '../../../src/core/invariant.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { PerProcess } from '../../shared/processes.js';
import type { Row } from '../../shared/tables/row.js';
import { STORE_DELAYS } from './alarm.js';

/** By what a process holds, as words: the event with which it has taken that. */
type Holdings = Map<string, TraceEvent>;

export const stopsReturnAll: Row = {
  statement:
    'A node that has stopped holds no lease, step of an agent, sandbox, open file or timer, unless a trouble or code that hangs is in the way.',
  start({ truth, settings }) {
    const processes = new PerProcess((): Holdings => new Map());
    /** Actors whose code the node no longer waits for. Each may wait for one timer. */
    const hanging = new PerProcess(() => new Set<string>());
    /** Actors whose hook has hung until its own timeout, which may come after the stop has ended its wait for releases. */
    const timedOut = new PerProcess(() => new Set<string>());
    const of = (event: TraceEvent): Holdings => processes.of(event);
    const lease = (actor: string): string => `the lease of ${actor}`;
    const takes = ({ actor }: { readonly actor: string }, event: TraceEvent): undefined => void of(event).set(lease(actor), event);
    const gives = ({ actor }: { readonly actor: string }, event: TraceEvent): undefined => void of(event).delete(lease(actor));
    const step = (actor: string): string => `a step of ${actor}`;
    const begins = (actor: string, event: TraceEvent): undefined =>
      void (truth.isStopping(event.node) || of(event).set(step(actor), event));
    const hasTried = (actor: string, event: TraceEvent): undefined => void of(event).delete(step(actor));
    return {
      on: {
        'claim.commit': takes,
        'claim.release': gives,
        'claim.release-void': gives,
        // The alarm for damaged records judges that.
        'claim.release-fail': gives,
        'lease.lost': gives,
        'lease.expire-local': gives,
        'migrate.move': gives,
        // Its hook may hang. A claim is released only after the code of its actor.
        'deactivate.start': gives,
        'deactivate.done': (done, event) => (timedOut.of(event).delete(done.actor) ? undefined : takes(done, event)),
        rollback(undone, event) {
          if (undone.request === null && undone.reason === 'timeout' && truth.isStopping(event.node)) timedOut.of(event).add(undone.actor);
          return undone.request === null && undone.reason === 'ended' ? gives(undone, event) : undefined;
        },
        'activate.drop': (drop, event) => (drop.codeRuns === true || drop.reason === 'lease-lost' ? gives(drop, event) : undefined),
        'invoke.overrun': ({ actor }, event) => void hanging.of(event).add(actor),
        'invoke.code-end': ({ actor }, event) => void hanging.of(event).delete(actor),
        'peer.call': ({ actor }, event) => begins(actor, event),
        'wal.append': ({ key, operation }, event) => (operation === 'step' ? begins(`agents:${key.split('/')[0]}`, event) : undefined),
        'invoke.start'({ actor, operation }) {
          if (operation === 'advance' || operation === 'release') for (const held of processes.values()) held.delete(step(actor));
          return undefined;
        },
        // The node of the agent may be gone.
        'request.answer': ({ actor, outcome }, event) => (outcome === 'ok' ? undefined : hasTried(actor, event)),
        'request.refuse': ({ actor }, event) => hasTried(actor, event),
        'sandbox.change'({ slot, to }, event) {
          if (to === 'stopped') of(event).delete(`sandbox ${slot}`);
          else of(event).set(`sandbox ${slot}`, event);
          return undefined;
        },
        'probe.stopped'({ files, timers }, event) {
          const troubledMicros = truth.untilMicros([...STORE_DELAYS, 'disk', 'sandbox', 'pause'], event.node);
          const stopMicros = truth.latest('stop', event.node)?.at ?? 0;
          // A trouble is an excuse only for a node that has waited for it.
          const hasGivenUp = !(event.at - stopMicros < settings.of(event, 'storeMicros') / 2);
          if (hasGivenUp && (truth.isSlow || troubledMicros >= stopMicros)) return undefined;
          // A stop does not wait for what a stalled disk or host has in progress.
          const isStalled = truth.had(['disk', 'sandbox', 'timers', 'pause'], event.node);
          const hasTimers = timers > hanging.of(event).size && truth.untilMicros(['heartbeat/late-answer']) < 0;
          const ofPlatform = [...files.map((path) => `${path} open`), ...(hasTimers ? [`${timers} timers`] : [])];
          const held = [...of(event).keys(), ...(isStalled ? [] : ofPlatform)];
          if (held.length === 0) return undefined;
          const witnesses = [...of(event).values()].map(({ index }) => index);
          return violationAt(event, `${event.node} holds nothing after its stop`, `it still has ${held.join(', ')}`, undefined, witnesses);
        },
      },
    };
  },
};
