/** A log of entries with increasing ids, and the groups of consumers that share it. */
import { countWhile } from './count-while.js';
import { ReplyError } from './reply.js';

/** Milliseconds since 1970, and a number within the millisecond. */
export interface StreamId {
  readonly ms: number;
  readonly sequence: number;
}

export interface StreamEntry {
  readonly id: StreamId;
  /** Names and values in turn. */
  readonly fields: readonly string[];
}

/** An entry that a consumer got and has not acknowledged. */
export interface Pending {
  readonly id: StreamId;
  consumer: string;
  deliveredAt: number;
  deliveries: number;
}

export interface Group {
  lastId: StreamId;
  /** By the text of the id, in the order of ids. */
  readonly pending: Map<string, Pending>;
  /** When each consumer last asked. */
  readonly consumers: Map<string, number>;
}

export const FIRST_ID: StreamId = { ms: 0, sequence: 0 };
export const LAST_ID: StreamId = { ms: Infinity, sequence: Infinity };

export const compareIds = (a: StreamId, b: StreamId): number => {
  if (a.ms !== b.ms) return a.ms < b.ms ? -1 : 1;
  return a.sequence === b.sequence ? 0 : a.sequence < b.sequence ? -1 : 1;
};

export const formatId = ({ ms, sequence }: StreamId): string => `${ms}-${sequence}`;

/** @param sequence stands where the text has none. */
export function parseId(text: string, sequence = 0): StreamId {
  const [, ms, rest] = /^(\d{1,20})(?:-(\d{1,20}))?$/.exec(text) ?? [];
  if (ms === undefined) throw new ReplyError('ERR Invalid stream ID specified as stream command argument');
  return { ms: Number(ms), sequence: rest === undefined ? sequence : Number(rest) };
}

export class Stream {
  readonly entries: StreamEntry[] = [];
  readonly groups = new Map<string, Group>();
  lastId = FIRST_ID;

  /** The id that an entry gets: `*`, `5-*` or a complete one. */
  nextId(text: string, now: number): StreamId {
    const { lastId } = this;
    if (text === '*') {
      return now > lastId.ms ? { ms: now, sequence: 0 } : { ms: lastId.ms, sequence: lastId.sequence + 1 };
    }
    const [, start] = /^(\d+)-\*$/.exec(text) ?? [];
    const id = start === undefined ? parseId(text) : { ms: Number(start), sequence: Number(start) === lastId.ms ? lastId.sequence + 1 : 0 };
    if (compareIds(id, lastId) > 0) return id;
    throw new ReplyError('ERR The ID specified in XADD is equal or smaller than the target stream top item');
  }

  add(id: StreamId, fields: readonly string[]): void {
    this.entries.push({ id, fields });
    this.lastId = id;
  }

  /** The first `count` entries from `start` to `end`, both included. */
  range(start: StreamId, end: StreamId, count = Infinity): readonly StreamEntry[] {
    const first = this.#countBefore(start);
    return this.entries.slice(first, Math.min(first + count, this.#countUpTo(end)));
  }

  /** The last `count` entries from `start` to `end`, the newest first. */
  rangeBackwards(start: StreamId, end: StreamId, count: number): readonly StreamEntry[] {
    const last = this.#countUpTo(end);
    return this.entries.slice(Math.max(this.#countBefore(start), last - count), last).reverse();
  }

  after(id: StreamId, count = Infinity): readonly StreamEntry[] {
    return this.range({ ms: id.ms, sequence: id.sequence + 1 }, LAST_ID, count);
  }

  find(id: StreamId): StreamEntry | undefined {
    return this.range(id, id)[0];
  }

  delete(id: StreamId): boolean {
    const isThere = this.find(id) !== undefined;
    if (isThere) this.entries.splice(this.#countBefore(id), 1);
    return isThere;
  }

  /** Deletes the oldest entries, until at most `max` are left. Returns how many. */
  trimToLength(max: number): number {
    return this.entries.splice(0, Math.max(0, this.entries.length - max)).length;
  }

  /** Deletes entries before an id. Returns how many. */
  trimBefore(id: StreamId): number {
    return this.entries.splice(0, this.#countBefore(id)).length;
  }

  #countBefore(id: StreamId): number {
    return countWhile(this.entries, (entry) => compareIds(entry.id, id) < 0);
  }

  #countUpTo(id: StreamId): number {
    return countWhile(this.entries, (entry) => compareIds(entry.id, id) <= 0);
  }
}
