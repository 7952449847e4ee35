/** The questions that one run has asked of one server, with their answers, both as JSON. */
import type { ServerAnswers } from '../../core/run.js';
import { keyOf, savedAnswer, sealed } from './saved-answers.js';

/** Characters. Only a run that plays many trials is longer, and those are never saved. */
const LENGTH_MAX = 32_000_000;
/** The window of deflate. */
const DICTIONARY_BYTES = 32_768;

export type Exchange = readonly [question: string, answer: string];

/** What the key and the compression of the next answer depend on. */
interface Position {
  readonly digest: string;
  readonly dictionary: Buffer;
}

const START: Position = { digest: '', dictionary: Buffer.alloc(0) };

const after = ({ dictionary }: Position, key: string, answer: string): Position => ({
  digest: keyOf(key, answer),
  dictionary: Buffer.concat([dictionary, Buffer.from(answer)]).subarray(-DICTIONARY_BYTES),
});

export class Journal {
  #exchanges: Exchange[] = [];
  #length = 0;
  #recalled = START;

  get exchanges(): readonly Exchange[] {
    return this.#exchanges;
  }

  /** The answer that a case file has for this question, if it has given all earlier ones. */
  recall(question: string): string | undefined {
    const key = keyOf(this.#recalled.digest, question);
    const answer = savedAnswer(key, this.#recalled.dictionary);
    if (answer === undefined) return undefined;
    this.#recalled = after(this.#recalled, key, answer);
    this.#exchanges.push([question, answer]);
    return answer;
  }

  add(question: string, answer: string): void {
    // The first question has the schema, which the run holds anyway.
    this.#length += (this.#length === 0 ? 0 : question.length) + answer.length;
    if (this.#length <= LENGTH_MAX) this.#exchanges.push([question, answer]);
    else this.#exchanges = [];
  }

  sealed(): ServerAnswers {
    let position = START;
    const entries = this.#exchanges.map(([question, answer]) => {
      const key = keyOf(position.digest, question);
      const entry = sealed(key, answer, position.dictionary);
      position = after(position, key, answer);
      return entry;
    });
    return Object.fromEntries(entries);
  }
}
