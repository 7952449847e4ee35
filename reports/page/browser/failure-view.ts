/** Arranges the parts of the page, and keeps them and the URL at the one selected event. */
import { counted } from '../../text.js';
import { causesOf } from '../causes-shown.js';
import type { OpenedPage } from '../opened-page.js';
import { Commands, settingNotes } from '../page-commands.js';
import type { PageFacts } from '../page-facts.js';
import { type Row, rowsOf, withRow } from '../story-rows.js';
import { casePanel } from './case-panel.js';
import { addressOf, copyable } from './copy.js';
import { Details } from './details.js';
import { Diagram } from './diagram.js';
import { button, element } from './dom.js';
import { HistoryChart } from './history-chart.js';
import { historyDrawing } from './history-drawing.js';
import { Log } from './log.js';
import { PassOverview } from './pass-overview.js';
import { SideBySide } from './side-by-side.js';
import { splitter } from './splitter.js';
import { Strip } from './strip.js';
import { messageOf, summary } from './summary.js';

const LEVEL_NAMES = {
  calls: 'The calls',
  essentials: 'Essentials',
  related: 'What else led there',
  everything: 'Everything',
  beside: 'Beside a passing run',
} as const;
export type Level = keyof typeof LEVEL_NAMES;

const BAR_NAMES = { transaction: 'transaction', 'lock-wait': 'waits for a lock' } as const;
/** Rows of `Everything` before and after the selected event; the log has the others. */
const AROUND = 100;

export class FailureView {
  readonly root: HTMLElement;
  readonly #page: OpenedPage;
  readonly #diagram: Diagram;
  readonly #strip: Strip;
  readonly #details: Details;
  readonly #log: Log;
  /** Those that this page has. It opens on the first. */
  readonly #levels: ReadonlyMap<Level, HTMLButtonElement>;
  readonly #count = element('span', { class: 'more' });
  readonly #scroller = element('div', { class: 'scroller', tabindex: 0, role: 'group', 'aria-label': 'Diagram' });
  readonly #earlier = element('div', { class: 'further' });
  readonly #later = element('div', { class: 'further' });
  readonly #workbench = element('div', { class: 'workbench' });
  readonly #beside: SideBySide | undefined;
  /** Only a run that has passed has one. */
  readonly #overview: PassOverview | undefined;
  readonly #history: HistoryChart | undefined;
  /** The rows of the level, without a selected event that it lacks. */
  #rows: readonly Row[] = [];
  #level: Level = 'everything';
  #picked = -1;

  /** @param tools buttons for the top of the page */
  constructor(page: OpenedPage, tools: readonly HTMLElement[]) {
    const { facts, events } = page;
    const pick = (index: number): void => this.pick(index);
    const enter = (index: number): void => this.#enter(index);
    const commands = new Commands(facts.commands, addressOf());
    const witnesses = facts.story?.lines.filter(({ mark }) => mark === 'witness').map(({ index }) => index) ?? [];
    const parting = facts.story?.parting;
    this.#page = page;
    this.#diagram = new Diagram(facts, events, pick);
    this.#strip = new Strip(facts, events, pick);
    this.#details = new Details(page, commands, pick);
    this.#log = new Log(page, pick, () => this.#filtered());
    this.#overview = facts.wholeRun && new PassOverview(page, facts.wholeRun, enter);
    this.#history = facts.workload && new HistoryChart(facts.workload, witnesses, enter);
    this.#beside = parting && new SideBySide(page, parting, pick);
    this.#levels = new Map(levelsOf(facts).map((level) => [level, button({}, () => this.setLevel(level), LEVEL_NAMES[level])]));
    const panel = casePanel(facts, commands);
    const top = this.#top(panel, tools);
    this.#workbench.append(
      ...(this.#overview === undefined ? [top, ...headOf(facts, pick)] : []),
      ...this.#panes(),
      commandBar(facts, commands),
    );
    const parts =
      this.#overview === undefined
        ? [this.#workbench, this.#history?.root]
        : [top, this.#overview.root, this.#history?.root, this.#workbench];
    this.root = element('div', { class: 'failure' }, ...parts, panel);
  }

  #top(panel: HTMLElement, tools: readonly HTMLElement[]): HTMLElement {
    const link = (name: string, target: HTMLElement): HTMLElement => button({ class: 'link' }, () => target.scrollIntoView(), `${name} ↓`);
    const { index } = this.#page.facts;
    return element(
      'nav',
      { class: 'top', 'aria-label': 'Page' },
      element('span', {}, element('b', {}, 'kelpie-dst'), ' ', element('bdi', {}, this.#page.facts.about.join(' · '))),
      index === undefined ? undefined : element('a', { href: index }, 'All failures of the storm'),
      this.#history && link('History', this.#history.root),
      this.#overview && link('Events', this.#workbench),
      link('Faults and settings', panel),
      ...tools,
    );
  }

  #panes(): readonly HTMLElement[] {
    const levels = element('span', { class: 'levels', role: 'group', 'aria-label': 'How much is shown' }, ...this.#levels.values());
    const back = button({}, () => window.scrollTo(0, 0), '↑ Back to the whole run');
    const bar = element('div', { class: 'bar' }, this.#overview === undefined ? levels : back, this.#count, legendOf(this.#page.facts));
    const left = element('section', { class: 'left', 'aria-label': 'What happened, host by host' }, bar, this.#scroller);
    const right = element('div', { class: 'right' }, messageOf(this.#page.facts), this.#details.root, this.#strip.root);
    const { root: log } = this.#log;
    return [element('main', {}, left, splitter(right, 'left', 'the details'), right), splitter(log, 'top', 'the log'), log];
  }

  /** Call this when the page is in the document: lines are drawn where the text has come to stand. */
  open(): void {
    this.#drawCharts();
    this.#readUrl();
    window.addEventListener('hashchange', () => this.#readUrl());
    window.addEventListener('resize', () => this.#drawCharts());
    let width = this.#scroller.clientWidth;
    new ResizeObserver(() => {
      if (width === this.#scroller.clientWidth) return;
      width = this.#scroller.clientWidth;
      this.#draw();
    }).observe(this.#scroller);
  }

  /** @param isJump whether the browser's Back returns to the event before. Steps to a neighbour would fill its history. */
  pick(index: number, isJump = true): void {
    const isNew = isJump && index !== this.#picked;
    this.#select(index);
    this.#writeUrl(isNew);
  }

  setLevel(level: Level): void {
    if (!this.#levels.has(level)) return;
    this.#level = level;
    this.#draw();
    this.#writeUrl();
  }

  /** Selects the next or the previous event of the diagram. */
  step(by: 1 | -1): void {
    const rows = this.#level === 'everything' ? this.#log.found : this.#rows;
    const next = by === 1 ? rows.find(({ index }) => index > this.#picked) : rows.findLast(({ index }) => index < this.#picked);
    if (next !== undefined) this.pick(next.index, false);
  }

  pickCause(): void {
    const { events } = this.#page;
    const event = events.get(this.#picked);
    const [cause] = event === undefined ? [] : causesOf(events, event, 1);
    if (cause !== undefined) this.pick(cause.index);
  }

  pickFailure(): void {
    this.pick(this.#firstPick());
  }

  search(): void {
    this.#log.focus();
  }

  #firstPick(): number {
    const { facts, events } = this.#page;
    if (facts.wholeRun !== undefined) return facts.wholeRun.faults.find(({ fired }) => fired)?.event ?? 0;
    return facts.isShown ? facts.last : (facts.story?.lines.at(-1)?.index ?? events.length - 1);
  }

  /** What the URL lacks, or what this page does not have, is as in a page that was just opened. */
  #readUrl(): void {
    const state = new URLSearchParams(location.hash.slice(1));
    const entry = this.#page.entry(Number(state.get('event') || Number.NaN));
    const levels = [...this.#levels.keys()];
    this.#level = levels.find((level) => level === state.get('view')) ?? levels[0] ?? 'everything';
    this.#log.filters = state;
    this.#picked = entry?.index ?? this.#firstPick();
    this.#draw();
    this.#select(this.#picked);
    if (entry !== undefined) this.#workbench.scrollIntoView();
  }

  #writeUrl(isNew = false): void {
    const state = new URLSearchParams([['event', String(this.#picked)], ['view', this.#level], ...this.#log.filters]);
    history[isNew ? 'pushState' : 'replaceState'](null, '', `#${state}`);
  }

  #select(index: number): void {
    const has = (rows: readonly Row[]): boolean => rows.some((row) => row.index === index);
    this.#picked = index;
    this.#details.show(index);
    this.#log.pick(index);
    if (this.#level === 'beside' && !has(this.#rows)) this.#level = 'essentials';
    else if (this.#level === 'beside') return this.#beside?.pick(index);
    else if (has(this.#rows) && this.#diagram.rows === this.#rows) return this.#diagram.pick(index);
    this.#draw();
  }

  /** Goes from the overview or the history to the events of a moment. */
  #enter(index: number): void {
    if (!this.#rows.some((row) => row.index === index)) this.setLevel('everything');
    this.pick(index);
    this.#workbench.scrollIntoView();
  }

  #rowsOfLevel(): readonly Row[] {
    const { facts, events } = this.#page;
    if (this.#level === 'calls') return callRowsOf(this.#page);
    if (this.#level === 'essentials') return rowsOf(facts.story?.lines ?? [], events);
    if (this.#level === 'related') return events.all(facts.related);
    if (this.#level === 'beside') return rowsOf(facts.story?.parting?.failing ?? []);
    const { found } = this.#log;
    const place = found.findIndex(({ index }) => index >= this.#picked);
    const middle = place === -1 ? found.length : place;
    return found.slice(Math.max(0, middle - AROUND), middle + AROUND);
  }

  #draw(): void {
    for (const [level, control] of this.#levels) control.setAttribute('aria-pressed', String(level === this.#level));
    const beside = this.#level === 'beside' ? this.#beside : undefined;
    const shown = beside?.root ?? this.#diagram.root;
    if (this.#earlier.nextSibling !== shown) this.#scroller.replaceChildren(this.#earlier, shown, this.#later);
    this.#rows = this.#rowsOfLevel();
    this.#markEnds();
    const rows = withRow(this.#rows, this.#page.entry(this.#picked));
    if (beside === undefined) this.#diagram.show(rows, this.#picked);
    else beside.draw(this.#picked);
    this.#strip.draw(rows);
    this.#log.mark(this.#level === 'everything' ? [] : this.#rows);
    this.#count.textContent = beside === undefined ? `${rows.length} of ${counted(this.#page.entries.length, 'event')}` : '';
  }

  /** `Everything` has only the rows around the selected event, so each end says how many more there are. */
  #markEnds(): void {
    const found = this.#level === 'everything' ? this.#log.found : [];
    const before = Math.max(0, found.indexOf(this.#rows[0] as Row));
    const after = Math.max(0, found.length - before - this.#rows.length);
    const more = (count: number, words: string, next: Row | undefined): readonly HTMLElement[] =>
      count === 0 || next === undefined ? [] : [button({ class: 'link' }, () => this.pick(next.index), `Show ${counted(count, words)}`)];
    this.#earlier.replaceChildren(...more(before, 'earlier event', found[before - 1]));
    this.#later.replaceChildren(...more(after, 'later event', found[found.length - after]));
  }

  #drawCharts(): void {
    this.#overview?.draw();
    this.#history?.draw();
  }

  #filtered(): void {
    if (this.#level === 'everything') this.#draw();
    this.#writeUrl();
  }
}

/** Nothing led to a failure in a pass, and a run that was terminated has no story. */
function levelsOf({ wholeRun, story, calls }: PageFacts): readonly Level[] {
  if (wholeRun !== undefined) return ['everything'];
  const hasStory = story !== undefined && story.lines.length > 0;
  const has: Record<Level, boolean> = {
    calls: calls.length > 0,
    essentials: hasStory,
    related: hasStory,
    everything: true,
    beside: story?.parting !== undefined,
  };
  return (Object.keys(has) as Level[]).filter((level) => has[level]);
}

/** With the failure, if an event shows it. */
function callRowsOf({ facts, events }: OpenedPage): readonly Row[] {
  const rows = facts.calls.flatMap(({ index, isEffect }) => events.all([index]).map((event) => ({ ...event, isEffect })));
  return withRow(rows, facts.isShown ? events.get(facts.last) : undefined);
}

function headOf(facts: PageFacts, onPick: (index: number) => void): readonly HTMLElement[] {
  const head = element('div', { class: 'heading' }, summary(facts, onPick), facts.history && historyDrawing(facts.history));
  return [head, splitter(head, 'bottom', 'the summary')];
}

function legendOf({ story, spans, subject }: PageFacts): HTMLElement {
  const key = (words: string, ...colours: readonly string[]): HTMLElement =>
    element('span', {}, ...colours.map((name) => element('i', { class: name })), words);
  return element(
    'span',
    { class: 'legend' },
    element('span', { title: 'A blue time marks an event that led to the selected one' }, element('b', {}, 'blue time:'), ' a cause'),
    ...[...new Set(story?.bars.map(({ kind }) => kind))].map((kind) => key(BAR_NAMES[kind], kind)),
    spans.some(({ kind }) => kind === 'owns') ? key(`owns ${subject ?? 'the subject'}`, 'owner0', 'owner1') : undefined,
    spans.some(({ kind }) => kind === 'waits') ? key('waits for a response', 'waits') : undefined,
  );
}

function commandBar(facts: PageFacts, { again }: Commands): HTMLElement {
  const notes = settingNotes(facts.commands).map((note) => element('small', {}, note));
  return element('div', { class: 'commands' }, element('b', {}, 'Run it again'), copyable(again), ...notes);
}
