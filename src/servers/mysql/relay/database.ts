/**
 * One real database, and what it is known to contain. To load an image changes only what differs. A written table is always replaced
 * as a whole, so that its pages, its statistics and the gaps in its indexes do not depend on earlier runs.
 */
import type { DatabaseImage, Definition, TableImage } from '../contract.js';
import { codeOf, identifier, replaceInCode, unquoted } from '../sql-text.js';
import { type Connection, StatementError } from './connection.js';
import { TableContents } from './contents.js';
import { nextIdOf, pathOf, readInserts, readStructure, type Structure, structureOf } from './dump.js';
import { PAUSE } from './functions.js';
import { Tablespace } from './tablespace.js';

/** Rows may have the id 0, or dates that a strict mode rejects. */
export const LOADING_MODE = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES';
const CASCADE = /REFERENCES (?:`(?:[^`]|``)+`\.)?(`(?:[^`]|``)+`) .*\b(?:CASCADE|SET NULL)/g;
const COUNTER_COLUMN = /^ {2}(`(?:[^`]|``)+`) (\w+).* AUTO_INCREMENT\b/m;
const WRITE_IN_PROCEDURE = /(?<=(?:;|\b(?:begin|then|else|do|loop|repeat))\s+)(?:insert|update|delete|replace)\b(?!\s*\()/gi;

interface Known {
  readonly inserts: readonly string[];
  nextId: string | undefined;
  /** Its counter is in the range of `spreadIds`. */
  isSpread?: boolean;
  contents?: TableContents | undefined;
  readonly tablespace: Tablespace | undefined;
}

const isSame = (a: readonly string[], b: readonly string[]): boolean => a.length === b.length && a.every((one, at) => one === b[at]);

export class Database {
  readonly name: string;
  readonly #admin: Connection;
  /** As JSON, of the image from which it was built. */
  #built: string | undefined;
  /** Undefined after a statement that may have changed it. */
  #structure: Structure | undefined;
  /** The tables that nobody has written since they were filled. */
  readonly #known = new Map<string, Known>();

  /** Of each table, what it was last filled with. Its rows need not be read again after the same inserts. */
  readonly #filled = new Map<string, Known>();

  constructor(admin: Connection, name: string) {
    this.#admin = admin;
    this.name = name;
  }

  async structure(): Promise<Structure> {
    this.#structure ??= await readStructure(this.#admin, this.name);
    return this.#structure;
  }

  /** @param isHidden whether the change may be one that an image does not show, as an event is */
  forget(isHidden: boolean): void {
    if (isHidden) this.#built = undefined;
    this.#structure = undefined;
    this.#known.clear();
    this.#filled.clear();
  }

  /** InnoDB does not count the writes of a cascade. Returns the tables that one may have reached, if they were known. */
  forgetRows(written: readonly { readonly database: string; readonly name: string }[]): readonly string[] {
    const isReached = ({ name, create }: Structure['tables'][number]): boolean => {
      const parents = [...create.matchAll(CASCADE)].map(([, parent = '']) => unquoted(parent));
      return written.some((one) => (one.database === this.name && one.name === name) || parents.includes(one.name));
    };
    const reached = (this.#structure?.tables ?? []).filter((table) => this.#known.has(table.name) && isReached(table));
    for (const { name } of reached) this.#known.delete(name);
    return reached.map(({ name }) => name);
  }

  async image(): Promise<DatabaseImage> {
    const structure = await this.structure();
    const tables: TableImage[] = [];
    for (const table of structure.tables) {
      const known = this.#known.get(table.name);
      const inserts = known?.inserts ?? (await readInserts(this.#admin, this.name, table.name));
      tables.push({ ...table, inserts, nextId: known === undefined ? await nextIdOf(this.#admin, this.name, table.name) : known.nextId });
    }
    return { ...structure, tables };
  }

  async load(image: DatabaseImage, keepsSpreadIds = false): Promise<void> {
    const wanted = JSON.stringify(structureOf(image));
    const isBuilt = this.#built === wanted && JSON.stringify(await this.structure()) === wanted;
    if (isBuilt) await this.#admin.run(`use ${identifier(this.name)}`);
    else await this.#build(image);

    for (const table of image.tables) {
      const known = this.#known.get(table.name);
      const hasCounter = known?.nextId === table.nextId || (keepsSpreadIds && known?.isSpread === true);
      if (known === undefined || !isSame(known.inserts, table.inserts)) await this.#fill(table, isBuilt);
      else if (!hasCounter) await this.#setCounter(table.name, table.nextId);
      else if (!keepsSpreadIds) known.isSpread = false;
    }
  }

  async spreadIds(startOf: (table: string) => number | undefined, shift: number): Promise<void> {
    for (const { name, create, triggers } of (await this.structure()).tables) {
      const [, column = '', type] = COUNTER_COLUMN.exec(create) ?? [];
      const start = startOf(name);
      if (type === undefined || type === 'tinyint' || start === undefined || this.#known.get(name)?.isSpread === true) continue;
      const isSmall = type === 'smallint' || type === 'mediumint';
      const nextId = isSmall ? Number((await nextIdOf(this.#admin, this.name, name)) ?? 1) + shift : start;
      const mayInsert = triggers.length === 0 && create.includes('\n) ENGINE=InnoDB');
      if (!mayInsert || !(await this.#insertAndUndo(name, column, nextId - 1))) await this.#setCounter(name, String(nextId));
      Object.assign(this.#known.get(name) ?? {}, { nextId: String(nextId), isSpread: true });
    }
  }

  async contentsOf(table: string): Promise<TableContents> {
    const known = this.#known.get(table);
    const contents =
      known?.contents ?? new TableContents(await this.#admin.table(`select * from ${pathOf(this.name, table)} use index ()`));
    if (known !== undefined) known.contents = contents;
    return contents;
  }

  /** Gives its procedures a pause before each write, which acts only in a statement that is to overlap. */
  async pauseProcedures(): Promise<void> {
    const { definitions } = await this.structure();
    const writing = definitions.filter(({ kind, sql }) => kind === 'procedure' && codeOf(sql).search(WRITE_IN_PROCEDURE) !== -1);
    for (const procedure of writing) {
      await this.#admin.run(`use ${identifier(this.name)}; drop procedure ${identifier(procedure.name)}`);
      await this.#define({ ...procedure, sql: replaceInCode(procedure.sql, WRITE_IN_PROCEDURE, (write) => PAUSE + write) });
      this.#built = undefined;
    }
  }

  async drop(): Promise<void> {
    await this.#admin.run(`drop database if exists ${identifier(this.name)}`);
  }

  async #build(image: DatabaseImage): Promise<void> {
    await this.drop();
    await this.#admin.run(`create database ${identifier(this.name)} ${image.options}; use ${identifier(this.name)}`);
    for (const { create } of image.tables) await this.#admin.run(create);
    await this.#defineAll(image.definitions);
    this.#known.clear();
    this.#filled.clear();
    this.#structure = structureOf(image);
    this.#built = JSON.stringify(this.#structure);
  }

  /** A view may need a later one. */
  async #defineAll(definitions: readonly Definition[]): Promise<void> {
    const failed: Definition[] = [];
    for (const definition of definitions) {
      await this.#define(definition).catch((error: unknown) => {
        if (!(error instanceof StatementError) || failed.push(definition) === definitions.length) throw error;
      });
    }
    if (failed.length > 0) await this.#defineAll(failed);
  }

  async #define({ sql, sqlMode }: Definition): Promise<void> {
    await this.#admin.run(`set sql_mode = '${sqlMode}'`);
    try {
      await this.#admin.run(sql);
    } finally {
      await this.#admin.run(`set sql_mode = '${LOADING_MODE}'`);
    }
  }

  /** @param isUsed false for a table that was just created, and has no triggers yet */
  async #fill(table: TableImage, isUsed: boolean): Promise<void> {
    const { name, inserts, nextId } = table;
    const last = this.#filled.get(name);
    const same = last !== undefined && isSame(last.inserts, inserts) ? last : undefined;
    if (same?.tablespace === undefined) await this.#insertRows(table, isUsed);
    const tablespace = same === undefined ? await Tablespace.export(this.#admin, this.name, table) : same.tablespace;
    // Even after the inserts, so that the first run of a thread begins like the later ones.
    await tablespace?.import();

    const known: Known = { inserts, tablespace, contents: same?.contents, nextId: await nextIdOf(this.#admin, this.name, name) };
    this.#known.set(name, known);
    this.#filled.set(name, known);
    if (known.nextId !== nextId) await this.#setCounter(name, nextId);
  }

  async #insertRows({ name, inserts, triggers }: TableImage, isUsed: boolean): Promise<void> {
    const table = identifier(name);
    // The triggers have acted already.
    const suspended = isUsed && inserts.length === 0 ? [] : triggers;
    if (isUsed) await this.#admin.run([`truncate ${table}`, ...suspended.map((one) => `drop trigger ${identifier(one.name)}`)].join('; '));
    for (const insert of inserts) await this.#admin.run(insert);
    if (inserts.length > 0) await this.#admin.run(`analyze table ${table}`);
    for (const trigger of suspended) await this.#define(trigger);
  }

  /** That raises the counter too, and is much quicker than ALTER TABLE. False if a constraint rejects the row. */
  async #insertAndUndo(table: string, column: string, id: number): Promise<boolean> {
    const insert = `insert ignore into ${pathOf(this.name, table)} (${column}) values (${id})`;
    const [row] = await this.#admin
      .run<{ count: number }>(`begin; ${insert}; select row_count() count; rollback`)
      .catch(async (error: unknown) => {
        if (!(error instanceof StatementError)) throw error;
        return this.#admin.run<{ count: number }>('rollback');
      });
    return row?.count === 1;
  }

  async #setCounter(table: string, nextId: string | undefined): Promise<void> {
    await this.#admin.run(`alter table ${pathOf(this.name, table)} auto_increment = ${nextId ?? 1}`);
    Object.assign(this.#known.get(table) ?? {}, { nextId, isSpread: false });
  }
}
