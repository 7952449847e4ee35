/** All events, with a search and filters. Only the lines that can be seen exist, so 100,000 events cost no more than fifty. */
import type { TraceValue } from '../../../src/core/ports.js';
import { counted } from '../../text.js';
import { type EventFields, type EventTable, isPacket, type PageEvent } from '../event-table.js';
import { button, element } from './dom.js';
import { inOrder, laneName } from './lanes.js';

const LINE_HEIGHT = 20;
const LINES_AROUND = 6;
const VALUE_LENGTH_MAX = 60;
const ANY = '*';

const shown = (value: TraceValue): string => {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return text.length <= VALUE_LENGTH_MAX ? text : `${text.slice(0, VALUE_LENGTH_MAX - 1)}…`;
};
const fieldsText = (fields: EventFields): string =>
  Object.entries(fields)
    .map(([name, value]) => `${name}=${shown(value)}`)
    .join(' ');

export class Log {
  readonly root: HTMLElement;
  /** The events that match the search and the filters. */
  found: readonly PageEvent[] = [];
  readonly #events: EventTable;
  readonly #last: number;
  readonly #onPick: (index: number) => void;
  readonly #search = element('input', { type: 'search', placeholder: 'Search', title: 'Search (/)', 'aria-label': 'Search the log' });
  readonly #host = element('select', { 'aria-label': 'Host' });
  readonly #type = element('select', { 'aria-label': 'Type of event' });
  readonly #packets = element('input', { type: 'checkbox' });
  readonly #count = element('span', { class: 'count', role: 'status' });
  readonly #scroller = element('div', { class: 'scroller', tabindex: 0, role: 'group', 'aria-label': 'Log' });
  readonly #lines = element('div', { class: 'lines' });
  #marked: ReadonlySet<number> = new Set();
  #picked = -1;

  /** @param onFilter called after the search or a filter has changed. */
  constructor(events: EventTable, last: number, onPick: (index: number) => void, onFilter: () => void) {
    this.#events = events;
    this.#last = last;
    this.#onPick = onPick;
    const all = events.all(Array.from({ length: events.length }, (_, index) => index));
    const option = (value: string, text: string): HTMLOptionElement => element('option', { value }, text);
    this.#host.append(option(ANY, 'all hosts'), ...inOrder(events.hosts).map((host) => option(host, laneName(host))));
    const types = [...new Set(all.filter((event) => !isPacket(event)).map(({ type }) => type))].sort();
    this.#type.append(option(ANY, 'all types'), ...types.map((type) => option(type, type)));
    const change = (): void => {
      this.#filter(all);
      onFilter();
    };
    for (const control of [this.#search, this.#host, this.#type, this.#packets]) control.addEventListener('input', change);
    this.#scroller.append(this.#lines);
    this.#scroller.addEventListener('scroll', () => this.#draw());
    const packets = element('label', {}, this.#packets, ' packets');
    const controls = element('div', { class: 'filters' }, this.#search, this.#host, this.#type, packets, this.#count);
    this.root = element('section', { class: 'log', 'aria-label': 'All events' }, controls, this.#scroller);
    this.#filter(all);
  }

  focus(): void {
    this.#search.focus();
  }

  /** Marks the events of the diagram, and brings the selected one into view. */
  show(marked: readonly PageEvent[], picked: number): void {
    this.#marked = new Set(marked.map(({ index }) => index));
    this.#picked = picked;
    const place = this.found.findIndex(({ index }) => index >= picked);
    const y = (place === -1 ? this.found.length : place) * LINE_HEIGHT;
    const { scrollTop, clientHeight } = this.#scroller;
    if (y < scrollTop || y > scrollTop + clientHeight - 2 * LINE_HEIGHT) this.#scroller.scrollTop = y - clientHeight * 0.6;
    this.#draw();
  }

  #filter(all: readonly PageEvent[]): void {
    const [host, type, packets] = [this.#host.value, this.#type.value, this.#packets.checked];
    const query = this.#search.value.trim().toLowerCase();
    const matches = (event: PageEvent): boolean =>
      (packets || !isPacket(event)) &&
      (host === ANY || event.host === host) &&
      (type === ANY || event.type === type) &&
      (query === '' || `${event.host} ${event.type} ${event.words} ${this.#events.textOf(event.index)}`.toLowerCase().includes(query));
    this.found = all.filter(matches);
    this.#count.textContent = counted(this.found.length, 'event');
    this.#lines.style.height = `${this.found.length * LINE_HEIGHT}px`;
    this.#draw();
  }

  #draw(): void {
    const { scrollTop, clientHeight } = this.#scroller;
    const first = Math.max(0, Math.floor(scrollTop / LINE_HEIGHT) - LINES_AROUND);
    const count = Math.ceil(clientHeight / LINE_HEIGHT) + 2 * LINES_AROUND;
    this.#lines.replaceChildren(...this.found.slice(first, first + count).map((event, place) => this.#line(event, first + place)));
  }

  #line({ index, at, host, type, words }: PageEvent, place: number): HTMLElement {
    const state = `${index === this.#picked ? ' picked' : ''}${this.#marked.has(index) ? ' marked' : ''}${index === this.#last ? ' fails' : ''}`;
    const fields = fieldsText(this.#events.fieldsOf(index));
    const line = button(
      { class: `line${state}`, tabindex: -1, title: `${type} ${fields}` },
      () => this.#onPick(index),
      element('i', {}, (at / 1_000_000).toFixed(6)),
      ` ${laneName(host).padEnd(3)} `,
      element('bdi', {}, words),
      element('i', {}, ` ${type} `, element('bdi', {}, fields)),
    );
    line.style.top = `${place * LINE_HEIGHT}px`;
    return line;
  }
}
