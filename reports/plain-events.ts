/** Events in plain words, one sentence each. The sentence of a type stands beside the type. */
import { SENTENCES } from '../src/kelpie/events/kelpie-events.js';
import { SIMULATION_SENTENCES } from '../src/simulation/simulation-events.js';
import type { TraceEvent } from '../src/core/trace.js';
import { fieldsOf, printable } from './text.js';

type Sentence = (body: TraceEvent['body']) => string;

const WORDS = new Map(Object.entries({ ...SENTENCES, ...SIMULATION_SENTENCES }) as unknown as readonly (readonly [string, Sentence])[]);

const ERROR_LENGTH_MAX = 200;

/** What an event says, without its time and node. */
export function plainWords({ body, text, words, details }: TraceEvent): string {
  if (text !== undefined) return printable(`prints ${text.split('\n')[0] ?? ''}`);
  const sentence = words ?? ownWords(body) ?? `${body.type} ${fieldsOf(body, ['type'])}`.trimEnd();
  const error = details?.['error'];
  if (typeof error !== 'string' || sentence.includes(error)) return printable(sentence);
  return printable(`${sentence} (${error.length > ERROR_LENGTH_MAX ? `${error.slice(0, ERROR_LENGTH_MAX)}...` : error})`);
}

/** Undefined for a type of a user's program, which may also have the name of a type here and other fields. */
function ownWords(body: TraceEvent['body']): string | undefined {
  try {
    return WORDS.get(body.type)?.(body);
  } catch {
    return undefined;
  }
}
