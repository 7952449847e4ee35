/** Events in plain words, one sentence each. The sentence of a type stands beside the type. */
import { describing, meaningOf } from '../src/core/event-descriptions.js';
import { type TraceEvent, WORLD_SENTENCES } from '../src/core/trace.js';
import { maskedInEvent } from './credentials.js';
import { fieldsOf, printableLines } from './text.js';

const WORLD_EVENTS = describing(WORLD_SENTENCES);

const ERROR_LENGTH_MAX = 1_000;
const ERROR_BEGINNING = 40;

/** Text of a program for a report, with its line ends. */
export const shownLines = (text: string): string => printableLines(maskedInEvent(text).replace(/(?:\r?\n)+$/, ''));

/** Where a report has only one line, a line end is written as in source code. */
const onOneLine = (lines: string): string => lines.replaceAll('\n', '\\n');

/** Text of a program for one line of a report. */
export const shownText = (text: string): string => onOneLine(shownLines(text));

/** An event of HTTP, SQL or Redis in the words of its protocol. */
function protocolWords({ body, observed }: TraceEvent): string | undefined {
  if (observed?.request === undefined) return undefined;
  const { request, result = '' } = observed;
  const exchange = result === '' ? request : `${request} -> ${result}`;
  if (body.type === 'send' && 'to' in body) return `responds to ${String(body.to)}: ${exchange}`;
  if (body.type === 'request' && 'to' in body) return `sends to ${String(body.to)}: ${request}`;
  if (body.type === 'answer' && 'from' in body) return `gets the response of ${String(body.from)}: ${exchange}`;
  if (body.type !== 'handle' || !('from' in body) || request === '') return undefined;
  const transaction = 'transaction' in body && body.transaction !== 0 ? ` in transaction ${String(body.transaction)}` : '';
  if (observed.headers !== undefined) return `handles for ${String(body.from)}: ${request}`;
  return `runs for ${String(body.from)}${transaction}: ${exchange}`;
}

/** The simulator's `skip` belongs to no host. One with a host is an event of the user's program. */
const worldWords = ({ body, node, details }: TraceEvent): string | undefined =>
  body.type === 'skip' && node !== '' ? undefined : meaningOf(WORLD_EVENTS, body, details)?.sentence;

/** What an event says, without its time and node. */
export function plainLines(event: TraceEvent): string {
  const { body, text, words, meaning } = event;
  if (text !== undefined) return shownText(`prints ${text.split('\n')[0] ?? ''}`);
  const sentence =
    words ??
    messageWords(event) ??
    protocolWords(event) ??
    meaning?.sentence ??
    worldWords(event) ??
    `${body.type} ${fieldsOf(body, ['type'])}`.trimEnd();
  return shownLines(withError(sentence, event));
}

/** The same on one line. */
export const plainWords = (event: TraceEvent): string => onOneLine(plainLines(event));

/** Adds the text of the event's error, unless the sentence has it. A sentence may end with its beginning. */
export function withError(sentence: string, { body, details }: TraceEvent): string {
  const error = details?.['error'];
  if (typeof error !== 'string' || sentence.includes(error)) return sentence;
  const short = error.length > ERROR_LENGTH_MAX ? `${error.slice(0, ERROR_LENGTH_MAX)}...` : error;
  if (body.type === 'crash') return `${details?.['isUnhandledRejection'] === true ? 'has an unhandled rejection:' : 'throws'} ${short}`;
  const begun = sentence.indexOf(error.slice(0, ERROR_BEGINNING));
  return begun !== -1 && error.startsWith(sentence.slice(begun)) ? sentence.slice(0, begun) + short : `${sentence} (${short})`;
}

function messageWords({ body, observed: { messages, carrier } = {} }: TraceEvent): string | undefined {
  if (messages === undefined || !('to' in body)) return undefined;
  if (carrier !== undefined) return `sends ${String(body.to)} ${carrier === 'udp' ? 'the datagram' : 'the message'} ${messages.join(', ')}`;
  return `sends ${String(body.to)} the WebSocket ${messages.length === 1 ? 'message' : 'messages'} ${messages.join(', ')}`;
}
