/** One event with all its fields, what led to it and what followed. */
import type { TraceValue } from '../../../src/core/ports.js';
import { causesOf, effectsOf } from '../causes-shown.js';
import type { EventTable, PageEvent } from '../event-table.js';
import { seconds } from '../times.js';
import { copyable } from './command-bar.js';
import { button, element } from './dom.js';
import { laneName } from './lanes.js';

const LINKS_MAX = 4;

const shown = (value: TraceValue): string => (typeof value === 'string' ? value : JSON.stringify(value));

export class Details {
  readonly root: HTMLElement;
  readonly #events: EventTable;
  readonly #again: string;
  readonly #onPick: (index: number) => void;

  /** @param again the command that repeats the run. */
  constructor(events: EventTable, onPick: (index: number) => void, again: string) {
    this.#again = again;
    this.#events = events;
    this.#onPick = onPick;
    this.root = element('section', { class: 'details', 'aria-label': 'Selected event', 'aria-live': 'polite' });
  }

  show(index: number): void {
    const event = this.#events.get(index);
    if (event === undefined) {
      this.root.replaceChildren(element('p', {}, 'This run has no events: it ended before it could hand them over.'));
      return;
    }
    const { at, host, incarnation, type, words } = event;
    const fields = Object.entries(this.#events.fieldsOf(index)).map(([name, value]) =>
      element('tr', {}, element('th', { scope: 'row' }, name), element('td', {}, element('bdi', {}, shown(value)))),
    );
    const which = incarnation > 1 ? ` · incarnation ${incarnation}` : '';
    this.root.replaceChildren(
      element('h2', {}, element('bdi', {}, laneName(host)), ' ', element('bdi', {}, words)),
      element('p', { class: 'code' }, `event ${index} · ${type} · ${seconds(at)} s${which}`),
      this.#again === '' ? '' : element('p', { class: 'debug' }, 'Debug it: ', ...copyable(`${this.#again} --debug --at ${index}`)),
      element('table', { class: 'code' }, element('tbody', {}, ...fields)),
      ...this.#links('Because', 'cause', causesOf(this.#events, event, LINKS_MAX)),
      ...this.#links('Then', 'effect', effectsOf(this.#events, event, LINKS_MAX)),
    );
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
