/** The rows of a table at one moment. Of a very large one, only those that a trial has written leave the relay. */
import { createHash } from 'node:crypto';
import type { Row, WholeContents } from '../contract.js';

const DIGEST_LENGTH = 16;
export const ROWS_SENT_MAX = 2_000;

const digestOf = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, DIGEST_LENGTH);

export class TableContents {
  readonly #rows: readonly Row[];
  #digest: string | undefined;
  #texts: ReadonlySet<string> | undefined;

  constructor(rows: readonly Row[]) {
    this.#rows = rows;
  }

  since(earlier: TableContents | undefined): WholeContents {
    const all = this.#rows;
    if (earlier === undefined || earlier.#rows.length <= ROWS_SENT_MAX) return { rows: all, digest: (this.#digest ??= digestOf(all)) };
    const rows = earlier === this ? [] : all.filter((row) => !earlier.#has(row));
    const others = all.length - rows.length;
    return { rows, others, digest: digestOf([rows, others]) };
  }

  #has(row: Row): boolean {
    this.#texts ??= new Set(this.#rows.map((own) => JSON.stringify(own)));
    return this.#texts.has(JSON.stringify(row));
  }
}
