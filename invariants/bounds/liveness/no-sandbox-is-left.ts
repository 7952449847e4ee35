/** A sandbox that nobody uses takes memory for ever. Hosts lose orders to end one, and processes die before they give one. */
import type { Micros } from '../../../src/core/ports.js';
import { endsProcess, isSameProcess } from '../../shared/processes.js';
import { TimeSinceHeal, TIME_SINCE_HEAL_TYPES } from '../../shared/time-since-heal.js';
import { beginsLaterRound } from '../../shared/truth.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant, type ViolationDetails } from '../../../src/core/invariant.js';
import type { TraceEvent } from '../../../src/core/trace.js';

/** The latest timer of a fault (5 s), and a margin. */
const LATE_MICROS: Micros = 6_000_000;

export const noSandboxIsLeft: CountingInvariant<EventBody> = {
  id: 'no-sandbox-is-left',
  statement: 'Some time after healing, the host of a running node has no sandbox that this node does not hold.',
  kind: 'eventually',
  eventTypes: ['sandbox', 'sandbox.change', 'node.settings', ...TIME_SINCE_HEAL_TYPES],
  start() {
    /** Sandboxes on hosts, with the event since which nobody holds them. */
    const sandboxes = new Map<string, { readonly node: string; readonly since: TraceEvent | undefined }>();
    const sinceHeal = new TimeSinceHeal();
    /** The running nodes, with the time by which each has had a start that hangs and its next sweep. One that is down removes nothing. */
    const pools = new Map<string, { readonly since: TraceEvent; readonly cleanUpMicros: Micros }>();
    let last: TraceEvent | undefined;
    const judge = (now: TraceEvent, calmSince: (micros: Micros) => Micros): ViolationDetails | undefined => {
      for (const [id, { node, since }] of sandboxes) {
        const pool = pools.get(node);
        if (since === undefined || pool === undefined) continue;
        if (calmSince(Math.max(since.at, pool.since.at)) < pool.cleanUpMicros) continue;
        return violationAt(now, `${node} has ended sandbox ${id}, which nobody holds`, 'it is still there', [node], [since.index]);
      }
      return undefined;
    };
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        // A restart, or the faults of the next round, would excuse what is overdue already.
        const overdue = endsProcess(event) || beginsLaterRound(event) ? judge(event, (at) => sinceHeal.until(event.at, at)) : undefined;
        if (overdue !== undefined) return overdue;
        sinceHeal.observe(event);
        last = event;
        if (body.type === 'node.settings') {
          const { 'sandboxPool.stepMicros': step, 'sandboxPool.sweepMicros': sweep = 0 } = body.settings;
          if (step !== undefined) pools.set(event.node, { since: event, cleanUpMicros: step + sweep + LATE_MICROS });
        } else if (endsProcess(event) && isSameProcess(event, pools.get(event.node)?.since ?? event)) {
          pools.delete(event.node);
          for (const [id, { node, since }] of sandboxes) if (node === event.node) sandboxes.set(id, { node, since: since ?? event });
        } else if (body.type === 'sandbox') {
          if (body.outcome === 'gone') sandboxes.delete(body.sandbox);
          else if (body.operation === 'create' && body.outcome === 'ok') sandboxes.set(body.sandbox, { node: event.node, since: event });
        } else if (body.type === 'sandbox.change' && body.sandbox !== null && sandboxes.has(body.sandbox)) {
          sandboxes.set(body.sandbox, { node: event.node, since: body.to === 'stopped' ? event : undefined });
        }
        return undefined;
      },
      finish() {
        if (last === undefined || !sinceHeal.ended) return 'unknown';
        this.comparisons += sandboxes.size;
        return judge(last, (at) => sinceHeal.untilEnd(at));
      },
    };
  },
};
