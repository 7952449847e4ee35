/** How often the user's code ran, by position in its source. V8 counts blocks in the scripts of the loader, and source maps lead back from there. */
import { Session } from 'node:inspector/promises';
import type { Profiler } from 'node:inspector';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { eachMapping, TraceMap } from '@jridgewell/trace-mapping';
import { mappedScript } from '../../src/node/loader/mapped-function.js';

/** Counts at the starts of tokens, by `positionOf`. */
export type FileCounts = Map<number, number>;
/** By the real path of the file. */
export type Counts = Map<string, FileCounts>;

/** A place of a script that has a source. */
export interface Point {
  readonly offset: number;
  readonly file: string;
  readonly position: number;
}

const COLUMNS_MAX = 2 ** 24;
export const INLINE_MAP = '//# sourceMappingURL=data:application/json;base64,';
/** esbuild maps the space before a statement in its place, and the wrapper that keeps the name of a function in place of the function. */
const BEFORE_TOKEN = /[ \t]*(?:\/\* @__PURE__ \*\/ )?(?:__name\((?!\w+, "))?/y;

/** @param line from 1 @param column from 0 */
export const positionOf = (line: number, column: number): number => line * COLUMNS_MAX + column;

export const lineStarts = (code: string): readonly number[] => [
  0,
  ...[...code.matchAll(/\r\n|[\n\r]/g)].map((end) => end.index + end[0].length),
];

/** The mapped places of code that ends with its source map, in order. */
export function pointsOf(path: string, code: string): readonly Point[] {
  const at = code.lastIndexOf(INLINE_MAP);
  if (at === -1) return [];
  const [encoded = ''] = code.slice(at + INLINE_MAP.length).split(/\s/, 1);
  const starts = lineStarts(code.slice(0, at));
  const points: Point[] = [];
  const files = new Map<string, string>();
  eachMapping(new TraceMap(Buffer.from(encoded, 'base64').toString(), pathToFileURL(path).href), (one) => {
    if (one.source === null || !one.source.startsWith('file:') || one.source.includes('/node_modules/')) return;
    const file = files.get(one.source) ?? fileURLToPath(one.source);
    files.set(one.source, file);
    BEFORE_TOKEN.lastIndex = (starts[one.generatedLine - 1] ?? at) + one.generatedColumn;
    BEFORE_TOKEN.test(code);
    points.push({ offset: BEFORE_TOKEN.lastIndex, file, position: positionOf(one.originalLine, one.originalColumn) });
  });
  return points;
}

/** The index of the first number that is not below the wanted one. */
export function firstFrom(sorted: readonly number[], wanted: number): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] as number) < wanted) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The count at any position: that of the next token on its line, or else of the one before. */
export function counterOf(counts: FileCounts): (position: number) => number {
  const positions = [...counts.keys()].sort((a, b) => a - b);
  return (position) => {
    const index = firstFrom(positions, position);
    const isOnLine = Math.floor((positions[index] ?? 0) / COLUMNS_MAX) === Math.floor(position / COLUMNS_MAX);
    return counts.get(positions[isOnLine ? index : Math.max(0, index - 1)] ?? 0) ?? 0;
  };
}

export function addCounts(sum: Counts, more: Counts): void {
  for (const [file, counts] of more) {
    const known = sum.get(file) ?? new Map<number, number>();
    sum.set(file, known);
    for (const [position, count] of counts) known.set(position, (known.get(position) ?? 0) + count);
  }
}

const pointsByScript = new Map<string, readonly Point[]>();

function countsOfScript(points: readonly Point[], { functions }: Profiler.ScriptCoverage): Counts {
  const offsets = points.map(({ offset }) => offset);
  const values = new Float64Array(points.length);
  // Ranges nest, and the innermost one holds.
  const ranges = functions.flatMap((one) => one.ranges).sort((a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset);
  for (const { startOffset, endOffset, count } of ranges)
    values.fill(count, firstFrom(offsets, startOffset), firstFrom(offsets, endOffset));
  const counts: Counts = new Map();
  points.forEach(({ file, position }, index) => {
    const known = counts.get(file) ?? new Map<number, number>();
    counts.set(file, known);
    if (!known.has(position)) known.set(position, values[index] ?? 0);
  });
  return counts;
}

/** The name of the script, if the loader has compiled it. */
export function loadedScript({ url }: Profiler.ScriptCoverage): string | undefined {
  const path = url.startsWith('file:') ? fileURLToPath(url) : url;
  return mappedScript(path) === undefined ? undefined : path;
}

/** Takes the scripts of the loader from what V8 reports. */
export function countsOf(scripts: readonly Profiler.ScriptCoverage[]): Counts {
  const sum: Counts = new Map();
  for (const script of scripts) {
    const path = loadedScript(script);
    if (path === undefined) continue;
    const points = pointsByScript.get(path) ?? pointsOf(path, mappedScript(path) ?? '');
    pointsByScript.set(path, points);
    addCounts(sum, countsOfScript(points, script));
  }
  return sum;
}

let session: Session | undefined;

/** Makes V8 count in this thread. It counts only code that is compiled afterwards. */
export async function startCounting(): Promise<void> {
  if (session !== undefined) return;
  session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
}

/** What has run since the last call. */
export async function takeCounts(): Promise<Counts> {
  return countsOf((await session?.post('Profiler.takePreciseCoverage'))?.result ?? []);
}
