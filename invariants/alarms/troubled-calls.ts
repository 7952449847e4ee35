/** One rule for the layer of calls. A retry hides any failure there, so each needs a trouble that was at work during its call. */
import type { Micros, NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { getOrInsert } from '../bookkeeping/event-keys.js';
import { isCurrent } from '../bookkeeping/members.js';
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
const LASTS: Micros = Number.POSITIVE_INFINITY;

interface About {
  readonly actor: string;
  readonly request: string;
}

interface Call {
  readonly actor: string;
  readonly sinceMicros: Micros;
  /** An actor's call begins again, with a new deadline, in each run of its caller. */
  latestStartMicros?: Micros;
  isAnswered?: true;
  /** Its latest attempt was meant for a process that has ended. */
  isUnmet?: boolean;
  /** The nodes to which it was sent. */
  readonly targets: Set<NodeId>;
}

const namespaceOf = ({ actor }: Pick<About, 'actor'>): string => actor.slice(0, actor.indexOf(':'));

export const troubledCalls = alarm(
  'A call is rejected, times out or is sent again only if a fault, an absent node or its own actor has caused that.',
  ({ knobs, settings, truth, members, messageMicros }) => {
    /** Until when each node was starting. */
    const starting = new Map<NodeId, Micros>();
    /** Until when the code or a transaction of each actor was at work on each node. What fails there has its own rules. */
    const working = new Map<string, Map<NodeId, Micros>>();
    /** The actors and nodes with a deactivation under way. It goes on after the calls that it still serves. */
    const deactivating = new Set<string>();
    /** The types of actors that some node has. */
    const namespaces = new Set<string>();
    const calls = new Map<string, Call>();
    /** By client and node: its last attempt, and the time at which it has last found a new process there. */
    const contacts = new Map<string, { readonly index: number; readonly newMicros: Micros }>();
    const worksUntil = (actor: string, node: NodeId, micros: Micros): undefined =>
      void getOrInsert(working, actor, () => new Map()).set(node, micros);
    const work = ({ actor }: Pick<About, 'actor'>, { node }: TraceEvent): undefined => worksUntil(actor, node, LASTS);
    const rest = ({ actor }: Pick<About, 'actor'>, { node, at }: TraceEvent): undefined => worksUntil(actor, node, at);
    const codeEnded = (about: Pick<About, 'actor'>, event: TraceEvent): undefined =>
      (deactivating.has(`${about.actor} ${event.node}`) ? work : rest)(about, event);
    const callOf = ({ actor, request }: About, { at }: TraceEvent): Call =>
      getOrInsert(calls, request, () => ({ actor, sinceMicros: at, targets: new Set() }));

    function causesOf(about: About, event: TraceEvent, code: string): Causes | undefined {
      const { sinceMicros, latestStartMicros = sinceMicros, targets } = callOf(about, event);
      if (!TROUBLES.has(code)) return undefined;
      if (Math.max(...starting.values(), ...(working.get(about.actor)?.values() ?? [])) >= sinceMicros) return undefined;
      // A caller may allow less time than a healthy call needs.
      if (code === 'timeout' && !(event.at - latestStartMicros >= settings.of(event, 'forwardMicros'))) return undefined;
      const isGone = (node: NodeId): boolean =>
        truth.stateOf(node) === 'down' && !targets.has(node) && !isCurrent(members.all.get(node) ?? { state: 'active' });
      const nodes = [...starting.keys(), event.node];
      return {
        does: `has trouble with the call ${about.request} of ${about.actor}: ${code}`,
        withinMicros: event.at - sinceMicros + recoveryMicros(knobs),
        troubles: STORE_DELAYS,
        absent: nodes.filter((node) => !isGone(node)),
        gone: nodes.filter(isGone),
        chosen: ['buggify-delay', 'full-store'],
        isNormalIfSlow: true,
      };
    }
    /** A client learns of a restart only from the next response of that node, however late that is. */
    function meetsNewProcess({ node, index, at }: TraceEvent, to: NodeId): boolean {
      const last = contacts.get(`${node} ${to}`) ?? { index, newMicros: Number.NEGATIVE_INFINITY };
      const newMicros = last.index < (truth.lastChangeOf(to)?.index ?? 0) ? at : last.newMicros;
      contacts.set(`${node} ${to}`, { index, newMicros });
      return at - newMicros <= 2 * (messageMicros ?? 0);
    }

    function answered(about: About, event: TraceEvent, code: string): Causes | undefined {
      callOf(about, event).isAnswered = true;
      return code === 'node-unavailable' && !namespaces.has(namespaceOf(about)) ? undefined : causesOf(about, event, code);
    }
    return {
      'node.register': (_, { node, at }) => void starting.set(node, at),
      boot(_, { node, at }) {
        for (const nodes of working.values()) if (nodes.get(node) === LASTS) nodes.set(node, at);
      },
      'activate.start'(body, event) {
        deactivating.delete(`${body.actor} ${event.node}`);
        return work(body, event);
      },
      'invoke.start': work,
      'deactivate.start'(body, event) {
        deactivating.add(`${body.actor} ${event.node}`);
        return work(body, event);
      },
      'activate.done'(body, event) {
        namespaces.add(namespaceOf(body));
        return rest(body, event);
      },
      'activate.fail': rest,
      'claim.lost': rest,
      'invoke.end': (body, event) => (body.codeRuns === true ? work : codeEnded)(body, event),
      'invoke.code-end': codeEnded,
      'deactivate.done': rest,
      'client.invoke': (body, event) => void callOf(body, event),
      'client.attempt'({ request, attempt, to, allowedMicros = LASTS }, event) {
        if (!starting.has(to)) starting.set(to, LASTS);
        const call = calls.get(request);
        const wasUnmet = call?.isUnmet === true;
        call?.targets.add(to);
        if (call !== undefined) call.isUnmet = meetsNewProcess(event, to);
        if (wasUnmet) return undefined;
        // A client divides the time of a call among the nodes, which may leave each less than a healthy response needs.
        if (allowedMicros < settings.of({ ...event, node: to }, 'forwardMicros')) return undefined;
        const { actor = '', isAnswered = false } = calls.get(request) ?? {};
        return attempt === 1 || isAnswered ? undefined : causesOf({ actor, request }, event, 'node-unavailable');
      },
      'call.start': ({ target, request }, event) => void (callOf({ actor: target, request }, event).latestStartMicros = event.at),
      'request.accept': (body, event) => void callOf(body, event),
      'request.refuse': (body, event) => answered(body, event, body.code),
      'request.answer': (body, event) => answered(body, event, body.outcome),
      forward: (body, event) => void callOf(body, event).targets.add(body.to),
      'forward.fail': (body, event) => causesOf(body, event, body.why),
    };
  },
);
