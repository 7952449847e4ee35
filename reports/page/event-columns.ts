/** Writes the events of a run in the form that `EventTable` reads. */
import { MASK } from '../../src/core/secrets/known-secrets.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { isSecretName, maskedInEvent } from '../credentials.js';
import { plainLines } from '../plain-events.js';
import type { Columns } from './event-table.js';

/** Gives each different string a number, in the order of appearance. */
class Dictionary {
  readonly strings: string[] = [];
  readonly #numbers = new Map<string, number>();

  numberOf(text: string): number {
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    this.#numbers.set(text, this.strings.length);
    return this.strings.push(text) - 1;
  }
}

/** The trace as lines of text: the columns first, then the fields of each event. */
export function encodeEvents(trace: readonly TraceEvent[]): readonly string[] {
  const hosts = new Dictionary();
  const types = new Dictionary();
  const sentences = new Dictionary();
  let before = 0;
  const rows = trace.map((event) => {
    const since = event.at - before;
    before = event.at;
    return { event, since };
  });
  const columns: Columns = {
    at: rows.map(({ since }) => since),
    host: trace.map(({ node }) => hosts.numberOf(node)),
    incarnation: trace.map(({ incarnation }) => incarnation),
    cause: trace.map(({ index, cause }) => (cause < 0 ? 0 : index - cause)),
    type: trace.map(({ body, observed }) =>
      types.numberOf(body.type === 'send' && (observed?.result ?? observed?.messages) !== undefined ? 'response' : body.type),
    ),
    sentence: trace.map((event) => sentences.numberOf(plainLines(event))),
    hosts: hosts.strings,
    types: types.strings,
    sentences: sentences.strings,
  };
  const fieldsOf = ({ body, details, source, text, observed }: TraceEvent): string => {
    const { type: _, ...fields } = body;
    const all = { ...fields, ...details, text, response: observed?.result, headers: observed?.headers, source };
    return JSON.stringify(all, (name, value: unknown) =>
      typeof value === 'string' ? (isSecretName(name) ? MASK : maskedInEvent(value)) : value,
    );
  };
  return [JSON.stringify(columns), ...trace.map(fieldsOf)];
}
