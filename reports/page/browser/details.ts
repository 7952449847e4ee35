/** The selected event with all its fields, what led to it and what followed. */
import { causesOf, effectsOf } from '../causes-shown.js';
import type { PageEvent } from '../event-table.js';
import { laneName, type OpenedPage, valueText } from '../opened-page.js';
import type { Commands } from '../page-commands.js';
import { seconds } from '../times.js';
import { copyable } from './copy.js';
import { button, element } from './dom.js';

const LINKS_MAX = 4;

export class Details {
  readonly root = element('section', { class: 'details', 'aria-label': 'Selected event', 'aria-live': 'polite' });
  readonly #page: OpenedPage;
  readonly #commands: Commands;
  readonly #onPick: (index: number) => void;

  constructor(page: OpenedPage, commands: Commands, onPick: (index: number) => void) {
    this.#page = page;
    this.#commands = commands;
    this.#onPick = onPick;
  }

  show(index: number): void {
    const { events, facts } = this.#page;
    const entry = this.#page.entry(index);
    if (entry === undefined) return this.root.replaceChildren(element('p', {}, 'No event of this run was recorded.'));
    const { at, host, incarnation, type, words } = entry;
    const { notes = [], source } = this.#page.lineOf(index) ?? {};
    const isEvent = Number.isInteger(index);
    const [first = '', ...rest] = words.split('\n');
    const fields = Object.entries({ ...events.fieldsOf(index), ...(source !== undefined && { source }) }).map(([name, value]) =>
      element('tr', {}, element('th', { scope: 'row' }, name), element('td', {}, element('bdi', {}, valueText(value)))),
    );
    const place = isEvent ? `event ${index} · ${type}` : `near event ${Math.round(index)}`;
    // A run that does not repeat has other events the next time.
    const debug = isEvent && host !== '' && facts.verdict !== 'nondeterminism' ? this.#commands.debug(index) : undefined;
    const parts = [
      element('h2', { title: first }, element('bdi', {}, laneName(host)), ' ', element('bdi', {}, first)),
      // The failure's own message has a pane.
      rest.length === 0 || (index === facts.last && facts.message.length > 0) ? undefined : element('pre', {}, rest.join('\n')),
      element('p', { class: 'code' }, `${place} · ${seconds(at)} s${incarnation > 1 ? ` · incarnation ${incarnation}` : ''}`),
      ...notes.map((note) => element('p', { class: 'note' }, element('bdi', {}, note))),
      ...(isEvent ? this.#links('Because', 'cause', causesOf(events, entry, LINKS_MAX)) : []),
      ...(isEvent ? this.#links('Then', 'effect', effectsOf(events, entry, LINKS_MAX)) : []),
      fields.length === 0 ? undefined : element('table', { class: 'code' }, element('tbody', {}, ...fields)),
      debug === undefined ? undefined : element('div', { class: 'debug' }, element('h3', {}, 'Pause a debugger here'), copyable(debug)),
    ];
    this.root.replaceChildren(...parts.filter((part) => part !== undefined));
    this.root.scrollTop = 0;
  }

  #links(title: string, kind: string, events: readonly PageEvent[]): readonly Node[] {
    if (events.length === 0) return [];
    const links = events.map(({ index, host, words }) =>
      element(
        'li',
        {},
        button({ class: `link ${kind}` }, () => this.#onPick(index), element('bdi', {}, laneName(host)), ' ', element('bdi', {}, words)),
      ),
    );
    return [element('h3', {}, title), element('ul', {}, ...links)];
  }
}
