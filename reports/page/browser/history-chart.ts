/** The history of a workload, as in Jepsen: a timeline of each client's operations, and below it their latency, with the faults shaded. */
import type { Micros } from '../../../src/core/ports.js';
import { roughly } from '../../../src/core/trace.js';
import { episodeText } from '../../overview/timeline.js';
import { counted } from '../../text.js';
import type { HistoryOperation, WorkloadHistory } from '../workload-history.js';
import { button, drawing, element } from './dom.js';
import { LETTER, type Period, ticksOf } from './time-axis.js';

const LEFT = 200;
const RIGHT = 24;
const FAULT_ROW = 16;
const LANE = 22;
const GAP = 22;
const PLOT = 150;
const AXIS = 22;
const WIDTH_MIN = 700;
/** An operation that takes no simulated time is drawn at this latency, since the scale is logarithmic. */
const LATENCY_MICROS_MIN = 100;
const OUTCOMES = ['ok', 'failed', 'unknown'] as const;

const latencyOf = ({ fromMicros, toMicros }: HistoryOperation): Micros => Math.max(LATENCY_MICROS_MIN, toMicros - fromMicros);
const titled = (text: string): SVGTitleElement => drawing('title', {}, text);
const titleOf = ({ client, words, fromMicros, toMicros }: HistoryOperation): SVGTitleElement =>
  titled(`${client}: ${words}, after ${roughly(toMicros - fromMicros)}`);

export class HistoryChart {
  readonly root: HTMLElement;
  readonly #history: WorkloadHistory;
  readonly #marked: readonly number[];
  readonly #chart = element('div', { class: 'history-chart' });
  readonly #zooms: readonly (readonly [Period, HTMLButtonElement])[];
  #period: Period;
  #width = 0;

  /** @param marked the events of the operations that show the failure. */
  constructor(history: WorkloadHistory, marked: readonly number[], onPick: (index: number) => void) {
    this.#history = history;
    this.#marked = marked;
    this.#period = [0, Math.max(1, history.endMicros)];
    const periods = [['The whole run', this.#period] as const, ...workingPeriod(history)];
    this.#zooms = periods.map(([name, period]) => [period, button({}, () => this.draw(period), name)]);
    this.#chart.addEventListener('click', ({ target }) => {
      const event = target instanceof Element ? target.closest<SVGElement>('[data-event]')?.dataset['event'] : undefined;
      if (event !== undefined) onPick(Number(event));
    });
    const { operations, omitted, faults } = history;
    const key = (name: string, text: string): HTMLElement => element('span', {}, element('i', { class: name }), text);
    const legend = element(
      'span',
      { class: 'legend' },
      ...OUTCOMES.map((name) => key(name, `${operations.filter(({ outcome }) => outcome === name).length} ${name}`)),
      faults.length === 0 ? undefined : key('shade', 'a fault is active'),
      operations.some(({ event }) => marked.includes(event)) ? key('marked', 'shows the failure') : undefined,
      omitted === 0 ? undefined : element('span', {}, `${counted(omitted, 'later operation')} not shown`),
    );
    const zooms = element('span', { class: 'levels', role: 'group', 'aria-label': 'Period' }, ...this.#zooms.map(([, control]) => control));
    this.root = element(
      'section',
      { class: 'workload', 'aria-label': 'The history of the workload' },
      element('div', { class: 'bar' }, element('h2', {}, 'History'), zooms, legend),
      this.#chart,
    );
  }

  /** Call this when it is in the document, and when the window has another width. */
  draw(period = this.#period): void {
    this.#period = period;
    this.#width = Math.max(WIDTH_MIN, this.#chart.clientWidth);
    for (const [own, control] of this.#zooms) control.setAttribute('aria-pressed', String(own === period));
    const isInside = ({ fromMicros, toMicros }: { fromMicros: Micros; toMicros: Micros }): boolean =>
      toMicros >= period[0] && fromMicros <= period[1];
    const operations = this.#history.operations.filter(isInside);
    const faults = this.#history.faults.filter(isInside);
    const ids = [...new Set(faults.map(({ id }) => id))];
    const clients = clientsOf(operations);
    const lanesTop = ids.length * FAULT_ROW + 4;
    const plotTop = lanesTop + clients.length * LANE + GAP;
    const bottom = plotTop + PLOT;
    const shades = faults.flatMap((fault) => [
      this.#box(fault, { class: 'shade', y: lanesTop, height: bottom - lanesTop }),
      this.#box(
        fault,
        { class: 'episode', y: ids.indexOf(fault.id) * FAULT_ROW + 2, height: FAULT_ROW - 4, 'data-event': fault.event },
        titled(episodeText(fault)),
      ),
    ]);
    const ticks = ticksOf(period).flatMap((micros) => [
      drawing('line', { class: 'rule', x1: this.#x(micros), x2: this.#x(micros), y1: 0, y2: bottom + 3 }),
      drawing('text', { x: this.#x(micros), y: bottom + 15, 'text-anchor': 'middle' }, `${micros / 1_000_000} s`),
    ]);
    this.#chart.replaceChildren(
      drawing(
        'svg',
        {
          width: this.#width,
          height: bottom + AXIS,
          role: 'img',
          'aria-label': 'The operations of each client, and their latency over time',
        },
        ...ticks,
        ...shades,
        ...ids.map((id, place) => drawing('text', { class: 'fault-name', x: 0, y: place * FAULT_ROW + 12 }, id)),
        ...clients.flatMap((client, place) => this.#lane(client, operations, lanesTop + place * LANE)),
        ...this.#latencies(operations, plotTop),
      ),
    );
  }

  #x(micros: Micros): number {
    const [from, to] = this.#period;
    return LEFT + ((this.#width - LEFT - RIGHT) * (Math.min(Math.max(micros, from), to) - from)) / (to - from);
  }

  #box(
    time: { readonly fromMicros: Micros; readonly toMicros: Micros },
    attributes: Readonly<Record<string, string | number>>,
    title?: Node,
  ): SVGElement {
    const x = this.#x(time.fromMicros);
    return drawing('rect', { ...attributes, x, width: Math.max(4, this.#x(time.toMicros) - x) }, title);
  }

  #attributesOf({ outcome, event }: HistoryOperation, shape: string): Readonly<Record<string, string | number>> {
    return { class: `${shape} ${outcome}${this.#marked.includes(event) ? ' marked' : ''}`, 'data-event': event };
  }

  #lane(client: string, operations: readonly HistoryOperation[], y: number): readonly SVGElement[] {
    const bars = operations
      .filter((operation) => operation.client === client)
      .flatMap((operation) => {
        const { text, fromMicros, toMicros } = operation;
        const fits = this.#x(toMicros) - this.#x(fromMicros) > text.length * LETTER + 6;
        return [
          this.#box(operation, { ...this.#attributesOf(operation, 'call'), y: y + 4, height: LANE - 8 }, titleOf(operation)),
          ...(fits ? [drawing('text', { class: 'call-name', x: this.#x(fromMicros) + 4, y: y + 15 }, text)] : []),
        ];
      });
    return [
      drawing('line', { class: 'rule', x1: 0, x2: this.#width, y1: y, y2: y }),
      drawing('text', { class: 'name', x: 0, y: y + 16 }, client),
      ...bars,
    ];
  }

  /** A point for each operation at the time of its call, on a scale of whole powers of ten. */
  #latencies(operations: readonly HistoryOperation[], top: number): readonly SVGElement[] {
    const powers = this.#history.operations.map((operation) => Math.log10(latencyOf(operation)));
    const lowest = Math.floor(Math.min(...powers));
    const highest = Math.floor(Math.max(...powers)) + 1;
    const yOf = (micros: Micros): number => top + (PLOT * (highest - Math.log10(micros))) / (highest - lowest);
    const levels = Array.from({ length: highest - lowest + 1 }, (_, nth) => 10 ** (lowest + nth));
    return [
      drawing('text', { class: 'name', x: 0, y: top + PLOT / 2 }, 'latency'),
      ...levels.flatMap((micros) => [
        drawing('line', { class: 'rule', x1: LEFT, x2: this.#width - RIGHT, y1: yOf(micros), y2: yOf(micros) }),
        drawing('text', { x: LEFT - 8, y: yOf(micros) + 4, 'text-anchor': 'end' }, roughly(micros)),
      ]),
      ...operations.map((operation) => {
        const place = { cx: this.#x(operation.fromMicros), cy: yOf(latencyOf(operation)), r: 3.5 };
        return drawing('circle', { ...this.#attributesOf(operation, 'point'), ...place }, titleOf(operation));
      }),
    ];
  }
}

const numberOf = (client: string): number => Number(/\d+$/.exec(client)?.[0]);

/** The setup comes first and the final reads last, as in time. Between them are the numbered clients. */
const clientsOf = (operations: readonly HistoryOperation[]): readonly string[] =>
  [...new Set(operations.map(({ client }) => client))].sort((a, b) => numberOf(a) - numberOf(b) || 0);

/** The final reads may be repeated for much longer than the numbered clients work. */
function workingPeriod({ operations }: WorkloadHistory): readonly (readonly [string, Period])[] {
  const own = operations.filter(({ client }) => numberOf(client) > 0);
  const from = Math.min(...own.map(({ fromMicros }) => fromMicros));
  const to = Math.max(...own.map(({ toMicros }) => toMicros));
  return to > from ? [['While the clients work', [from, to]]] : [];
}
