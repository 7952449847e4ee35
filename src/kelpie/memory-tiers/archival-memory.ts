/** Archival memory: texts that are only appended and found again by their words. Each passage has a key of its own, numbered from 1. */
import type { Micros } from '../../core/ports.js';
import type { ActorKv } from '../actor/actor.js';
import { KelpieError } from '../values/errors.js';
import { checkTextBytes } from '../values/json.js';
import { ARCHIVAL_PASSAGE_BYTES_MAX, INVOCATION_MICROS_MAX } from '../settings/limits.js';
import type { Lane } from '../primitives/lane.js';

const PREFIX = 'memory/archival/';
const END = 'memory/archival0';
const LAST = 'memory/archival-last';
const PAGE = 200;
/** Half of the longest call. A search that timed out with its call would be repeated for ever, and block the agent. */
const SEARCH_MICROS_MAX: Micros = INVOCATION_MICROS_MAX / 2;
const DIGITS = 12;

export type Passage = { readonly id: number; readonly text: string; readonly tags: readonly string[]; readonly atMicros: Micros };

export interface SearchOptions {
  /** Largest number of results. 10 by default. */
  readonly limit?: number;
  /** Only passages with all of these tags. */
  readonly tags?: readonly string[];
}

export class ArchivalMemory {
  readonly #kv: ActorKv;
  readonly #lane: Lane;
  readonly #pageSize: (max: number) => number;
  readonly #now: () => Micros;

  constructor(kv: ActorKv, lane: Lane, now: () => Micros, pageSize = (max: number): number => max) {
    this.#pageSize = pageSize;
    this.#kv = kv;
    this.#lane = lane;
    this.#now = now;
  }

  /** Appends a passage and returns its number. Errors: `too-large`, `invalid-argument` for an empty text. */
  append(text: string, tags: readonly string[] = []): Promise<number> {
    return this.#lane.run(async () => {
      if (text.length === 0) throw new KelpieError('invalid-argument', 'a passage of archival memory must have a text');
      checkTextBytes(text, ARCHIVAL_PASSAGE_BYTES_MAX, 'a passage of archival memory');
      const id = (((await this.#kv.get(LAST)) ?? 0) as number) + 1;
      await this.#kv.set(PREFIX + String(id).padStart(DIGITS, '0'), { id, text, tags, atMicros: this.#now() } satisfies Passage);
      await this.#kv.set(LAST, id);
      return id;
    });
  }

  /** The passage with this number; undefined when there is none. */
  get(id: number): Promise<Passage | undefined> {
    return this.#lane.run(async () => (await this.#kv.get(PREFIX + String(id).padStart(DIGITS, '0'))) as Passage | undefined);
  }

  /**
   * The newest passages that contain every word of the query, in upper or lower case. An empty query matches all passages. It searches for at
   * most a minute. Errors: `too-large` if it has found nothing by then.
   */
  search(query: string, options: SearchOptions = {}): Promise<readonly Passage[]> {
    return this.#lane.run(async () => {
      const { limit = 10, tags = [] } = options;
      if (!Number.isInteger(limit) || limit < 1)
        throw new KelpieError('invalid-argument', `a search must ask for at least one passage, not ${limit}`);
      // `toLowerCase` follows Unicode and not the locale, so results are the same on every machine.
      const words = query
        .toLowerCase()
        .split(/\s+/)
        .filter((word) => word.length > 0);
      const found: Passage[] = [];
      let end = END;
      const untilMicros = this.#now() + SEARCH_MICROS_MAX;
      for (;;) {
        const size = this.#pageSize(PAGE);
        const page = await this.#kv.range(PREFIX, end, { limit: size, reverse: true });
        for (const { value } of page) {
          const passage = value as Passage;
          const text = passage.text.toLowerCase();
          if (words.every((word) => text.includes(word)) && tags.every((tag) => passage.tags.includes(tag))) found.push(passage);
          if (found.length === limit) return found;
        }
        const last = page.at(-1);
        if (page.length < size || last === undefined) return found;
        end = last.key;
        if (this.#now() >= untilMicros) break;
      }
      if (found.length > 0) return found;
      throw new KelpieError('too-large', 'the newer passages have no match, and the archive is too large to search all; try other words');
    });
  }
}
