/** The failing run and the nearest passing one, from where they part, with the same lanes. */
import type { Parting } from '../../story/story.js';
import type { OpenedPage } from '../opened-page.js';
import { lanesOf, rowsOf } from '../story-rows.js';
import { Diagram } from './diagram.js';
import { element } from './dom.js';

export class SideBySide {
  readonly root: HTMLElement;
  readonly #parting: Parting;
  readonly #failing: Diagram;
  readonly #passing: Diagram;

  constructor({ facts, events }: OpenedPage, parting: Parting, onPick: (index: number) => void) {
    const spans = lanesOf([...parting.failing, ...parting.passing]).map((host) => ({ kind: 'runs', host, from: -1, to: -1 }) as const);
    const bare = { ...facts, pending: [], likelihood: [], faults: [], spans, story: { lines: [], bars: [], waiting: [] } };
    this.#parting = parting;
    this.#failing = new Diagram(bare, events, onPick);
    // The page has no events of the other run.
    this.#passing = new Diagram({ ...bare, isShown: false, witnesses: [] }, events, () => undefined);
    const what = parting.isOnlyDifferences ? 'Each side has what the other does not do, or no longer does.' : 'Both begin where they part.';
    this.root = element(
      'div',
      { class: 'beside' },
      element('section', { 'aria-label': 'Failing run' }, element('h2', { class: 'failing' }, 'This run fails'), this.#failing.root),
      element(
        'section',
        { 'aria-label': 'Passing run' },
        element('h2', { class: 'passing' }, element('bdi', {}, `It passes ${parting.change}`)),
        this.#passing.root,
      ),
      element('p', { class: 'more' }, what),
    );
  }

  pick(index: number): void {
    this.#failing.pick(index);
  }

  /** Call this while it is in the document. */
  draw(picked: number): void {
    const { failing, passing } = this.#parting;
    const lanes = lanesOf([...failing, ...passing]);
    this.#failing.show(rowsOf(failing), picked, lanes);
    this.#passing.show(rowsOf(passing), undefined, lanes);
  }
}
