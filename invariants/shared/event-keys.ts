/** Keys under which checkers file what events say. */
import type { TraceEvent } from '../../src/core/trace.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

/** Names one incarnation of a process, in messages too. */
export const incarnationOf = ({ node, incarnation }: Pick<TraceEvent, 'node' | 'incarnation'>): string =>
  `${node} (incarnation ${incarnation})`;

/**
 * Key of something inside the incarnation that emitted the event, such as an activation or a call. Without names: the prefix of all such
 * keys.
 */
export function localKey(event: TraceEvent, ...names: readonly (string | number)[]): string {
  let key = `${event.node}/${event.incarnation}/${names[0] ?? ''}`;
  for (let i = 1; i < names.length; i++) key += `/${names[i]}`;
  return key;
}

/** The actor that an event is about. */
export const actorOf = (body: EventBody): string | undefined =>
  'actor' in body && typeof body.actor === 'string' ? body.actor : undefined;
