/** What a program prints, as whole messages. A message of several lines may be several events. */
import type { TraceEvent } from '../../src/core/trace.js';
import { shownText } from '../plain-events.js';

const TROUBLE = /(?:error|exception)s?\b|\b(?:fail|refus|timeout|timed out|unable|cannot|fatal|warn)/i;
/** A line that is indented, or that closes an object. */
const CONTINUES = /^(?:\s|[\]})]|$)/;
const FRAME = /^\s+at /;
/** Frames of Node and of this package. */
const FOREIGN_FRAME =
  /[( ]node:|<anonymous>\)?$|kelpie-dst[\\/]dist[\\/]|[\\/]dist[\\/]runner[\\/]|[\\/]src[\\/](?:sim|simulation-api|node)[\\/]/;
/** A line that only closes an object, or a field without a value. */
const EMPTY = /^[^\p{L}\p{N}]*$|: undefined,?$/u;
const COLOURS = /\p{Cc}\[[\d;]*m/gu;
const FRAMES_MAX = 3;
const LINES_MAX = 20;
/** Of a message that is neither a warning nor an error. */
const LENGTH_MAX = 200;

export interface Output {
  readonly words: string;
  /** Whether it is a warning or an error. */
  readonly isTrouble: boolean;
  /** The further lines of a warning or an error. */
  readonly rest: readonly string[];
}

const isOnStderr = ({ details }: TraceEvent): boolean => details?.['stream'] === 'stderr';

/** Whether the event continues the message of the one before it. One call that writes to standard error prints one message. */
export const continuesOutput = (event: TraceEvent, before: TraceEvent | undefined): boolean =>
  event.text !== undefined &&
  before?.text !== undefined &&
  before.node === event.node &&
  before.at === event.at &&
  (CONTINUES.test(event.text) || (isOnStderr(event) && isOnStderr(before) && event.source === before.source));

/** Undefined for a message without letters and digits. */
export function outputOf(events: readonly TraceEvent[]): Output | undefined {
  const lines = events
    .flatMap(({ text = '', frames = [] }) => [text, ...frames])
    .flatMap((text) => text.replace(COLOURS, '').replaceAll('\t', '  ').split(/\r?\n/))
    .filter((line) => line.trim() !== '');
  if (!lines.some((line) => /[\p{L}\p{N}]/u.test(line))) return undefined;
  const [first = '', ...others] = lines;
  if (!events.some(isOnStderr) && !TROUBLE.test(first) && !others.some((line) => FRAME.test(line))) {
    const text = shownText(lines.map((line) => line.trim()).join(' '));
    return { words: `prints ${text.length <= LENGTH_MAX ? text : `${text.slice(0, LENGTH_MAX)}...`}`, isTrouble: false, rest: [] };
  }
  let frames = 0;
  const rest = others.filter((line) => (FRAME.test(line) ? !FOREIGN_FRAME.test(line) && frames++ < FRAMES_MAX : !EMPTY.test(line)));
  const omitted = rest.length > LINES_MAX ? [`and ${rest.length - LINES_MAX} more lines, which --logs prints`] : [];
  return { words: shownText(`prints ${first}`), isTrouble: true, rest: [...rest.slice(0, LINES_MAX).map(shownText), ...omitted] };
}
