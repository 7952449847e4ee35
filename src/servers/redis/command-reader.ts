/** Reads commands from the bytes of a connection: lists of strings, or lines as people type them. */
import { ReplyError } from './reply.js';

const ARGUMENTS_MAX = 1024 * 1024;
const BYTES_MAX = 512 * 1024 * 1024;

export class CommandReader {
  #text = '';
  /** A command is not complete before this many characters are there. */
  #needed = 0;

  /** The bytes after the last command that `read` has returned. */
  get unread(): number {
    return this.#text.length;
  }

  /** Returns the commands that are complete now. Throws ReplyError for what is no command, after which the connection has to end. */
  *read(bytes: Buffer): Generator<readonly string[]> {
    this.#text += bytes.toString('latin1');
    while (this.#text.length > 0 && this.#text.length >= this.#needed) {
      const command = this.#text.startsWith('*') ? this.#list() : this.#line();
      if (command === undefined) return;
      this.#needed = 0;
      if (command.length > 0) yield command;
    }
  }

  #line(): readonly string[] | undefined {
    const end = this.#text.indexOf('\n');
    if (end < 0) return undefined;
    const words = this.#text.slice(0, end).split(/\s+/).filter(Boolean);
    this.#text = this.#text.slice(end + 1);
    return words;
  }

  #list(): readonly string[] | undefined {
    const count = this.#length(0, 'multibulk', ARGUMENTS_MAX);
    if (count === undefined) return undefined;
    let position = count.next;
    const words: string[] = [];
    while (words.length < count.value) {
      if (position >= this.#text.length) return undefined;
      const sign = this.#text[position] ?? '';
      if (sign !== '$') throw new ReplyError(`ERR Protocol error: expected '$', got '${sign}'`);
      const size = this.#length(position, 'bulk', BYTES_MAX);
      if (size === undefined) return undefined;
      position = size.next + size.value + 2;
      if (this.#text.length < position) {
        this.#needed = position;
        return undefined;
      }
      words.push(this.#text.slice(size.next, size.next + size.value));
    }
    this.#text = this.#text.slice(position);
    return words;
  }

  /** The number in a line that begins at `start`, after its sign. */
  #length(start: number, name: string, max: number): { readonly value: number; readonly next: number } | undefined {
    const end = this.#text.indexOf('\r\n', start);
    if (end < 0) return undefined;
    const digits = this.#text.slice(start + 1, end);
    const value = /^-?\d+$/.test(digits) ? Number(digits) : Number.NaN;
    if (Number.isNaN(value) || value > max || (value < 0 && name === 'bulk'))
      throw new ReplyError(`ERR Protocol error: invalid ${name} length`);
    return { value: Math.max(0, value), next: end + 2 };
  }
}
