/** Events in plain words, one sentence each. The sentence of a type stands beside the type. */
import { describing, meaningOf } from '../src/core/event-descriptions.js';
import { type TraceEvent, WORLD_SENTENCES } from '../src/core/trace.js';
import { fieldsOf, printable } from './text.js';

const WORLD_EVENTS = describing(WORLD_SENTENCES);

const ERROR_LENGTH_MAX = 200;

/** What an event says, without its time and node. */
export function plainWords({ body, text, words, meaning, details }: TraceEvent): string {
  if (text !== undefined) return printable(`prints ${text.split('\n')[0] ?? ''}`);
  const sentence =
    words ?? meaning?.sentence ?? meaningOf(WORLD_EVENTS, body)?.sentence ?? `${body.type} ${fieldsOf(body, ['type'])}`.trimEnd();
  const error = details?.['error'];
  if (typeof error !== 'string' || sentence.includes(error)) return printable(sentence);
  return printable(`${sentence} (${error.length > ERROR_LENGTH_MAX ? `${error.slice(0, ERROR_LENGTH_MAX)}...` : error})`);
}
