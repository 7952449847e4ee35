/** Arranges the parts of the page, and keeps them at the same event. */
import { grouped } from '../../text.js';
import { causesOf } from '../causes-shown.js';
import type { PageEvent } from '../event-table.js';
import type { OpenedPage } from '../page-source.js';
import { CasePanel } from './case-panel.js';
import { commandBar } from './command-bar.js';
import { Details } from './details.js';
import { Diagram } from './diagram.js';
import { button, element } from './dom.js';
import { HistoryChart } from './history-chart.js';
import { historyDrawing } from './history-drawing.js';
import { Log } from './log.js';
import { PassOverview } from './pass-overview.js';
import { rowsOf } from '../story-rows.js';
import { SideBySide } from './side-by-side.js';
import { Strip } from './strip.js';
import { summary } from './summary.js';

const LEVELS = ['Essentials', 'What else led there', 'Everything'] as const;
const BESIDE = 'Beside a passing run';
const BAR_NAMES = { transaction: 'transaction', 'lock-wait': 'waits for a lock' } as const;
/** Rows of `Everything` before and after the selected event; the log has the others. */
const AROUND = 120;
/** Width in pixels up to which style.css puts everything into one column. */
const NARROW = 1_000;

export class FailureView {
  readonly root: HTMLElement;
  readonly #page: OpenedPage;
  readonly #diagram: Diagram;
  readonly #strip: Strip;
  readonly #details: Details;
  readonly #log: Log;
  readonly #levels: readonly HTMLButtonElement[];
  readonly #more = element('p', { class: 'more' });
  readonly #scroller: HTMLElement;
  readonly #beside: SideBySide | undefined;
  /** Of a run that has passed. */
  readonly #overview: PassOverview | undefined;
  readonly #history: HistoryChart | undefined;
  #level = 0;
  #picked: number | undefined;

  constructor(page: OpenedPage, onRun: (source: string) => void) {
    const { facts, events } = page;
    const pick = (index: number): void => this.pick(index);
    this.#page = page;
    this.#diagram = new Diagram(facts, events, pick);
    this.#strip = new Strip(facts, events, pick);
    this.#details = new Details(events, pick, facts.commands.again);
    this.#overview = facts.wholeRun && new PassOverview(page, facts.wholeRun, (index) => this.#enter(index));
    this.#log = new Log(events, this.#overview === undefined ? facts.last : -1, pick, () => this.#filtered());
    const marked = facts.story?.lines.filter(({ mark }) => mark === 'witness').map(({ index }) => index) ?? [];
    const history = facts.workload && new HistoryChart(facts.workload, marked, (index) => this.#enter(index));
    this.#history = history;
    const parting = facts.story?.parting;
    this.#beside = parting && new SideBySide(page, parting, pick);
    this.#levels = [...LEVELS, ...(parting === undefined ? [] : [BESIDE])].map((name, level) =>
      button({}, () => this.setLevel(level), name),
    );
    const owns = facts.spans.some(({ kind }) => kind === 'owns');
    const legend = element(
      'span',
      { class: 'legend' },
      'time runs down',
      ...[...new Set(facts.story?.bars.map(({ kind }) => kind))].map((kind) =>
        element('span', {}, element('i', { class: kind }), BAR_NAMES[kind]),
      ),
      ...(owns
        ? [
            element(
              'span',
              {},
              element('i', { class: 'owner0' }),
              element('i', { class: 'owner1' }),
              `owns ${facts.subject ?? 'the subject'}`,
            ),
          ]
        : []),
      ...(facts.spans.some(({ kind }) => kind === 'waits')
        ? [element('span', {}, element('i', { class: 'waits' }), 'waits for a response')]
        : []),
    );
    this.#scroller = element('div', { class: 'scroller', tabindex: 0, role: 'group', 'aria-label': 'Diagram' }, this.#diagram.root);
    const left = element(
      'section',
      { class: 'left', 'aria-label': 'What happened, host by host' },
      element(
        'div',
        { class: 'bar' },
        this.#overview === undefined
          ? element('span', { class: 'levels', role: 'group', 'aria-label': 'How much is shown' }, ...this.#levels)
          : button({}, () => window.scrollTo(0, 0), '↑ Back to the whole run'),
        history && button({}, () => history.root.scrollIntoView(), 'History'),
        legend,
      ),
      this.#scroller,
      this.#more,
      this.#strip.root,
    );
    const right = element('div', { class: 'right' }, this.#details.root, this.#log.root);
    this.root = element(
      'div',
      { class: 'failure' },
      this.#overview?.root ?? summary(facts, pick),
      ...(facts.history === undefined ? [] : [historyDrawing(facts.history)]),
      this.#overview && history?.root,
      element('main', {}, left, right),
      facts.commands.again === '' ? '' : commandBar(facts.commands),
      this.#overview === undefined ? history?.root : undefined,
      new CasePanel(facts, onRun).root,
    );
  }

  /** Call this when the page is in the document: lines are drawn where the text has come to stand. */
  open(): void {
    const { wholeRun } = this.#page.facts;
    this.#picked = wholeRun && (wholeRun.faults.find(({ fired }) => fired)?.event ?? 0);
    this.fit();
    this.setLevel(0);
    if (this.#picked !== undefined) return this.pick(this.#picked);
    this.#details.show(this.#page.facts.last);
    this.#log.show(this.#diagram.rows, this.#page.facts.last);
    this.#showFailure();
  }

  pick(index: number): void {
    this.#picked = index;
    this.#details.show(Math.round(index));
    if (this.#level === 2 && !this.#diagram.rows.some((row) => row.index === index)) this.#draw();
    else this.#diagram.pick(index);
    this.#log.show(this.#diagram.rows, index);
  }

  setLevel(level: number): void {
    // Nothing led to a failure in a pass, so it only has all events.
    this.#level = this.#overview === undefined ? Math.min(Math.max(level, 0), this.#levels.length - 1) : LEVELS.length - 1;
    for (const [place, one] of this.#levels.entries()) one.setAttribute('aria-pressed', String(place === this.#level));
    this.#draw();
  }

  /** Selects the next or the previous event of the diagram. */
  step(by: number): void {
    const { rows } = this.#diagram;
    const place = rows.findIndex(({ index }) => index === (this.#picked ?? this.#page.facts.last));
    const next = rows[Math.min(Math.max(place + by, 0), rows.length - 1)];
    if (next !== undefined) this.pick(next.index);
  }

  pickCause(): void {
    const event = this.#page.events.get(this.#picked ?? this.#page.facts.last);
    const [cause] = event === undefined ? [] : causesOf(this.#page.events, event, 1);
    if (cause !== undefined) this.pick(cause.index);
  }

  pickFailure(): void {
    this.pick(this.#page.facts.last);
    this.#showFailure();
  }

  search(): void {
    this.#log.focus();
  }

  /** Gives the diagram the height that the window has left. */
  fit(): void {
    this.#overview?.draw();
    this.#history?.draw();
    // Below the overview of a pass, the diagram has a screen of its own.
    const above = this.#overview === undefined ? (this.root.querySelector('main')?.offsetTop ?? 0) : 0;
    // In a narrow window, the log stands between the diagram and the commands.
    const isWide = window.innerWidth > NARROW;
    const taken = above + (isWide ? (this.root.querySelector<HTMLElement>('.commands')?.offsetHeight ?? 0) : 0);
    this.root.style.setProperty('--room', `${Math.max(360, window.innerHeight - taken)}px`);
    this.#diagram.draw();
    if (this.#level === LEVELS.length) this.#beside?.draw();
    this.#strip.draw(this.#diagram.rows);
  }

  /** Goes from the overview or the history to the events of a moment. */
  #enter(index: number): void {
    if (!this.#diagram.rows.some((row) => row.index === index)) this.setLevel(LEVELS.length - 1);
    this.pick(index);
    this.#diagram.root.querySelector(`[data-index="${index}"] .what`)?.scrollIntoView({ block: 'center', inline: 'center' });
    this.root.querySelector('main')?.scrollIntoView();
  }

  #rows(): readonly PageEvent[] {
    const { facts, events } = this.#page;
    if (this.#level === 0 && facts.story !== undefined) return rowsOf(facts.story.lines, events);
    if (this.#level < 2) return events.all(this.#level === 0 ? facts.events : facts.related);
    const { found } = this.#log;
    const place = found.findIndex(({ index }) => index >= (this.#picked ?? facts.last));
    const middle = place === -1 ? found.length : place;
    return found.slice(Math.max(0, middle - AROUND), middle + AROUND);
  }

  #draw(): void {
    const beside = this.#level === LEVELS.length ? this.#beside : undefined;
    const shown = beside?.root ?? this.#diagram.root;
    if (this.#scroller.firstChild !== shown) this.#scroller.replaceChildren(shown);
    this.#more.hidden = beside !== undefined;
    if (beside !== undefined) return beside.draw();
    const rows = this.#rows();
    this.#diagram.show(rows, this.#picked);
    this.#strip.draw(rows);
    const total = grouped(this.#page.events.length);
    const next = LEVELS[this.#level + 1];
    this.#more.replaceChildren(
      `${rows.length} of ${total} events. `,
      next === undefined
        ? 'The log has the others.'
        : button({}, () => this.setLevel(this.#level + 1), this.#level === 0 ? 'Show what else led there' : 'Show everything'),
    );
    if (this.#level > 0) this.#showFailure();
  }

  #filtered(): void {
    if (this.#level === 2) this.#draw();
  }

  /** The failure is the last row, and a long diagram begins far above it. */
  #showFailure(): void {
    if (this.#picked === undefined)
      this.#diagram.root.querySelector('.fails .what')?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  }
}
