/**
 * The events of a run as the page stores them: columns of numbers, and the fields of each event as one line of JSON. A page opens 100,000
 * events in a moment because it parses only the fields that somebody looks at.
 */
import type { TraceValue } from '../../src/core/ports.js';

/** Strings that many events share are stored once, and each event has their position. */
export interface Columns {
  readonly hosts: readonly string[];
  readonly types: readonly string[];
  readonly sentences: readonly string[];
  /** Microseconds since the event before. */
  readonly at: readonly number[];
  readonly host: readonly number[];
  readonly incarnation: readonly number[];
  /** How many events back the cause is; 0 for none. */
  readonly cause: readonly number[];
  readonly type: readonly number[];
  readonly sentence: readonly number[];
}

export type EventFields = Readonly<Record<string, TraceValue>>;

/** One event as the page shows it. */
export interface PageEvent {
  readonly index: number;
  readonly at: number;
  /** Empty for the simulated world. */
  readonly host: string;
  readonly incarnation: number;
  /** Index of the event that led to this one; -1 for none. */
  readonly cause: number;
  readonly type: string;
  /** What happened, in plain words, without time and host. */
  readonly words: string;
}

/** Packets are many, and what they bring shows in the events of the receiver. */
const PACKETS: ReadonlySet<string> = new Set(['send', 'deliver', 'lose']);
export const isPacket = ({ type }: PageEvent): boolean => PACKETS.has(type);

export class EventTable {
  readonly length: number;
  readonly hosts: readonly string[];
  readonly #columns: Columns;
  readonly #at: Float64Array;
  readonly #fields: readonly string[];
  #effects: ReadonlyMap<number, readonly number[]> | undefined;

  /** @param lines what `encodeEvents` has returned. */
  constructor(lines: readonly string[]) {
    this.#columns = JSON.parse(lines[0] ?? '') as Columns;
    this.#fields = lines.slice(1);
    this.length = this.#columns.at.length;
    this.hosts = this.#columns.hosts;
    this.#at = new Float64Array(this.length);
    let at = 0;
    for (const [index, since] of this.#columns.at.entries()) {
      at += since;
      this.#at[index] = at;
    }
  }

  /** Undefined for an index that the run does not have. */
  get(index: number): PageEvent | undefined {
    const at = this.#at[index];
    if (at === undefined) return undefined;
    const { hosts, types, sentences, host, incarnation, cause, type, sentence } = this.#columns;
    const back = cause[index] ?? 0;
    return {
      index,
      at,
      host: hosts[host[index] ?? 0] ?? '',
      incarnation: incarnation[index] ?? 0,
      cause: back === 0 ? -1 : index - back,
      type: types[type[index] ?? 0] ?? '',
      words: sentences[sentence[index] ?? 0] ?? '',
    };
  }

  /** The events at these indices; unknown ones are left out. */
  all(indices: readonly number[]): readonly PageEvent[] {
    return indices.flatMap((index) => this.get(index) ?? []);
  }

  fieldsOf(index: number): EventFields {
    return JSON.parse(this.#fields[index] ?? '{}') as EventFields;
  }

  /** The events that name this one as their cause. */
  effectsOf(index: number): readonly number[] {
    this.#effects ??= this.#invertCauses();
    return this.#effects.get(index) ?? [];
  }

  /** The index of the event nearest to a moment of the run. With a host, it is one of that host, and no packet. */
  nearest(micros: number, host?: string): number {
    const any = this.#nearestOfAll(micros);
    if (host === undefined) return any;
    const own = (from: number, step: number): readonly PageEvent[] => {
      for (let event = this.get(from); event !== undefined; event = this.get(event.index + step))
        if (event.host === host && !isPacket(event)) return [event];
      return [];
    };
    const [nearest] = [...own(any, -1), ...own(any, 1)].sort((a, b) => Math.abs(a.at - micros) - Math.abs(b.at - micros));
    return nearest?.index ?? any;
  }

  #nearestOfAll(micros: number): number {
    let [low, high] = [0, this.length - 1];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#at[middle] ?? 0) < micros) low = middle + 1;
      else high = middle;
    }
    const [here = 0, before = Number.NEGATIVE_INFINITY] = [this.#at[low], this.#at[low - 1]];
    return micros - before < here - micros ? low - 1 : low;
  }

  #invertCauses(): ReadonlyMap<number, readonly number[]> {
    const effects = new Map<number, number[]>();
    for (const [index, back] of this.#columns.cause.entries()) {
      if (back === 0) continue;
      const known = effects.get(index - back);
      if (known === undefined) effects.set(index - back, [index]);
      else known.push(index);
    }
    return effects;
  }
}
