/** The output of all hosts in the order of the run, with their starts and ends between the lines. */
import type { Printed } from '../src/core/printed-output.js';
import type { TraceEvent } from '../src/core/trace.js';
import { masked } from './credentials.js';
import { plainWords } from './plain-events.js';
import { clockTime, grouped, printable } from './text.js';

const OF_PROCESSES: ReadonlySet<string> = new Set(['boot', 'kill', 'crash', 'exit', 'stop', 'pause', 'resume']);
/** Colours, which `printable` would turn into noise. */
const STYLE = /\p{Cc}\[[\d;]*m/gu;

/** Of a failing run, whose report must stay in view. */
const LAST_LINES = 10;

const split = (printed: string): readonly string[] => printed.replace(STYLE, '').replaceAll('\t', '  ').split(/\r?\n/);

/** Each line after the name of its host. */
export const outputLines = (output: readonly Printed[]): readonly string[] =>
  output.flatMap(({ node, text }) => split(masked(text)).map((line) => printable(`[${node}] ${line}`)));

/** @param whereAll says how to see the lines that are left out */
export const lastLines = (lines: readonly string[], whereAll: string): readonly string[] =>
  lines.length <= LAST_LINES + 1
    ? lines
    : [`The last ${LAST_LINES} of ${grouped(lines.length)} lines that hosts printed; ${whereAll}:`, ...lines.slice(-LAST_LINES)];

function linesOf(event: TraceEvent): readonly string[] {
  const { text, frames = [] } = event;
  if (text === undefined) return [`-- ${plainWords(event)}`];
  return [text, ...frames].flatMap(split);
}

const withUnfinishedLines = (event: TraceEvent): readonly TraceEvent[] => [
  event,
  ...(event.unfinishedLines ?? []).map((line) => ({ ...event, ...line, frames: undefined })),
];

export function logsText(recorded: readonly TraceEvent[]): string {
  const trace = recorded.flatMap(withUnfinishedLines);
  const printing = new Set(trace.filter(({ text }) => text !== undefined).map(({ node }) => node));
  if (printing.size === 0)
    return `\n${trace.length === 0 ? 'The run did not come to its end, so its output is lost.' : 'No host printed anything.'}\n`;
  const events = trace.filter(({ node, text, body }) => text !== undefined || (printing.has(node) && OF_PROCESSES.has(body.type)));
  const width = Math.max(...[...printing].map((node) => node.length));
  const lines = events.flatMap((event) =>
    linesOf(event).map((line) => printable(`${clockTime(event.at).padStart(12)} s  ${event.node.padEnd(width)}  ${line}`)),
  );
  return `\n${lines.join('\n')}\n`;
}
