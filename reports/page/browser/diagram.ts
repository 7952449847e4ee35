/** The space-time diagram: a lane for each host, time runs down, messages are arrows. Rows are text, and lines are drawn behind them. */
import { arrowsBetween, causesOf } from '../causes-shown.js';
import type { EventTable, PageEvent } from '../event-table.js';
import { havePeers, lanesOf, type Row } from '../story-rows.js';
import { storyShapes } from './story-shapes.js';
import type { PageFacts } from '../page-facts.js';
import type { Span, SpanKind } from '../spans.js';
import { roughly } from '../../../src/core/trace.js';
import { seconds } from '../times.js';
import { drawing, element } from './dom.js';
import { inOrder, kindOf } from './lanes.js';
import { laneName } from '../opened-page.js';

/** A pause between two rows that deserves a line of its own. */
const GAP_MICROS = 20_000;
/** Distance of the marker from the upper edge of its row, and of the lane's line from its left edge. */
const MARKER = { x: 16, y: 14 };
const TAIL = 26;
/** Of a label to each side, as in style.css; the failure has more. */
const LABEL_PADDING = 9;
const CHAIN_MAX = 60;
/** A click this near to the line of a lane means its host. */
const LANE_REACH = 12;
/** The details have the others. */
const REST_LINES_MAX = 6;
const OWNERS = 4;
/** More lanes are only as wide as their names, so that the last one keeps enough room for its text. */
const WIDE_LANES_MAX = 3;

const STRIKES: ReadonlySet<string> = new Set(['kill', 'crash', 'pause', 'stop']);

const WORDS_LENGTH_MAX = 240;

const cut = (words: string): string => (words.length <= WORDS_LENGTH_MAX ? words : `${words.slice(0, WORDS_LENGTH_MAX)}…`);

/** In pixels. A name wraps after a hyphen, and anywhere if it is very long. */
const narrowWidthOf = (host: string): number =>
  Math.min(
    110,
    Math.max(
      40,
      14 +
        8 *
          Math.max(
            ...laneName(host)
              .split(/(?<=-)/)
              .map(({ length }) => length),
          ),
    ),
  );

export class Diagram {
  readonly root: HTMLElement;
  rows: readonly Row[] = [];
  readonly #facts: PageFacts;
  readonly #events: EventTable;
  readonly #onPick: (index: number) => void;
  #lanes: readonly string[] = [];

  constructor(facts: PageFacts, events: EventTable, onPick: (index: number) => void) {
    this.#facts = facts;
    this.#events = events;
    this.#onPick = onPick;
    this.root = element('div', { class: 'diagram' });
  }

  /** @param lanes by default, the hosts of the rows and of the failure. */
  show(rows: readonly Row[], picked: number | undefined, lanes?: readonly string[]): void {
    const lines = rows.flatMap(({ line }) => line ?? []);
    this.rows = rows;
    const { hosts } = this.#facts;
    this.#lanes =
      lanes ??
      (havePeers(lines)
        ? [...new Set([...lanesOf(lines), ...hosts, ...rows.map(({ host }) => host)])]
        : inOrder([...rows.map(({ host }) => host), ...hosts]));
    const isNarrow = this.#lanes.length > (havePeers(lines) ? 1 : WIDE_LANES_MAX);
    const widths = this.#lanes.slice(0, -1).map(narrowWidthOf);
    this.root.classList.toggle('narrow', isNarrow);
    this.root.style.setProperty('--narrow-lanes', widths.map((width) => `minmax(${width}px, 1fr)`).join(' '));
    this.root.style.setProperty('--narrow-width', `${widths.reduce((sum, width) => sum + width, 0)}px`);
    const list = element('ol', { class: 'rows', 'aria-label': 'Events, the earliest first' });
    let before: PageEvent | undefined;
    for (const event of rows) {
      if (before !== undefined && event.at - before.at > GAP_MICROS) {
        list.append(element('li', { class: 'gap' }, element('span', {}, `${roughly(event.at - before.at)} later`)));
      }
      list.append(this.#row(event));
      before = event;
    }
    const { isShown, pending, last } = this.#facts;
    if (!isShown && pending.length > 0 && before !== undefined && before.index >= last) {
      list.append(element('li', { class: 'missing' }, element('bdi', {}, `At the end of the run, still: ${pending[0]}`)));
    }
    if (this.#facts.verdict === 'hang' && before?.index === this.#events.length - 1)
      list.append(element('li', { class: 'missing' }, 'The run hangs after this event.'));
    const hasChances = this.#facts.likelihood.length > 0;
    this.root.style.setProperty('--lanes', String(this.#lanes.length));
    this.root.style.setProperty('--chance', hasChances ? '62px' : '0px');
    this.root.replaceChildren(this.#header(hasChances), list, drawing('svg', { 'aria-hidden': 'true' }));
    this.#tighten();
    this.pick(picked);
  }

  /** Text that wraps takes the whole width that it may have. Its background would hide the lanes beside it. */
  #tighten(): void {
    const range = document.createRange();
    const labels = [...this.root.querySelectorAll<HTMLElement>('.what')];
    const widths = labels.map((label) => {
      range.selectNodeContents(label);
      return range.getBoundingClientRect().width + label.offsetWidth - label.clientWidth + 2 * LABEL_PADDING;
    });
    for (const [place, label] of labels.entries()) label.style.width = `${Math.ceil(widths[place] ?? 0) + 1}px`;
  }

  /** Marks an event and everything that led to it. */
  pick(picked: number | undefined): void {
    const event = picked === undefined ? undefined : this.#events.get(picked);
    const causes = new Set(event === undefined ? [] : causesOf(this.#events, event, CHAIN_MAX).map(({ index }) => index));
    for (const row of this.#rowElements()) {
      const index = Number(row.dataset['index']);
      row.classList.toggle('picked', index === picked);
      row.classList.toggle('cause', causes.has(index));
      row.querySelector('button')?.setAttribute('aria-pressed', String(index === picked));
    }
    this.#revealPicked();
    this.draw();
  }

  /** Scrolls only the diagram's pane. `scrollIntoView` also moves the window, away from the charts above the pane. */
  #revealPicked(): void {
    const { scrollX, scrollY } = window;
    this.root.querySelector('.row.picked .what')?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    window.scrollTo(scrollX, scrollY);
  }

  #rowElements(): readonly HTMLElement[] {
    return [...this.root.querySelectorAll<HTMLElement>('.row')];
  }

  #header(hasChances: boolean): HTMLElement {
    const { failureMicros: failedAt = -1, hasOwnHosts } = this.#facts;
    const lanes = this.#lanes.map((host) => {
      const faults = this.#facts.faults.filter(
        ({ hosts, fromMicros, toMicros }) => hosts.includes(host) && fromMicros <= failedAt && failedAt <= toMicros,
      );
      const struck =
        faults.length === 0
          ? undefined
          : element(
              'span',
              { class: 'struck', title: `Active at the failure: ${faults.map(({ label }) => label).join(', ')}` },
              `${faults.length} ${faults.length === 1 ? 'fault' : 'faults'}`,
            );
      return element(
        'div',
        {},
        element('bdi', { title: laneName(host) }, laneName(host)),
        element('small', {}, element('span', { class: 'kind' }, hasOwnHosts && host !== '' ? '' : kindOf(host)), struck),
      );
    });
    const chance = element('small', { title: 'How many runs fail that continue from here with new random choices' }, 'fails from here');
    return element(
      'div',
      { class: 'lanes' },
      element('div', {}, element('small', { title: 'Simulated time runs down' }, 'seconds ↓')),
      element('div', {}, hasChances ? chance : undefined),
      ...lanes,
    );
  }

  #row(event: Row): HTMLElement {
    const { last, isShown, witnesses } = this.#facts;
    const fails = event.index === last && isShown;
    const lane = this.#lanes.indexOf(event.host);
    const [words = '', ...further] = event.words.split('\n');
    const { request, opens, source, rest = further, notes = [], mark } = event.line ?? {};
    // The failure's own message has a pane.
    const shownRest =
      fails && this.#facts.message.length > 0 ? [] : rest.length > REST_LINES_MAX ? [...rest.slice(0, REST_LINES_MAX), '…'] : rest;
    const tag =
      request === undefined
        ? undefined
        : element('b', { class: `request request${request % OWNERS}` }, `${opens === true ? 'request ' : ''}${request}`);
    const label = element('button', { type: 'button', class: 'what' }, tag, element('bdi', {}, cut(words)));
    if (source !== undefined) label.append(' ', element('small', {}, source));
    label.append(...shownRest.map((text) => element('span', { class: 'rest code' }, element('bdi', {}, text))));
    label.append(...notes.map((note) => element('span', { class: 'note' }, element('bdi', {}, note))));
    label.setAttribute(
      'aria-label',
      `${seconds(event.at)} s, ${laneName(event.host)}: ${event.words}${fails ? '. Here the failure shows' : ''}`,
    );
    const cell = element('div', { class: event.isEffect === true ? 'cell effect' : 'cell' }, label);
    cell.style.gridColumn = `${lane + 3} / -1`;
    const chance = element('span', { class: 'chance' });
    const percent = this.#chanceAt(event.at);
    if (percent !== undefined) {
      chance.append(element('span', {}, `${percent} %`));
      chance.style.setProperty('--share', `${Math.round(percent * 0.45)}%`);
    }
    const contradicts = !fails && (witnesses.includes(event.index) || mark === 'race' || mark === 'witness');
    const kind = contradicts ? ' witness' : STRIKES.has(event.type) || mark === 'fault' ? ' strike' : event.host === '' ? ' world' : '';
    const row = element(
      'li',
      { class: `row${fails ? ' fails' : ''}${kind}`, 'data-index': event.index },
      element('span', { class: 'time' }, seconds(event.at)),
      chance,
      cell,
    );
    row.addEventListener('click', ({ target, clientX }) => {
      const host = target instanceof Node && label.contains(target) ? event.host : (this.#hostAt(clientX) ?? event.host);
      this.#onPick(host === event.host ? event.index : this.#events.nearest(event.at, host));
    });
    return row;
  }

  /** Where the line of each lane is in the window. */
  #laneXs(): readonly number[] {
    return [...this.root.querySelectorAll('.lanes > div')].slice(2).map((head) => head.getBoundingClientRect().left + MARKER.x);
  }

  #hostAt(clientX: number): string | undefined {
    return this.#lanes[this.#laneXs().findIndex((x) => Math.abs(x - clientX) <= LANE_REACH)];
  }

  /** In percent, at the latest moment that was tried before this one. */
  #chanceAt(at: number): number | undefined {
    const point = this.#facts.likelihood.filter(({ atMicros }) => atMicros <= at).at(-1);
    return point === undefined ? undefined : Math.round((100 * point.failing) / Math.max(1, point.runs));
  }

  /** Draws all lines where the rows have come to stand. */
  draw(): void {
    const svg = this.root.querySelector('svg');
    if (svg === null || this.rows.length === 0) return;
    const frame = this.root.getBoundingClientRect();
    const rows = this.#rowElements().map((row) => row.getBoundingClientRect().top - frame.top + MARKER.y);
    const heads = this.#laneXs().map((x) => x - frame.left);
    const bottom = (this.#rowElements().at(-1)?.getBoundingClientRect().bottom ?? frame.bottom) - frame.top + TAIL;
    const places = new Places(this.rows, rows, heads, this.#lanes, bottom);
    svg.setAttribute('width', String(frame.width));
    svg.setAttribute('height', String(bottom));
    const bars = (this.#facts.story?.bars ?? []).filter((bar) => places.overlaps(bar));
    svg.replaceChildren(...this.#spans(places), ...storyShapes(this.rows, bars, places), ...this.#arrows(places), ...this.#markers(places));
  }

  #spans(places: Places): readonly Node[] {
    const shown = this.#facts.spans.filter((span) => places.x(span.host) !== undefined && places.overlaps(span));
    const owners = [...new Set(shown.filter(({ kind }) => kind === 'owns').map(({ host }) => host))];
    const bar = (span: Span): Node | undefined => {
      const x = places.x(span.host) ?? 0;
      const [from, to] = [places.y(span.from), span.to === -1 ? places.bottom : places.y(span.to)];
      if (to <= from) return undefined;
      const owner = span.kind === 'owns' ? ` owner${owners.indexOf(span.host) % OWNERS}` : '';
      const { left, width } = BARS[span.kind];
      return drawing('rect', { class: `${span.kind}${owner}`, x: x + left, width, y: from, height: to - from, rx: 1 });
    };
    const order: readonly SpanKind[] = ['runs', 'waits', 'paused', 'owns'];
    const bars = order.flatMap((kind) => shown.filter((span) => span.kind === kind).map(bar));
    return [...bars.filter((one) => one !== undefined), ...this.#conflict(places, shown)];
  }

  /** Connects hosts that own the same subject at the end. */
  #conflict(places: Places, shown: readonly Span[]): readonly Node[] {
    const { last, subject } = this.#facts;
    const owners = shown.filter(({ kind, from, to }) => kind === 'owns' && from <= last && (to === -1 || to > last));
    const xs = owners.map(({ host }) => places.x(host) ?? 0).sort((a, b) => a - b);
    const [first, end] = [xs[0], xs.at(-1)];
    if (first === undefined || end === undefined || first === end) return [];
    const y = places.bottom - 8;
    return [
      drawing('line', { class: 'conflict', x1: first - 7, x2: end - 7, y1: y, y2: y }),
      drawing('text', { class: 'conflict', x: first + 12, y: y - 5 }, `${xs.length === 2 ? 'both' : 'all'} own ${subject ?? 'it'}`),
    ];
  }

  #arrows(places: Places): readonly Node[] {
    return arrowsBetween(this.#events, this.rows).flatMap(({ from, to }) => {
      const [x0, x1] = [places.x(from.host) ?? 0, places.x(to.host) ?? 0];
      const [y0, y1] = [places.y(from.index), places.y(to.index)];
      const side = x1 > x0 ? 1 : -1;
      const bend = `M ${x0} ${y0} C ${x0 + side * 8} ${y1 - 4}, ${x0 + side * 20} ${y1}, ${x0 + side * 40} ${y1} L ${x1 - side * 9} ${y1}`;
      const head = `M ${x1 - side * 6} ${y1} l ${-side * 8} -4 v 8 z`;
      return [drawing('path', { class: 'message', d: bend }), drawing('path', { class: 'head', d: head })];
    });
  }

  #markers(places: Places): readonly Node[] {
    return this.rows.flatMap((event) => {
      const [x, y] = [places.x(event.host) ?? 0, places.y(event.index)];
      const fails = event.index === this.#facts.last && this.#facts.isShown;
      if (fails || event.type === 'kill' || event.type === 'crash') {
        const r = fails ? 7 : 5;
        const cross = `M ${x - r} ${y - r} l ${2 * r} ${2 * r} m 0 ${-2 * r} l ${-2 * r} ${2 * r}`;
        return [
          drawing('circle', { class: 'behind', cx: x, cy: y, r: r + 2 }),
          drawing('path', { class: `cross${fails ? ' fails' : ''}`, d: cross }),
        ];
      }
      if (event.type === 'boot')
        return [drawing('path', { class: 'start', d: `M ${x - 6} ${y + 5} L ${x} ${y - 6} L ${x + 6} ${y + 5} z` })];
      return [drawing('circle', { class: 'event', cx: x, cy: y, r: 4.5 })];
    });
  }
}

const BARS: Readonly<Record<SpanKind, { readonly left: number; readonly width: number }>> = {
  runs: { left: -1, width: 2 },
  waits: { left: -2.5, width: 5 },
  paused: { left: -2.5, width: 5 },
  owns: { left: -11, width: 7 },
};

/** Where hosts and events stand in the drawing. */
class Places {
  readonly bottom: number;
  readonly #rows: readonly PageEvent[];
  readonly #ys: readonly number[];
  readonly #xs: ReadonlyMap<string, number>;

  constructor(rows: readonly PageEvent[], ys: readonly number[], xs: readonly number[], lanes: readonly string[], bottom: number) {
    this.#rows = rows;
    this.#ys = ys;
    this.#xs = new Map(lanes.map((host, lane) => [host, xs[lane] ?? 0]));
    this.bottom = bottom;
  }

  x(host: string): number | undefined {
    return this.#xs.get(host);
  }

  /** The row of an event, or the middle between the rows before and after it. */
  y(index: number): number {
    const after = this.#rows.findIndex((row) => row.index >= index);
    if (after === -1) return this.bottom - TAIL / 2;
    const y = this.#ys[after] ?? 0;
    if (this.#rows[after]?.index === index) return y;
    return after === 0 ? y - MARKER.y : (y + (this.#ys[after - 1] ?? y)) / 2;
  }

  overlaps({ from, to }: Pick<Span, 'from' | 'to'>): boolean {
    return from <= (this.#rows.at(-1)?.index ?? -1) && (to === -1 || to >= (this.#rows[0]?.index ?? 0));
  }
}
