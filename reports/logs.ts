/** The output of all hosts in the order of the run, with their starts and ends between the lines. */
import type { TraceEvent } from '../src/core/trace.js';
import { plainWords } from './plain-events.js';
import { clockTime, printable } from './text.js';

const OF_PROCESSES: ReadonlySet<string> = new Set(['boot', 'kill', 'crash', 'exit', 'stop', 'pause', 'resume']);
/** Colours, which `printable` would turn into noise. */
const STYLE = /\p{Cc}\[[\d;]*m/gu;

function linesOf(event: TraceEvent): readonly string[] {
  const { text, frames = [] } = event;
  if (text === undefined) return [`-- ${plainWords(event)}`];
  return [text, ...frames].flatMap((printed) => printed.replace(STYLE, '').replaceAll('\t', '  ').split(/\r?\n/));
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
