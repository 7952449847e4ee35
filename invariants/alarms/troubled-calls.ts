/** One rule for the layer of calls. A retry hides any failure there, so each needs a trouble that was at work during its call. */
import type { Micros, NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { recoveryMicros } from '../bookkeeping/recovery-time.js';
import { alarm, type Causes, STORE_DELAYS } from './alarm.js';

/** `overloaded` and `not-owner` need no fault; `counts-match-settings` and `routes-have-a-cause` judge them. */
const TROUBLES: ReadonlySet<string> = new Set([
  'actor-deactivated',
  'commit-unknown',
  'lease-lost',
  'node-unavailable',
  'shutting-down',
  'store-unavailable',
  'timeout',
]);

export const troubledCalls = alarm(
  'A call is rejected, times out or is sent again only if a fault, an absent node or its own actor has caused that.',
  ({ knobs, settings }) => {
    const nodes = new Set<NodeId>();
    /** When each request was last sent by its client, or else first accepted. */
    const begun = new Map<string, Micros>();
    const unanswered = new Set<string>();
    /** Until when the code or a transaction of each actor was at work. What fails there has its own rules. */
    const working = new Map<string, Micros>();
    const actors = new Map<string, string>();
    const work = ({ actor }: { readonly actor: string }): undefined => void working.set(actor, Number.POSITIVE_INFINITY);
    const rest = ({ actor }: { readonly actor: string }, { at }: TraceEvent): undefined => void working.set(actor, at);

    const causesOf = (event: TraceEvent, request: string, actor: string, code: string): Causes | undefined => {
      const sinceMicros = begun.get(request) ?? event.at;
      if (!TROUBLES.has(code) || (working.get(actor) ?? Number.NEGATIVE_INFINITY) >= sinceMicros) return undefined;
      // A caller may allow less time than a healthy call needs.
      if (code === 'timeout' && !(event.at - sinceMicros >= settings.of(event, 'forwardMicros'))) return undefined;
      return {
        does: `has trouble with the call ${request} of ${actor}: ${code}`,
        withinMicros: event.at - sinceMicros + recoveryMicros(knobs),
        troubles: STORE_DELAYS,
        absent: [...nodes, event.node],
        chosen: ['buggify-delay', 'start'],
        isNormalIfSlow: true,
      };
    };
    const answered = (event: TraceEvent, request: string, actor: string, code: string): Causes | undefined => {
      unanswered.delete(request);
      return causesOf(event, request, actor, code);
    };
    return {
      'node.register': (_, { node }) => void nodes.add(node),
      'activate.start': work,
      'invoke.start': work,
      'deactivate.start': work,
      'activate.done': rest,
      'activate.fail': rest,
      'claim.lost': rest,
      'invoke.end': (body, event) => (body.codeRuns === true ? work(body) : rest(body, event)),
      'invoke.code-end': rest,
      'deactivate.done': rest,
      'client.invoke': ({ request, actor }) => void actors.set(request, actor),
      'client.attempt'({ request, attempt, to }, event) {
        const causes =
          attempt > 1 && unanswered.has(request) ? causesOf(event, request, actors.get(request) ?? '', 'node-unavailable') : undefined;
        nodes.add(to);
        unanswered.add(request);
        begun.set(request, event.at);
        return causes;
      },
      'request.accept': ({ request }, { at }) => void (begun.has(request) || begun.set(request, at)),
      'request.refuse': ({ request, actor, code }, event) => answered(event, request, actor, code),
      'request.answer': ({ request, actor, outcome }, event) => answered(event, request, actor, outcome),
      'forward.fail': ({ request, actor, why }, event) => causesOf(event, request, actor, why),
    };
  },
);
