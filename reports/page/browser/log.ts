/** All events, with a search and filters. Only the lines that can be seen exist, so 100,000 events cost no more than fifty. */
import { counted } from '../../text.js';
import { isPacket } from '../event-table.js';
import { laneName, type OpenedPage, valueText } from '../opened-page.js';
import { type Row, withRow } from '../story-rows.js';
import { exactSeconds } from '../times.js';
import { button, element } from './dom.js';
import { inOrder } from './lanes.js';

const LINE_HEIGHT = 20;
const LINES_AROUND = 6;
/** The details have the rest. */
const VALUE_LENGTH_MAX = 120;
const HOST_WIDTH_MAX = 16;
/** So many entries are prepared for the search between two frames. */
const SEARCH_SLICE = 2_000;
const ANY = '*';

const cut = (text: string, length: number): string => (text.length <= length ? text : `${text.slice(0, length - 1)}…`);
const onOneLine = (text: string): string => text.replaceAll('\n', ' ⏎ ');

export class Log {
  readonly root: HTMLElement;
  /** The entries that match the search and the filters. */
  found: readonly Row[] = [];
  readonly #page: OpenedPage;
  readonly #onPick: (index: number) => void;
  readonly #search = element('input', { type: 'search', placeholder: 'Search (/)', 'aria-label': 'Search the log' });
  readonly #host = element('select', { 'aria-label': 'Host' });
  readonly #type = element('select', { 'aria-label': 'Type of event' });
  readonly #packets = element('input', { type: 'checkbox' });
  readonly #count = element('span', { class: 'count', role: 'status' });
  readonly #scroller = element('div', { class: 'scroller', tabindex: 0, role: 'group', 'aria-label': 'Log' });
  readonly #lines = element('div', { class: 'lines' });
  readonly #hostWidth: number;
  /** Those found, and the selected entry if it was selected although it does not match. */
  #listed: readonly Row[] = [];
  #marked: ReadonlySet<number> = new Set();
  #picked = -1;

  /** @param onFilter called after the search or a filter has changed. */
  constructor(page: OpenedPage, onPick: (index: number) => void, onFilter: () => void) {
    const { hosts } = page.events;
    this.#page = page;
    this.#onPick = onPick;
    this.#hostWidth = Math.min(HOST_WIDTH_MAX, Math.max(0, ...hosts.map((host) => laneName(host).length)));
    const option = (value: string, text: string): HTMLOptionElement => element('option', { value }, text);
    this.#host.append(option(ANY, 'all hosts'), ...inOrder(hosts).map((host) => option(host, laneName(host))));
    const types = [...new Set(page.entries.map(({ type }) => type))].filter((type) => type !== '').sort();
    this.#type.append(option(ANY, 'all types'), ...types.map((type) => option(type, type)));
    const change = (): void => {
      this.#filter();
      onFilter();
    };
    for (const control of [this.#search, this.#host, this.#type, this.#packets]) control.addEventListener('input', change);
    this.#search.addEventListener('keydown', ({ key, shiftKey }) => (key === 'Enter' ? this.#pickNext(shiftKey) : undefined));
    this.#scroller.append(this.#lines);
    this.#scroller.addEventListener('scroll', () => this.#draw());
    new ResizeObserver(() => this.#draw()).observe(this.#scroller);
    const packets = element('label', {}, this.#packets, ' packets');
    const controls = element('div', { class: 'filters' }, this.#search, this.#host, this.#type, packets, this.#count);
    this.root = element('section', { class: 'log', 'aria-label': 'All events' }, controls, this.#scroller);
    this.#filter();
    const prepare = (): void => void (page.prepareSearch(SEARCH_SLICE) || setTimeout(prepare));
    setTimeout(prepare);
  }

  /** The search and the filters that are set, as the URL keeps them. */
  get filters(): URLSearchParams {
    const texts = { search: this.#search.value, host: this.#host.value, type: this.#type.value };
    const set = Object.entries(texts).filter(([name, value]) => value !== (name === 'search' ? '' : ANY));
    return new URLSearchParams([...set, ...(this.#packets.checked ? [['packets', '1']] : [])]);
  }

  set filters(state: URLSearchParams) {
    this.#search.value = state.get('search') ?? '';
    for (const [name, select] of Object.entries({ host: this.#host, type: this.#type })) {
      select.value = state.get(name) ?? ANY;
      if (select.selectedIndex === -1) select.value = ANY;
    }
    this.#packets.checked = state.has('packets');
    this.#filter();
  }

  focus(): void {
    this.#search.focus();
  }

  /** Marks the entries that the diagram shows. */
  mark(rows: readonly Row[]): void {
    this.#marked = new Set(rows.map(({ index }) => index));
    this.#draw();
  }

  /** Highlights an entry and brings it into view, even if a filter hides it. */
  pick(index: number): void {
    this.#picked = index;
    this.#list(withRow(this.found, this.#page.entry(index)));
  }

  #pickNext(isBackwards: boolean): void {
    const next = isBackwards
      ? (this.found.findLast(({ index }) => index < this.#picked) ?? this.found.at(-1))
      : (this.found.find(({ index }) => index > this.#picked) ?? this.found[0]);
    if (next !== undefined) this.#onPick(next.index);
  }

  #filter(): void {
    const host = this.#host.value;
    const type = this.#type.value;
    const matching = this.#page
      .search(this.#search.value)
      .filter((one) => (host === ANY || one.host === host) && (type === ANY || one.type === type));
    // A search also finds packets, if nothing else matches.
    const others = this.#packets.checked ? matching : matching.filter((one) => !isPacket(one));
    this.found = others.length === 0 ? matching : others;
    const hidden = matching.length - this.found.length;
    this.#count.textContent = `${counted(this.found.length, 'event')}${hidden === 0 ? '' : `, and ${counted(hidden, 'hidden packet')}`}`;
    this.#list(this.found);
  }

  #list(rows: readonly Row[]): void {
    this.#listed = rows;
    this.#lines.style.height = `${rows.length * LINE_HEIGHT}px`;
    const place = rows.findIndex(({ index }) => index >= this.#picked);
    const y = (place === -1 ? rows.length : place) * LINE_HEIGHT;
    const { scrollTop, clientHeight } = this.#scroller;
    if (y < scrollTop || y + LINE_HEIGHT > scrollTop + clientHeight) this.#scroller.scrollTop = y - (clientHeight - LINE_HEIGHT) * 0.6;
    this.#draw();
  }

  #draw(): void {
    const { scrollTop, clientHeight } = this.#scroller;
    const first = Math.max(0, Math.floor(scrollTop / LINE_HEIGHT) - LINES_AROUND);
    const count = Math.ceil(clientHeight / LINE_HEIGHT) + 2 * LINES_AROUND;
    this.#lines.replaceChildren(...this.#listed.slice(first, first + count).map((row, place) => this.#line(row, first + place)));
  }

  #line({ index, at, host, type, words }: Row, place: number): HTMLElement {
    const { facts, events } = this.#page;
    const states = { picked: index === this.#picked, marked: this.#marked.has(index), fails: facts.isShown && index === facts.last };
    const classes = Object.entries(states).flatMap(([name, is]) => (is ? name : []));
    const fields = Object.entries(events.fieldsOf(index)).map(([name, value]) => `${name}=${cut(valueText(value), VALUE_LENGTH_MAX)}`);
    const line = button(
      { class: ['line', ...classes].join(' '), tabindex: -1, 'data-index': index },
      () => this.#onPick(index),
      element('i', {}, exactSeconds(at).padStart(exactSeconds(facts.endMicros).length)),
      `  ${cut(laneName(host), HOST_WIDTH_MAX).padEnd(this.#hostWidth)}  `,
      element('bdi', {}, onOneLine(words)),
      element('i', {}, `  ${type} `, element('bdi', {}, onOneLine(fields.join(' ')))),
    );
    line.style.top = `${place * LINE_HEIGHT}px`;
    return line;
  }
}
