/**
 * Corrects the causes of a recorded trace. While a run lasts, the cause of an event is the one before it in the same step, or the one that
 * scheduled the step. A process may work on several actors in one step, or wait with one for another, so that event may concern another
 * actor. And a node that starts again does so because it ended, whatever else happened when its start was scheduled. A request times out because
 * of its lost message, whatever happened when its timer was set.
 */
import type { TraceEvent } from '../../core/trace.js';

/** Fields that name what an event concerns. Two events with a common name belong together. */
const NAMES = ['actor', 'target', 'request', 'op', 'claim', 'migration', 'commit'] as const;
const ENDS: ReadonlySet<string> = new Set(['kill', 'crash', 'exit']);

const namesOf = ({ body, details }: TraceEvent): readonly unknown[] => {
  const fields = body as unknown as Readonly<Record<string, unknown>>;
  return [...NAMES.map((name) => fields[name]), details?.['actor']].filter((name) => typeof name === 'string');
};

const actorOf = ({ body, details }: TraceEvent): unknown => ('actor' in body ? body.actor : details?.['actor']);

const hasCommonName = (a: TraceEvent, b: TraceEvent): boolean => {
  const names = namesOf(a);
  return namesOf(b).some((name) => names.includes(name));
};

export function correctCauses(trace: readonly TraceEvent[]): readonly TraceEvent[] {
  const corrected: TraceEvent[] = [];
  /** The latest event of each actor, by incarnation of a node. */
  const latest = new Map<string, Map<unknown, number>>();
  const ends = new Map<string, number>();
  const requests = new Map<string, number>();
  const at = (index: number): TraceEvent | undefined => corrected[index];
  for (const recorded of trace) {
    const { node, incarnation, body } = recorded;
    const place = `${node} ${incarnation}`;
    const own = latest.get(place) ?? new Map<unknown, number>();
    latest.set(place, own);
    const event = withActor(recorded, own);
    const actor = actorOf(event);
    let { cause } = event;
    const request = (): string => `${place} ${String(Reflect.get(body, 'request'))}`;
    if (body.type === 'request') requests.set(request(), event.index);
    if (body.type === 'boot') cause = ends.get(node) ?? -1;
    else if (body.type === 'request.failed') cause = causeOfFailure(event, requests.get(request()), corrected);
    else if (actor !== undefined) {
      const isForeign = (other: TraceEvent): boolean => other.node === node && actorOf(other) !== undefined && !hasCommonName(event, other);
      let before = at(cause);
      while (before !== undefined && isForeign(before)) before = at(before.cause);
      if (before !== undefined ? before.index !== cause : cause >= 0) cause = own.get(actor) ?? before?.index ?? -1;
    }
    corrected.push(cause === event.cause ? event : { ...event, cause });
    if (actor !== undefined) own.set(actor, event.index);
    if (ENDS.has(body.type)) ends.set(node, event.index);
  }
  return corrected;
}

/** A failure whose cause precedes its request comes from a timer. It follows from the last packet of that request that was lost, or else from the request. */
function causeOfFailure({ cause, node }: TraceEvent, request: number | undefined, earlier: readonly TraceEvent[]): number {
  if (request === undefined || cause > request) return cause;
  const followsRequest = (event: TraceEvent): boolean => {
    let { index } = event;
    while (index > request) index = earlier[index]?.cause ?? -1;
    return index === request;
  };
  for (let index = earlier.length - 1; index > request; index--) {
    const event = earlier[index] as TraceEvent; // within the list
    const { body } = event;
    const isOwnLoss = body.type === 'lose' && [Reflect.get(body, 'from'), Reflect.get(body, 'to')].includes(node);
    if (isOwnLoss && followsRequest(event)) return index;
  }
  return request;
}

/** Adds to a database commit the actor for which the process committed: the latest one whose name is in a key. */
function withActor(event: TraceEvent, latest: ReadonlyMap<unknown, number>): TraceEvent {
  const keys = event.details?.['keys'];
  if (!Array.isArray(keys)) return event;
  const text = keys.join(' ');
  let found: string | undefined;
  for (const [actor, index] of latest) {
    if (typeof actor === 'string' && text.includes(actor) && index > (latest.get(found) ?? -1)) found = actor;
  }
  return found === undefined ? event : { ...event, details: { ...event.details, actor: found } };
}
