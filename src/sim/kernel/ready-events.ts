/** The events that are ready at one moment, in the order in which they became ready. */
import type { QueuedEvent } from './process.js';

/** Removes cancelled events and those of dead processes. */
export function dropSettled(ready: QueuedEvent[]): void {
  let kept = 0;
  for (let index = 0; index < ready.length; index++) {
    const event = ready[index] as QueuedEvent; // index < length
    if (event.callback === undefined || event.owner?.alive === false) continue;
    if (kept < index) ready[kept] = event;
    kept++;
  }
  if (kept < ready.length) ready.length = kept;
}

/** The index of the event that runs if the strategy has chosen this one: some events of a process must keep their order. */
export function inOrder(ready: readonly QueuedEvent[], chosen: number): number {
  const { what, owner, phase } = ready[chosen] as QueuedEvent; // the strategy bounds it
  let index = chosen;
  // Timers of one process fire in the order of their deadlines, and a process reads the messages that have reached it in their order.
  if (what === 'timer' || what === 'message') {
    index = 0;
    while (ready[index]?.what !== what || ready[index]?.owner !== owner || ready[index]?.phase !== phase) index++;
  }
  return owner?.loop === undefined ? index : owner.loop.next(ready, index);
}

export function takeAt(ready: QueuedEvent[], at: number): QueuedEvent {
  const taken = ready[at] as QueuedEvent; // the caller has found it
  for (let index = at; index < ready.length - 1; index++) ready[index] = ready[index + 1] as QueuedEvent; // index + 1 < length
  ready.pop();
  return taken;
}
