/** The whole run at its true scale: incarnations of each host, faults, and how likely the failure was from each moment on. */
import type { EventTable, PageEvent } from '../event-table.js';
import type { PageFacts } from '../page-facts.js';
import { roughly } from '../../../src/core/trace.js';
import { drawing, element } from './dom.js';
import { inOrder, kindOf } from './lanes.js';

const LEFT = 84;
const RIGHT = 10;
const LINE = 13;
const CURVE = 34;
/** More lines would leave no room for the diagram. */
const HOSTS_MAX = 8;

export class Strip {
  readonly root: HTMLElement;
  readonly #facts: PageFacts;
  readonly #events: EventTable;
  readonly #endMicros: number;

  constructor(facts: PageFacts, events: EventTable, onPick: (index: number) => void) {
    this.#facts = facts;
    this.#events = events;
    this.#endMicros = Math.max(1, facts.endMicros);
    this.root = element('div', { class: 'strip' });
    this.root.addEventListener('click', ({ clientX, clientY }) => {
      const { left, top, width } = (this.root.firstElementChild ?? this.root).getBoundingClientRect();
      const host = this.#hosts()[Math.round((clientY - top - this.#firstLineY()) / LINE)];
      onPick(this.#events.nearest(((clientX - left - LEFT) / (width - LEFT - RIGHT)) * this.#endMicros, host));
    });
  }

  #firstLineY(): number {
    return (this.#facts.likelihood.length === 0 ? 0 : CURVE) + 10;
  }

  /** @param shown the events of the diagram, which the strip frames. */
  draw(shown: readonly PageEvent[]): void {
    const width = Math.max(200, this.root.clientWidth);
    const x = (micros: number): number => LEFT + ((width - LEFT - RIGHT) * Math.min(micros, this.#endMicros)) / this.#endMicros;
    const { spans, failureMicros } = this.#facts;
    const hosts = this.#hosts();
    const hidden = this.#allHosts().length - hosts.length;
    const height = this.#firstLineY() + hosts.length * LINE + 12;
    const lines = hosts.flatMap((host, place) => {
      const y = this.#firstLineY() + place * LINE;
      const faults = this.#facts.faults
        .filter((fault) => fault.hosts.includes(host))
        .map(({ label, fromMicros, toMicros, needed }) =>
          drawing(
            'rect',
            {
              class: `fault${needed === true ? ' needed' : ''}`,
              x: x(fromMicros),
              width: Math.max(2, x(toMicros) - x(fromMicros)),
              y: y - 5,
              height: LINE - 1,
            },
            drawing('title', {}, label),
          ),
        );
      const lives = spans
        .filter((span) => span.kind === 'runs' && span.host === host)
        .flatMap(({ from, to, killed }) => {
          const [begin, end] = [x(this.#at(from)), to === -1 ? x(this.#endMicros) : x(this.#at(to))];
          const line = drawing('line', { class: 'life', x1: begin, x2: end, y1: y, y2: y });
          return killed === true ? [line, drawing('path', { class: 'cross', d: `M ${end - 3} ${y - 3} l 6 6 m 0 -6 l -6 6` })] : [line];
        });
      return [...faults, ...lives, drawing('text', { x: 0, y: y + 4 }, host.length > 12 ? `${host.slice(0, 11)}…` : host)];
    });
    const [first, last] = [shown[0], shown.at(-1)];
    const frame =
      first === undefined || last === undefined
        ? []
        : [
            drawing('rect', {
              class: 'frame',
              x: x(first.at) - 2,
              width: Math.max(5, x(last.at) - x(first.at) + 4),
              y: 1,
              height: height - 16,
              rx: 3,
            }),
          ];
    const caption = `the whole run${this.#facts.faults.some((fault) => fault.hosts.length > 0) ? ', with faults shaded' : ''}`;
    this.root.replaceChildren(
      drawing(
        'svg',
        {
          width,
          height,
          role: 'img',
          'aria-label': `The whole run of ${roughly(this.#endMicros)}: hosts, faults${failureMicros === undefined ? '' : ' and the failure'}`,
        },
        ...this.#curve(x),
        ...lines,
        ...frame,
        failureMicros === undefined
          ? undefined
          : drawing('line', { class: 'failure', x1: x(failureMicros), x2: x(failureMicros), y1: 0, y2: height - 14 }),
        hidden === 0 ? undefined : drawing('text', { x: 0, y: height - 2 }, `and ${hidden} more`),
        drawing('text', { x: LEFT, y: height - 2 }, '0 s'),
        drawing('text', { x: LEFT + (width - LEFT) / 2, y: height - 2, 'text-anchor': 'middle' }, caption),
        drawing('text', { x: width - RIGHT, y: height - 2, 'text-anchor': 'end' }, roughly(this.#endMicros)),
      ),
    );
  }

  #hosts(): readonly string[] {
    return this.#allHosts().slice(0, HOSTS_MAX);
  }

  /** Servers where the run has some: clients are many, and nothing strikes them. */
  #allHosts(): readonly string[] {
    const hosts = inOrder(this.#facts.spans.filter(({ kind }) => kind === 'runs').map(({ host }) => host));
    const servers = this.#facts.hasOwnHosts ? [] : hosts.filter((host) => kindOf(host) === 'server');
    return servers.length > 0 ? servers : hosts;
  }

  #at(index: number): number {
    return this.#events.get(index)?.at ?? this.#endMicros;
  }

  #curve(x: (micros: number) => number): readonly Node[] {
    const points = this.#facts.likelihood;
    const [first] = points;
    if (first === undefined) return [];
    const y = ({ failing, runs }: (typeof points)[number]): number => CURVE - (failing / Math.max(1, runs)) * (CURVE - 4);
    const steps = points.map((point, place) => `L ${x(point.atMicros)} ${y(point)} H ${x(points[place + 1]?.atMicros ?? this.#endMicros)}`);
    return [
      drawing('path', { class: 'curve', d: `M ${x(first.atMicros)} ${CURVE} ${steps.join(' ')} V ${CURVE} z` }),
      drawing('text', { x: 0, y: 13 }, 'fails from'),
      drawing('text', { x: 0, y: 26 }, 'here, 0–100 %'),
    ];
  }
}
