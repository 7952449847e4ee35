/** What the diagram draws for a story: an arrow in each row that has a peer, and bars for transactions and waits for locks. */
import type { StoryBar } from '../../story/story.js';
import type { Row } from '../story-rows.js';
import { drawing } from './dom.js';

const BAR_WIDTH = 6;
/** Between a request and its response in one row. */
const APART = 4;

interface Places {
  readonly bottom: number;
  x(host: string): number | undefined;
  y(index: number): number;
}

function arrow(from: number, to: number, y: number, kind = ''): readonly Node[] {
  const side = to > from ? 1 : -1;
  return [
    drawing('path', { class: `message ${kind}`, d: `M ${from + side * 6} ${y} H ${to - side * 9}` }),
    drawing('path', { class: 'head', d: `M ${to - side * 6} ${y} l ${-side * 7} -3.5 v 7 z` }),
  ];
}

function arrowsOf({ index, host, line }: Row, places: Places): readonly Node[] {
  const [here, there, y] = [places.x(host), places.x(line?.peer ?? host), places.y(index)];
  if (here === undefined || there === undefined || here === there) return [];
  if (line?.direction === 'both') return [...arrow(there, here, y - APART), ...arrow(here, there, y + APART, 'response')];
  return line?.direction === 'out' ? arrow(here, there, y, 'response') : arrow(there, here, y);
}

export function storyShapes(rows: readonly Row[], bars: readonly StoryBar[], places: Places): readonly Node[] {
  /** By host: where the bar of each column ends. */
  const columns = new Map<string, number[]>();
  const drawn = bars.flatMap(({ kind, host, from, to, title }) => {
    const x = places.x(host);
    if (x === undefined) return [];
    const [top, bottom] = [places.y(from), to === -1 ? places.bottom : places.y(to)];
    const ends = columns.get(host) ?? [];
    const free = ends.findIndex((end) => end < top);
    const column = free === -1 ? ends.length : free;
    ends[column] = bottom;
    columns.set(host, ends);
    const place = { x: x + 4 + column * (BAR_WIDTH + 1), width: BAR_WIDTH, y: top - APART, height: bottom - top + 2 * APART, rx: 2 };
    return [drawing('rect', { class: kind, ...place }, drawing('title', {}, title))];
  });
  return [...drawn, ...rows.flatMap((row) => arrowsOf(row, places))];
}
