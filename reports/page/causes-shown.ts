/** Follows causes and effects between events, past packets that nobody wants to read. */
import { type EventTable, isPacket, type PageEvent } from './event-table.js';

/** A chain of causes can reach back to the start of the run. */
const STEPS_MAX = 300;

/** The cause of an event, the cause of that, and so on, without the packets that have arrived. At most `count`, the nearest first. */
export function causesOf(events: EventTable, event: PageEvent, count: number): readonly PageEvent[] {
  const found: PageEvent[] = [];
  let cause = events.get(event.cause);
  for (let step = 0; cause !== undefined && found.length < count && step < STEPS_MAX; step++) {
    if (!isPacket(cause) || cause.type === 'lose') found.push(cause);
    cause = events.get(cause.cause);
  }
  return found;
}

/** What an event led to, without packets. At most `count`, in order. */
export function effectsOf(events: EventTable, event: PageEvent, count: number): readonly PageEvent[] {
  const found: PageEvent[] = [];
  const waiting = [...events.effectsOf(event.index)];
  for (let at = 0; at < waiting.length && at < STEPS_MAX && found.length < count; at++) {
    const effect = events.get(waiting[at] ?? -1);
    if (effect === undefined) continue;
    if (isPacket(effect)) waiting.push(...events.effectsOf(effect.index));
    else found.push(effect);
  }
  return found.sort((a, b) => a.index - b.index);
}

/** A message between two events that are shown. */
export interface Arrow {
  readonly from: PageEvent;
  readonly to: PageEvent;
}

/**
 * The messages between the shown events. What a host does after a message has arrived follows from it, also much later, so only the first
 * shown event after an arrival gets an arrow. It begins at the latest shown event of the sender that led to the message.
 */
export function arrowsBetween(events: EventTable, shown: readonly PageEvent[]): readonly Arrow[] {
  const byIndex = new Map(shown.map((event) => [event.index, event]));
  const arrived = new Set<number>();
  const arrows: Arrow[] = [];
  for (const to of shown) {
    let arrival: number | undefined;
    let event = events.get(to.cause);
    for (let step = 0; event !== undefined && !byIndex.has(event.index) && step < STEPS_MAX; step++) {
      // A connection has no event for an arrival.
      if (event.type === 'deliver' || (event.type === 'send' && event.host !== to.host)) arrival ??= event.index;
      event = events.get(event.cause);
    }
    const from = event === undefined ? undefined : byIndex.get(event.index);
    if (from === undefined || from.host === to.host || from.host === '' || to.host === '') continue;
    if (from.type === 'response') arrival ??= from.index;
    if (arrival === undefined || arrived.has(arrival)) continue;
    arrived.add(arrival);
    arrows.push({ from, to });
  }
  return arrows;
}
