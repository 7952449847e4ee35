/**
 * A copy of the files of a table, made with InnoDB's transportable tablespaces. To import it is much quicker than to insert the rows again, and
 * gives the same pages. Undoing single writes would not: their deleted records would stay in the indexes, and change which gaps get locked.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { TableImage } from '../contract.js';
import { literalOf } from '../sql-text.js';
import type { Connection } from './connection.js';
import { pathOf } from './dump.js';

/** Characters. Shorter inserts are as quick as an import. */
export const COPIED_LENGTH_MIN = 100_000;
/** These indexes, and the hidden columns of those on expressions, do not survive an import in every version. */
const SPECIAL_INDEX = /^ {2}(?:FULLTEXT |SPATIAL |(?:UNIQUE )?KEY .*[(,]\()/m;

/** Undefined unless it is an InnoDB table with exactly one file of its own. */
async function dataFileOf(admin: Connection, database: string, table: string): Promise<string | undefined> {
  const [file] = await admin.run<{ directory: string; path: string }>(`select @@datadir directory, path path
    from information_schema.innodb_tablespaces_brief where binary name = ${literalOf(`${database}/${table}`)}`);
  return file && resolve(file.directory, file.path);
}

export class Tablespace {
  readonly #admin: Connection;
  readonly #table: string;
  readonly #files: ReadonlyMap<string, Buffer>;

  private constructor(admin: Connection, table: string, files: ReadonlyMap<string, Buffer>) {
    this.#admin = admin;
    this.#table = table;
    this.#files = files;
  }

  /** Copies a table that was just filled. Undefined if it is small, or InnoDB cannot import it. */
  static async export(admin: Connection, database: string, { name, create, inserts }: TableImage): Promise<Tablespace | undefined> {
    const length = inserts.reduce((sum, insert) => sum + insert.length, 0);
    if (length < COPIED_LENGTH_MIN || SPECIAL_INDEX.test(create)) return undefined;
    const dataFile = await dataFileOf(admin, database, name);
    if (dataFile === undefined) return undefined;

    const table = pathOf(database, name);
    await admin.run(`flush tables ${table} for export`);
    try {
      const paths = [dataFile, dataFile.replace(/\.ibd$/, '.cfg')];
      return new Tablespace(admin, table, new Map(paths.map((path) => [path, readFileSync(path)])));
    } finally {
      await admin.run('unlock tables');
    }
  }

  /** Brings back the rows, the counter and the statistics. No trigger runs. */
  async import(): Promise<void> {
    await this.#admin.run(`alter table ${this.#table} discard tablespace`);
    for (const [path, content] of this.#files) writeFileSync(path, content);
    // Without the flush, the optimizer keeps the statistics of the rows that are gone.
    await this.#admin.run(`alter table ${this.#table} import tablespace; flush tables ${this.#table}`);
  }
}
