/**
 * The events of a run as the page stores them: columns of numbers, and the fields of each event as one line of JSON. A page opens 100,000
 * events in a moment because it parses only the fields that somebody looks at.
 */
import type { TraceValue } from '../../src/core/ports.js';
import { MASK } from '../../src/core/secrets/known-secrets.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { isSecretName, maskedInEvent } from '../credentials.js';
import { plainWords } from '../plain-events.js';

/** Strings that many events share are stored once, and each event has their position. */
interface Columns {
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

/** Gives each different string a number, in the order of appearance. */
class Dictionary {
  readonly strings: string[] = [];
  readonly #numbers = new Map<string, number>();

  numberOf(text: string): number {
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    this.#numbers.set(text, this.strings.length);
    return this.strings.push(text) - 1;
  }
}

/** The trace as lines of text: the columns first, then the fields of each event. */
export function encodeEvents(trace: readonly TraceEvent[]): readonly string[] {
  const [hosts, types, sentences] = [new Dictionary(), new Dictionary(), new Dictionary()];
  let before = 0;
  const rows = trace.map((event) => {
    const since = event.at - before;
    before = event.at;
    return { event, since };
  });
  const columns: Columns = {
    at: rows.map(({ since }) => since),
    host: trace.map(({ node }) => hosts.numberOf(node)),
    incarnation: trace.map(({ incarnation }) => incarnation),
    cause: trace.map(({ index, cause }) => (cause < 0 ? 0 : index - cause)),
    type: trace.map(({ body, observed }) =>
      types.numberOf(body.type === 'send' && (observed?.result ?? observed?.messages) !== undefined ? 'response' : body.type),
    ),
    sentence: trace.map((event) => sentences.numberOf(plainWords(event))),
    hosts: hosts.strings,
    types: types.strings,
    sentences: sentences.strings,
  };
  const fieldsOf = ({ body, details, source, text, observed }: TraceEvent): string => {
    const { type: _, ...fields } = body;
    const all = { ...fields, ...details, text, response: observed?.result, headers: observed?.headers, source };
    return JSON.stringify(all, (name, value: unknown) =>
      typeof value === 'string' ? (isSecretName(name) ? MASK : maskedInEvent(value)) : value,
    );
  };
  return [JSON.stringify(columns), ...trace.map(fieldsOf)];
}

export class EventTable {
  readonly length: number;
  readonly hosts: readonly string[];
  readonly #columns: Columns;
  readonly #at: Float64Array;
  readonly #fields: readonly string[];
  #effects: ReadonlyMap<number, readonly number[]> | undefined;

  /** @param lines what `encodeEvents` has returned. */
  constructor([columns = '', ...fields]: readonly string[]) {
    this.#columns = JSON.parse(columns) as Columns;
    this.#fields = fields;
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

  /** The fields as JSON text, to search in. */
  textOf(index: number): string {
    return this.#fields[index] ?? '';
  }

  /** The events that name this one as their cause. */
  effectsOf(index: number): readonly number[] {
    this.#effects ??= this.#invertCauses();
    return this.#effects.get(index) ?? [];
  }

  /** The index of the event nearest to a moment of the run. */
  nearest(micros: number): number {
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
