/** The generated calls of a run in their order, so that a failure reads like a test that someone wrote. */
import { isCallEvent } from '../src/core/call-events.js';
import type { Micros, NodeId } from '../src/core/ports.js';
import type { Run } from '../src/core/run.js';
import type { TraceEvent } from '../src/core/trace.js';
import { plainWords } from './plain-events.js';
import { counted } from './text.js';

/** Of a case that was not shrunk, or of a callback that is called again and again. */
const LINES_MAX = 80;
const TIME_WIDTH = 12;
const ACTS: readonly string[] = ['calls.options', 'calls.call', 'calls.abort', 'calls.last-timers'];

export interface CallLine {
  /** The index of its event. */
  readonly index: number;
  readonly at: Micros;
  readonly host: NodeId;
  readonly words: string;
  /** What the code under test has done in response, such as a result or a call of a callback. */
  readonly isEffect: boolean;
}

/** Those up to the failure. Empty for a run without generated calls. */
export function callLines({ violations: [violation] }: Pick<Run, 'violations'>, trace: readonly TraceEvent[]): readonly CallLine[] {
  return trace
    .filter(({ index, body }) => isCallEvent(body) && index <= (violation?.event ?? index))
    .map((event) => ({
      index: event.index,
      at: event.at,
      host: event.node,
      words: plainWords(event),
      isEffect: !ACTS.includes(event.body.type),
    }));
}

/** Under their heading and after an empty line. Every call is shown, and of too many effects the latest. */
export function callsText(run: Pick<Run, 'violations'>, trace: readonly TraceEvent[]): readonly string[] {
  const all = callLines(run, trace);
  if (all.length === 0) return [];
  const lines = all.filter(({ isEffect }, nth) => !isEffect || nth >= all.length - LINES_MAX);
  const hosts = new Set(all.map(({ host }) => host));
  const width = Math.max(...[...hosts].map(({ length }) => length));
  const rowOf = ({ at, host, words, isEffect }: CallLine): string =>
    `${`${(at / 1_000).toFixed(1)} ms`.padStart(TIME_WIDTH)}  ${hosts.size > 1 ? `${host.padEnd(width)}  ` : ''}${isEffect ? '    ' : ''}${words}`;
  const left = all.length - lines.length;
  return ['', left === 0 ? 'The calls:' : `The calls, without ${counted(left, 'earlier result')}:`, ...lines.map(rowOf)];
}
