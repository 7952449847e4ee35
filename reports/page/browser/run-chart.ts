/** The whole run over time: its phases, a row for each fault, and a lane for each host. A click opens a moment, and a drag zooms in. */
import type { Micros } from '../../../src/core/ports.js';
import { roughly } from '../../../src/core/trace.js';
import type { Moment } from '../../overview/overview.js';
import { OUTCOME_WORDS } from '../../overview/sentences.js';
import { episodeText, hostsText } from '../../overview/timeline.js';
import type { EventTable } from '../event-table.js';
import type { Span } from '../spans.js';
import type { WholeRun } from '../whole-run.js';
import { drawing, element } from './dom.js';
import { inOrder, kindOf } from './lanes.js';
import { LETTER, type Period, ticksOf } from './time-axis.js';

const LEFT = 200;
const RIGHT = 14;
const PHASES = 24;
const AXIS = 22;
const FAULT_ROW = 17;
const LANE = 25;
const HOSTS_MAX = 40;
const NAME_LENGTH_MAX = 30;
/** Bars that are shorter than a label of this length often overlap, so they get none. */
const LABEL_LENGTH_MIN = 9;
/** A shorter drag is a click. */
const DRAG_MIN = 6;

const PHASE_NAMES: Readonly<Record<string, string>> = { chaos: 'under faults', heal: 'recovery', verify: 'final checks' };

/** The symbols of moments, around the point 0 0. The legend draws them too. */
export const SYMBOLS = {
  death: 'M -5 -5 L 5 5 M 5 -5 L -5 5',
  stop: 'M -4 -4 H 4 V 4 H -4 Z',
  restart: 'M -4 -6 L 6 0 L -4 6 Z',
  takeover: 'M 0 -6 L 6 0 L 0 6 L -6 0 Z',
  recovery: 'M -4 0 A 4 4 0 1 0 4 0 A 4 4 0 1 0 -4 0',
  pause: 'M -2.5 -5 V 5 M 2.5 -5 V 5',
} as const satisfies Partial<Record<Moment['kind'], string>>;

const titled = (text: string): SVGTitleElement => drawing('title', {}, text);
const cut = (name: string): string => (name.length > NAME_LENGTH_MAX ? `${name.slice(0, NAME_LENGTH_MAX - 1)}…` : name);

export class RunChart {
  readonly root = element('div', { class: 'run-chart' });
  readonly #run: WholeRun;
  readonly #spans: readonly Span[];
  readonly #events: EventTable;
  #period: Period;
  #width = 0;
  /** The top of each host's lane. */
  #lanes = new Map<string, number>();

  constructor(
    run: WholeRun,
    spans: readonly Span[],
    events: EventTable,
    onPick: (index: number) => void,
    onZoom: (period: Period) => void,
  ) {
    this.#run = run;
    this.#spans = spans;
    this.#events = events;
    this.#period = [0, Math.max(1, run.endMicros)];
    let down: number | undefined;
    this.root.addEventListener('pointerdown', ({ clientX }) => {
      down = clientX;
    });
    this.root.addEventListener('pointerup', ({ clientX, clientY, target }) => {
      const from = down ?? clientX;
      down = undefined;
      const begin = this.#microsAt(Math.min(from, clientX));
      const end = this.#microsAt(Math.max(from, clientX));
      if (Math.abs(clientX - from) >= DRAG_MIN && end - begin >= 1) return onZoom([begin, end]);
      const marked = target instanceof Element ? target.closest('[data-event]')?.getAttribute('data-event') : undefined;
      onPick(marked === undefined || marked === null ? events.nearest(begin, this.#hostAt(clientY)) : Number(marked));
    });
  }

  draw(period = this.#period): void {
    this.#period = period;
    this.#width = Math.max(700, this.root.clientWidth);
    const faultIds = [...new Set(this.#run.faults.filter(({ fired }) => fired).map(({ id }) => id))];
    const hosts = this.#hosts();
    const top = PHASES + faultIds.length * FAULT_ROW + (faultIds.length === 0 ? 0 : 6);
    this.#lanes = new Map(hosts.map((host, place) => [host, top + place * LANE]));
    const bottom = top + hosts.length * LANE;
    const label = `The run from ${roughly(period[0])} to ${roughly(period[1])}: faults, and a lane for each host`;
    this.root.replaceChildren(
      drawing(
        'svg',
        { width: this.#width, height: bottom + AXIS, role: 'img', 'aria-label': label },
        ...hosts.flatMap((host) => this.#lane(host)),
        ...this.#axis(bottom),
        ...this.#phases(bottom),
        ...faultIds.flatMap((id, place) => this.#faultRow(id, PHASES + place * FAULT_ROW)),
        ...this.#lives(),
        ...this.#operations(),
        ...this.#moments(),
      ),
    );
  }

  /** Servers first, because faults strike them. */
  #hosts(): readonly string[] {
    const hosts = inOrder(this.#run.hosts);
    return hosts.toSorted((a, b) => Number(kindOf(b) === 'server') - Number(kindOf(a) === 'server')).slice(0, HOSTS_MAX);
  }

  #x(micros: Micros): number {
    const [from, to] = this.#period;
    return LEFT + ((this.#width - LEFT - RIGHT) * (Math.min(Math.max(micros, from), to) - from)) / (to - from);
  }

  #hostAt(clientY: number): string | undefined {
    const y = clientY - this.root.getBoundingClientRect().top;
    return [...this.#lanes].find(([, top]) => y >= top && y < top + LANE)?.[0];
  }

  #microsAt(clientX: number): Micros {
    const [from, to] = this.#period;
    const share = (clientX - this.root.getBoundingClientRect().left + this.root.scrollLeft - LEFT) / (this.#width - LEFT - RIGHT);
    return Math.round(from + (to - from) * Math.min(Math.max(share, 0), 1));
  }

  /** Nothing if it lies outside of the period. Otherwise it is wide enough to be seen. */
  #box(
    [from, to]: Period,
    y: number,
    height: number,
    attributes: Readonly<Record<string, string | number>>,
    title: string,
  ): readonly SVGElement[] {
    if (to < this.#period[0] || from > this.#period[1]) return [];
    const x = this.#x(from);
    return [drawing('rect', { ...attributes, x, y, width: Math.max(3, this.#x(to) - x), height }, titled(title))];
  }

  /** A label inside of a period, if it fits. */
  #inside([from, to]: Period, y: number, text: string, name: string): readonly SVGElement[] {
    return this.#x(to) - this.#x(from) < text.length * LETTER + 6 ? [] : [drawing('text', { class: name, x: this.#x(from) + 4, y }, text)];
  }

  #lane(host: string): readonly SVGElement[] {
    const y = this.#lanes.get(host) ?? 0;
    const name = drawing('text', { class: 'name', x: 0, y: y + 17 }, cut(host), drawing('tspan', { dx: 6 }, kindOf(host)), titled(host));
    return [drawing('line', { class: 'rule', x1: 0, x2: this.#width, y1: y, y2: y }), name];
  }

  #axis(bottom: number): readonly SVGElement[] {
    return [
      drawing('text', { x: 0, y: bottom + 15 }, 'simulated time'),
      ...ticksOf(this.#period).flatMap((micros) => [
        drawing('line', { class: 'rule', x1: this.#x(micros), x2: this.#x(micros), y1: PHASES, y2: bottom + 3 }),
        drawing('text', { x: this.#x(micros), y: bottom + 15, 'text-anchor': 'middle' }, `${micros / 1_000_000} s`),
      ]),
    ];
  }

  #phases(bottom: number): readonly SVGElement[] {
    const phases = this.#run.moments.filter(({ kind }) => kind === 'phase');
    return phases.flatMap(({ atMicros, words, event, phase = '' }, place) => {
      const period: Period = [atMicros, phases[place + 1]?.atMicros ?? atMicros];
      if (period[1] <= Math.max(atMicros, this.#period[0]) || atMicros > this.#period[1]) return [];
      const x = this.#x(atMicros);
      return [
        ...this.#box(period, 0, PHASES - 5, { class: 'phase', 'data-event': event }, words),
        ...(atMicros < this.#period[0] ? [] : [drawing('line', { class: 'border', x1: x, x2: x, y1: 0, y2: bottom })]),
        ...this.#inside(period, 14, PHASE_NAMES[phase] ?? words, 'phase-name'),
      ];
    });
  }

  #faultRow(id: string, y: number): readonly SVGElement[] {
    const episodes = this.#run.faults.filter((fault) => fault.id === id);
    const shapes = episodes.flatMap((fault) => {
      const period: Period = [fault.fromMicros, fault.toMicros];
      const title = episodeText(fault);
      const marked = { 'data-event': fault.event };
      const isAlone = episodes.every((other) => other === fault || other.toMicros < period[0] || other.fromMicros > period[1]);
      const lanes = fault.hosts.flatMap((host) => this.#lanes.get(host) ?? []);
      return [
        ...this.#box(period, y + 1, FAULT_ROW - 3, { class: 'active', ...marked }, title),
        ...(isAlone ? this.#inside(period, y + 12, hostsText(fault.hosts), 'targets') : []),
        ...lanes.flatMap((top) => this.#box(period, top + 1, LANE - 1, { class: 'struck' }, title)),
      ];
    });
    return [drawing('text', { class: 'fault-name', x: 0, y: y + 12 }, cut(id), titled(id)), ...shapes];
  }

  /** When each host ran, and when it was down between two incarnations. */
  #lives(): readonly SVGElement[] {
    const atOf = (index: number): Micros => this.#events.get(index)?.at ?? this.#run.endMicros;
    return [...this.#lanes].flatMap(([host, y]) => {
      const lives = this.#spans.filter((span) => span.kind === 'runs' && span.host === host);
      return lives.flatMap(({ from, to, killed }, place) => [
        ...this.#box([atOf(from), atOf(to)], y + 12, 2, { class: 'life' }, `${host} runs`),
        ...(killed === true
          ? this.#box([atOf(to), atOf(lives[place + 1]?.from ?? -1)], y + 9, 8, { class: 'down', 'data-event': to }, `${host} is down`)
          : []),
      ]);
    });
  }

  #operations(): readonly SVGElement[] {
    // The short ones are drawn last, so that they can be seen and clicked.
    const bars = this.#run.bars.toSorted((a, b) => b.toMicros - b.fromMicros - (a.toMicros - a.fromMicros));
    return bars.flatMap(({ host, kind, event, fromMicros, toMicros, outcome }) => {
      const y = this.#lanes.get(host);
      if (y === undefined) return [];
      const title = `${host}: ${kind}, ${OUTCOME_WORDS[outcome]} after ${roughly(toMicros - fromMicros)}`;
      const period: Period = [fromMicros, toMicros];
      return [
        ...this.#box(period, y + 6, 14, { class: `request ${outcome}`, 'data-event': event }, title),
        ...this.#inside(period, y + 17, kind.padEnd(LABEL_LENGTH_MIN), 'operation-name'),
      ];
    });
  }

  #moments(): readonly SVGElement[] {
    const isFirst = ({ kind }: Moment): number => Number(kind === 'recovery');
    return this.#run.moments
      .toSorted((a, b) => isFirst(b) - isFirst(a))
      .flatMap(({ kind, host, atMicros, words, event }) => {
        const y = this.#lanes.get(host);
        if (kind === 'phase' || y === undefined || atMicros < this.#period[0] || atMicros > this.#period[1]) return [];
        const place = `translate(${this.#x(atMicros)} ${y + 13})`;
        return [
          drawing('path', { class: `symbol ${kind}`, d: SYMBOLS[kind], transform: place, 'data-event': event }, titled(`${host} ${words}`)),
        ];
      });
  }
}
