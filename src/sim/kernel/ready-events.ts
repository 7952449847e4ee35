/**
 * The events that are ready at one moment, in the order in which they became ready. Every choice reads all candidates. So only the first few
 * events of one kind and process are candidates, and the others wait in the backlog of that lane. A step then costs no more in a crowd.
 */
import type { Lane, Process, QueuedEvent } from './process.js';

const isSettled = (event: QueuedEvent): boolean => event.callback === undefined || event.owner?.alive === false;

/** The process would only set these events aside, and would have to take them all again later. */
const isBlocked = ({ owner, phase }: QueuedEvent): boolean =>
  owner?.alive === true && (owner.paused || owner.loop?.withholds(phase) === true);

export class ReadyEvents {
  /** Call `refresh` before choosing among them. */
  readonly candidates: QueuedEvent[] = [];
  /** Number of events in all backlogs. */
  waiting = 0;
  readonly #laneMax: number;
  readonly #lanes = new Map<Process | undefined, Map<string, Lane>>();
  readonly #crowded = new Set<Lane>();
  #round = 0;

  /** @param laneMax see `Limits.candidates`. */
  constructor(laneMax = Number.POSITIVE_INFINITY) {
    this.#laneMax = laneMax;
  }

  /** Adds events that were candidates before, so they stay ahead of every backlog. */
  putBack(events: readonly QueuedEvent[], where: 'first' | 'last'): void {
    const later = where === 'first' ? this.candidates.splice(0) : [];
    for (const event of events) {
      event.lane ??= this.#laneOf(event);
      this.candidates.push(event);
    }
    for (const event of later) this.candidates.push(event);
  }

  some(matches: (event: QueuedEvent) => boolean): boolean {
    if (this.candidates.some(matches)) return true;
    for (const lane of this.#crowded) for (let event = lane.first; event !== undefined; event = event.next) if (matches(event)) return true;
    return false;
  }

  /** Removes cancelled events and those of dead processes, and moves events to and from the backlogs. */
  refresh(): void {
    const { candidates } = this;
    const isCrowded = this.waiting > 0 || candidates.length > this.#laneMax;
    this.#round++;
    let kept = 0;
    for (let index = 0; index < candidates.length; index++) {
      const event = candidates[index] as QueuedEvent; // index < length
      if (isSettled(event) || (isCrowded && this.#defers(event))) continue;
      if (kept < index) candidates[kept] = event;
      kept++;
    }
    if (kept < candidates.length) candidates.length = kept;
    if (this.waiting > 0) for (const lane of this.#crowded) this.#refill(lane);
  }

  /** The index of the event that runs if the strategy has chosen this one: some events of a process must keep their order. */
  indexFor(chosen: number): number {
    const { candidates } = this;
    const { what, owner, phase } = candidates[chosen] as QueuedEvent; // the strategy bounds it
    let index = chosen;
    // Timers of one process fire in the order of their deadlines, and a process reads the messages that have reached it in their order.
    if (what === 'timer' || what === 'message') {
      index = 0;
      while (candidates[index]?.what !== what || candidates[index]?.owner !== owner || candidates[index]?.phase !== phase) index++;
    }
    return owner?.loop === undefined ? index : owner.loop.next(candidates, index);
  }

  takeAt(at: number): QueuedEvent {
    const { candidates } = this;
    const taken = candidates[at] as QueuedEvent; // the caller has found it
    for (let index = at; index < candidates.length - 1; index++) candidates[index] = candidates[index + 1] as QueuedEvent; // index + 1 < length
    candidates.pop();
    return taken;
  }

  /** Counts the event as a candidate, or puts it into the backlog of its lane. */
  #defers(event: QueuedEvent): boolean {
    const wasCandidate = event.lane !== undefined;
    const lane = this.#counted((event.lane ??= this.#laneOf(event)));
    if (lane.candidates < this.#laneMax && (wasCandidate || lane.first === undefined)) {
      lane.candidates++;
      return false;
    }
    const previous = wasCandidate ? lane.lastPutBack : lane.last;
    event.next = previous === undefined ? lane.first : previous.next;
    if (previous === undefined) lane.first = event;
    else previous.next = event;
    if (event.next === undefined) lane.last = event;
    if (wasCandidate) lane.lastPutBack = event;
    this.#crowded.add(lane);
    this.waiting++;
    return true;
  }

  #refill(lane: Lane): void {
    this.#counted(lane);
    for (let event = lane.first; event !== undefined && lane.candidates < this.#laneMax && !isBlocked(event); event = lane.first) {
      lane.first = event.next;
      event.next = undefined;
      this.waiting--;
      if (isSettled(event)) continue;
      lane.candidates++;
      this.candidates.push(event);
    }
    if (lane.first !== undefined) return;
    lane.last = undefined;
    this.#crowded.delete(lane);
  }

  /** Each `refresh` counts from 0. */
  #counted(lane: Lane): Lane {
    if (lane.round === this.#round) return lane;
    lane.round = this.#round;
    lane.candidates = 0;
    lane.lastPutBack = undefined;
    return lane;
  }

  #laneOf({ owner, phase, what }: QueuedEvent): Lane {
    const lanes = this.#lanes.get(owner) ?? new Map<string, Lane>();
    this.#lanes.set(owner, lanes);
    // Only timers have other phases.
    const kind = phase === 'poll' ? what : phase;
    const lane = lanes.get(kind) ?? { round: 0, candidates: 0, first: undefined, last: undefined, lastPutBack: undefined };
    lanes.set(kind, lane);
    return lane;
  }
}
