/**
 * The cluster runs the code of an actor for one call at a time, even when a call was stopped at its deadline and its code has not ended. Its
 * effects on the world outside would mix with those of the next call. Only a node from which the actor is taken cannot prevent that.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { incarnationOf } from '../shared/event-keys.js';
import { endsProcess, PROCESS_ENDS } from '../shared/processes.js';
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../src/core/invariant.js';
import type { TraceEvent } from '../../src/core/trace.js';

interface StoppedCode {
  /** The event that ended its call. */
  readonly event: TraceEvent;
  readonly token: number;
}

class OneCallAtATimeChecker implements Checker {
  comparisons = 0;
  /** By actor and process. */
  readonly #running = new Map<string, Map<string, StoppedCode>>();
  /** By actor: the newest token whose holder may have lost the actor against its will. */
  readonly #taken = new Map<string, number>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    const process = incarnationOf(event);
    if (endsProcess(event)) for (const codes of this.#running.values()) codes.delete(process);
    switch (body.type) {
      case 'invoke.end':
        if (body.codeRuns === true)
          this.#running.getOrInsertComputed(body.actor, () => new Map()).set(process, { event, token: body.token });
        return undefined;
      case 'invoke.code-end':
      case 'invoke.overrun':
        return void this.#running.get(body.actor)?.delete(process);
      case 'claim.read':
        return body.decision === 'takeover' || body.decision === 'stale-life' ? this.#take(body) : undefined;
      case 'failover.free':
      case 'lease.lost':
      case 'lease.expire-local':
        return this.#take(body);
      case 'invoke.start':
        this.comparisons++;
        return this.#judge(
          event,
          body.actor,
          `begins ${body.request} only after the code of its previous call has ended`,
          'that code still runs',
        );
      case 'reminder.fire':
        return this.#judge(event, body.actor, 'starts no code for a call that was stopped', 'it starts onReminder');
      default:
        return undefined;
    }
  }

  #take({ actor, token }: { readonly actor: string; readonly token: number }): undefined {
    this.#taken.set(actor, Math.max(token, this.#taken.get(actor) ?? 0));
  }

  #judge(event: TraceEvent, actor: string, expected: string, seen: string): ViolationDetails | undefined {
    for (const [process, { event: stopped, token }] of this.#running.get(actor) ?? []) {
      if (process === incarnationOf(event)) return violationAt(event, `${actor} ${expected}`, seen, undefined, [stopped.index]);
      if (token <= (this.#taken.get(actor) ?? 0)) continue;
      const elsewhere = `that code still runs on ${stopped.node}, which has handed the actor over`;
      return violationAt(event, `${actor} ${expected}`, elsewhere, [event.node, stopped.node], [stopped.index]);
    }
    return undefined;
  }
}

export const oneCallAtATime: Invariant<EventBody> = {
  id: 'one-call-at-a-time',
  statement:
    'An actor begins a call only after the code of its previous call has ended on any node, was abandoned as hung, or has lost its lease. A stopped call starts no code.',
  kind: 'always',
  eventTypes: [
    ...(['invoke.start', 'invoke.end', 'invoke.code-end', 'invoke.overrun', 'reminder.fire'] as const),
    ...(['claim.read', 'failover.free', 'lease.lost', 'lease.expire-local', ...PROCESS_ENDS] as const),
  ],
  start: () => new OneCallAtATimeChecker(),
};
