/** Collects changes of a source text, and converts positions of the changed text back for messages. */

export interface EditedSource {
  readonly text: string;
  /** Converts a position in `text` to one in the source. */
  originalOffset(offset: number): number;
}

interface Range {
  readonly from: number;
  readonly to: number;
}

export class SourceEdits {
  /** All by their position in the source. */
  readonly #opening = new Map<number, string>();
  readonly #closing = new Map<number, string>();
  readonly #replaced = new Map<number, { readonly to: number; readonly text: string }>();

  /** Puts parentheses, or these strings, around the range and around earlier ones in it. */
  wrap({ from, to }: Range, opening = '(', closing = ')'): void {
    this.#opening.set(from, `${opening}${this.#opening.get(from) ?? ''}`);
    this.#closing.set(to, `${this.#closing.get(to) ?? ''}${closing}`);
  }

  /** Takes the place of an earlier replacement of the same range. No other edit may be inside it. */
  replace({ from, to }: Range, text: string): void {
    this.#replaced.set(from, { to, text });
  }

  appliedTo(source: string): EditedSource {
    const edits = [...new Set([...this.#opening.keys(), ...this.#closing.keys(), ...this.#replaced.keys()])].sort((a, b) => a - b);
    /** For each edit, how long the new text is behind it, and how long the source is. */
    const places: (readonly [number, number])[] = [];
    let text = '';
    let from = 0;
    for (const edit of edits) {
      const replaced = this.#replaced.get(edit) ?? { to: edit, text: '' };
      text += `${source.slice(from, edit)}${this.#closing.get(edit) ?? ''}${this.#opening.get(edit) ?? ''}${replaced.text}`;
      from = replaced.to;
      places.push([text.length, from]);
    }
    return {
      text: text + source.slice(from),
      originalOffset: (offset) => {
        const [written, original] = places.findLast(([one]) => one <= offset) ?? [0, 0];
        return Math.min(original + offset - written, source.length);
      },
    };
  }
}
