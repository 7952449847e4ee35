/** What the sentence of a described event leaves out, and a reader needs to find the step that went wrong. */
import type { TraceEvent } from '../../src/core/trace.js';
import { hasTrait } from '../meanings.js';
import { shownLines, shownText } from '../plain-events.js';
import { counted, fieldsOf } from '../text.js';
import { mentionedError, troubleOf } from './errors.js';

const FIELDS_LENGTH_MAX = 300;

/** The fields of a marked event, without its subject and tables. The end of an operation also has those of its beginning. */
function fieldNotes(event: TraceEvent, trace: readonly TraceEvent[]): readonly string[] {
  const begins = (other: TraceEvent): boolean =>
    hasTrait(other, 'begins-operation') && other.meaning?.operation === event.meaning?.operation;
  const begin = hasTrait(event, 'ends-operation') ? trace.find(begins) : undefined;
  return [...(begin === undefined ? [] : [begin]), event].flatMap(({ body, meaning }) => {
    const isSaid = (value: unknown): boolean => value === meaning?.subject || (Array.isArray(value) && typeof value[0] === 'object');
    const fields = fieldsOf(body, ['type', ...Object.keys(body).filter((name) => isSaid(Reflect.get(body, name)))]);
    const short = fields.length > FIELDS_LENGTH_MAX ? `${fields.slice(0, FIELDS_LENGTH_MAX)}...` : fields;
    return fields === '' ? [] : shownText(`${body.type} ${short}`);
  });
}

function repetitionNotes(event: TraceEvent, trace: readonly TraceEvent[]): readonly string[] {
  const kind = troubleOf(event);
  const same =
    kind === undefined
      ? []
      : trace.filter((other) => other.body.type === event.body.type && other.node === event.node && troubleOf(other) === kind);
  const [first] = same;
  return first === undefined || same.length < 2
    ? []
    : [`this host has that ${counted(same.length, 'time')} in the run, first at ${(first.at / 1_000_000).toFixed(4)} s`];
}

export class EventNotes {
  readonly #trace: readonly TraceEvent[];
  /** What the story says so far. No note is given twice. */
  #said: string;

  /** @param words of all lines of the story */
  constructor(trace: readonly TraceEvent[], words: readonly string[]) {
    this.#trace = trace;
    this.#said = words.join('\n');
  }

  of(event: TraceEvent, isMarked: boolean): readonly string[] {
    const error = mentionedError(event, this.#trace);
    const notes = [
      ...(error === undefined ? [] : [shownLines(error)]),
      ...repetitionNotes(event, this.#trace),
      ...(isMarked && isCoded(event) ? fieldNotes(event, this.#trace) : []),
    ].filter((note) => !this.#said.includes(note));
    this.#said += `\n${notes.join('\n')}`;
    return notes;
  }
}

/** Whether it belongs to a project that describes its events, and its sentence stands for its fields. */
const isCoded = ({ meaning }: TraceEvent): boolean =>
  meaning?.sentence !== undefined && (meaning.subject !== undefined || meaning.links.length > 0 || meaning.traits.includes('about-host'));
