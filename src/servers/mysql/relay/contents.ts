/** The rows of a table at one moment. Of a very large one, only those that a trial has written leave the relay. */
import { createHash } from 'node:crypto';
import type { WholeContents } from '../contract.js';
import { columnIn, type EncodedRows, rowsOf } from './values.js';

const DIGEST_LENGTH = 16;
export const ROWS_SENT_MAX = 2_000;

const digestOf = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, DIGEST_LENGTH);

const namesOf = ({ columns }: EncodedRows): string => JSON.stringify(columns.map((column) => columnIn(column).name));

function wholeOf(table: EncodedRows): WholeContents {
  const rows = rowsOf(table);
  return { rows, digest: digestOf(rows) };
}

export class TableContents {
  readonly #table: EncodedRows;
  #whole: WholeContents | undefined;
  /** The position of each row, by its bytes. */
  #positions: ReadonlyMap<string, number> | undefined;

  constructor(table: EncodedRows) {
    this.#table = table;
  }

  since(earlier: TableContents | undefined): WholeContents {
    if (earlier === undefined || earlier.#table.rows.length <= ROWS_SENT_MAX) return (this.#whole ??= wholeOf(this.#table));
    const rows = earlier === this ? [] : rowsOf({ ...this.#table, rows: earlier.#lacking(this.#table) });
    const others = this.#table.rows.length - rows.length;
    return { rows, others, digest: digestOf([rows, others]) };
  }

  /** The rows of a later table that this one does not have. Most follow the same row as before, and need no lookup. */
  #lacking(later: EncodedRows): readonly Buffer[] {
    if (namesOf(later) !== namesOf(this.#table)) return later.rows;
    let next = 0;
    return later.rows.filter((row) => {
      const position = this.#table.rows[next]?.equals(row) === true ? next : this.#positionOf(row);
      next = (position ?? next) + 1;
      return position === undefined;
    });
  }

  #positionOf(row: Buffer): number | undefined {
    this.#positions ??= new Map(this.#table.rows.map((own, at) => [own.toString('latin1'), at]));
    return this.#positions.get(row.toString('latin1'));
  }
}
