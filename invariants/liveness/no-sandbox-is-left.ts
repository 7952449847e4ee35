/** A sandbox that nobody uses takes memory for ever. Hosts lose orders to end one, and processes die before they give one. */
import type { Micros } from '../../src/core/ports.js';
import { TimeSinceHeal, TIME_SINCE_HEAL_TYPES, endsIncarnation } from '../bookkeeping/time-since-heal.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../src/core/invariant.js';
import type { TraceEvent } from '../../src/core/trace.js';

/** With the settings of scenarios: a start that hangs (2 s) on the latest timer of a fault (5 s), the next sweep (1 s), and a margin. */
const CLEAN_UP_MICROS_MAX: Micros = 9_000_000;

export const noSandboxIsLeft: CountingInvariant<EventBody> = {
  id: 'no-sandbox-is-left',
  statement: 'Some time after healing, a host has no sandbox that its node does not hold.',
  kind: 'eventually',
  eventTypes: ['sandbox', 'sandbox.change', ...TIME_SINCE_HEAL_TYPES],
  start() {
    /** Sandboxes on hosts, with the event since which nobody holds them. */
    const sandboxes = new Map<string, { readonly node: string; readonly since: TraceEvent | undefined }>();
    const sinceHeal = new TimeSinceHeal();
    let last: TraceEvent | undefined;
    return {
      comparisons: 0,
      observe(event) {
        sinceHeal.observe(event);
        last = event;
        const body = bodyOf(event);
        if (endsIncarnation(body)) {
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
        for (const [id, { node, since }] of sandboxes) {
          if (since === undefined || sinceHeal.untilEnd(since.at) < CLEAN_UP_MICROS_MAX) continue;
          return violationAt(last, `${node} has ended sandbox ${id}, which nobody holds`, 'it is still there', [node], [since.index]);
        }
        return undefined;
      },
    };
  },
};
