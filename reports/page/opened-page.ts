/** What the script of a page reads from `pageSource`: the facts, and all that a reader can select and search. */
import type { TraceValue } from '../../src/core/ports.js';
import type { StoryLine } from '../story/story.js';
import { EventTable } from './event-table.js';
import type { PageFacts } from './page-facts.js';
import { type Row, rowsOf } from './story-rows.js';
import { exactSeconds, seconds } from './times.js';

export const laneName = (host: string): string => (host === '' ? 'world' : host);

export const valueText = (value: TraceValue): string => (typeof value === 'string' ? value : JSON.stringify(value));

function textOfLine({ words, source = '', rest = [], notes = [], request }: StoryLine): string {
  return [words, source, ...rest, ...notes, request === undefined ? '' : `request ${request}`].join(' ');
}

export class OpenedPage {
  readonly facts: PageFacts;
  readonly events: EventTable;
  /** All events, and between them the lines of the story that are no events, such as timers. In the order of the run. */
  readonly entries: readonly Row[];
  readonly #lines: ReadonlyMap<number, StoryLine>;
  /** The text of each entry in lower case, as far as `prepareSearch` has come. */
  readonly #texts: string[] = [];

  constructor(source: string) {
    const parts = source.split('\n');
    this.facts = JSON.parse(parts[0] ?? '') as PageFacts;
    this.events = new EventTable(parts.slice(1));
    const { lines = [], parting } = this.facts.story ?? {};
    this.#lines = new Map([...(parting?.failing ?? []), ...lines].map((line) => [line.index, line]));
    const between = rowsOf([...this.#lines.values()].filter(({ index }) => !Number.isInteger(index)));
    const entries: Row[] = [];
    for (let event = this.events.get(0); event !== undefined; event = this.events.get(event.index + 1)) entries.push(event);
    // From the last to the first, so that an index is still its place.
    for (const row of between.toSorted((a, b) => b.index - a.index)) entries.splice(Math.ceil(row.index), 0, row);
    this.entries = entries;
  }

  entry(index: number): Row | undefined {
    const line = this.#lines.get(index);
    return this.events.get(index) ?? (line && rowsOf([line])[0]);
  }

  /** The story's own words, notes and source of an entry. */
  lineOf(index: number): StoryLine | undefined {
    return this.#lines.get(index);
  }

  /** Prepares the search for so many further entries. Returns whether all are ready. */
  prepareSearch(count: number): boolean {
    for (const entry of this.entries.slice(this.#texts.length, this.#texts.length + count)) this.#texts.push(this.#textOf(entry));
    return this.#texts.length === this.entries.length;
  }

  /** The entries that show each word of the query somewhere: in the log, the diagram or the details. */
  search(query: string): readonly Row[] {
    const words = query.toLowerCase().split(/\s+/).filter(Boolean);
    if (words.length === 0) return this.entries;
    this.prepareSearch(this.entries.length);
    return this.entries.filter((_, place) => words.every((word) => this.#texts[place]?.includes(word)));
  }

  #textOf({ index, at, host, type, words }: Row): string {
    const fields = Object.entries(this.events.fieldsOf(index)).map(([name, value]) => `${name}=${valueText(value)}`);
    const line = this.#lines.get(index);
    const parts = [exactSeconds(at), seconds(at), laneName(host), words, type, ...fields, line === undefined ? '' : textOfLine(line)];
    return parts.join(' ').toLowerCase();
  }
}
