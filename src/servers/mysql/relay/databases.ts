/**
 * All data of the server. The first unknown database that a client names is the main one, with the schema, and each further one gets a copy.
 * MySQL cannot rename a database. So the main one keeps the name from the previous run for as long as nobody can see it.
 */
import type { Contents, DatabaseImage, IdRanges, Image, Layout } from '../contract.js';
import { codeOf, literalOf } from '../sql-text.js';
import type { Connection } from './connection.js';
import type { TableContents } from './contents.js';
import { Database } from './database.js';
import { OWN_DATABASE } from './functions.js';
import { layoutOf } from './layout.js';

const SYSTEM_DATABASES = ['mysql', 'information_schema', 'performance_schema', 'sys', OWN_DATABASE];
const WRITES = 'performance_schema.table_io_waits_summary_by_table';
const WRITTEN_TABLES = `select object_schema \`database\`, object_name name from ${WRITES} where count_write > 0`;
const GLOBALS = `select variable_name name, variable_value value from performance_schema.global_variables
  where variable_name not like 'gtid%'`;
const CHANGES_STRUCTURE = /\b(?:create|alter|drop|rename|truncate|analyze|optimize)\b(?!\s*\(|\s+temporary)|^(?:prepare|execute)\b/i;
const CHANGES_GLOBALS = /\bset\b[^;]*\b(?:global|persist)\b/i;

export class Databases {
  readonly #admin: Connection;
  /** Its old snapshot stops the purge of deleted rows, whose timing would decide how far a gap lock reaches. */
  readonly #purgeStopper: Connection;
  readonly #real = new Map<string, Database>();
  #main: Database | undefined;
  /** The name that the main database has in this run until a client names it. Then undefined. */
  #unclaimedName: string | undefined;
  #template: DatabaseImage | undefined;
  /** By their paths, the tables as they were when the ids were spread, which begins a trial. */
  #earlier: ReadonlyMap<string, TableContents> = new Map();
  #isListKnown = true;
  #defaultGlobals: ReadonlyMap<string, string> | undefined;
  /** Undefined after a statement that may have changed them. */
  #globals: Image['globals'] | undefined = {};

  constructor(admin: Connection, purgeStopper: Connection) {
    this.#admin = admin;
    this.#purgeStopper = purgeStopper;
  }

  /** The real name of the main database. */
  get mainName(): string {
    return this.#main?.name ?? '';
  }

  /** Puts the name that the run knows in place of the real one. */
  shown(message: string): string {
    return this.#unclaimedName === undefined ? message : message.replaceAll(`'${this.mainName}.`, `'${this.#unclaimedName}.`);
  }

  /** Call it before a statement of a client runs, and when it has ended. */
  async notice(code: string): Promise<void> {
    if (CHANGES_GLOBALS.test(code)) {
      this.#defaultGlobals ??= await this.#readGlobals();
      this.#globals = undefined;
    }
    if (!CHANGES_STRUCTURE.test(code) && !(/\bcall\b/i.test(code) && (await this.#mayProcedureChangeStructure()))) return;
    this.#isListKnown = false;
    for (const database of this.#real.values()) database.forget(/\bevent\b/i.test(code));
  }

  /** For a new run. */
  async begin(image: Image): Promise<void> {
    this.#earlier = new Map();
    const mayKeepName = this.#main !== undefined && !Object.hasOwn(image.databases, this.#main.name);
    this.#unclaimedName = undefined;
    await this.#load(image, mayKeepName ? this.mainName : image.main, false);
    this.#unclaimedName = image.main;
    this.#template = image.databases[image.main];
  }

  async restore(image: Image): Promise<void> {
    if (!this.#isListKnown) await this.#current();
    await this.#load(image, this.mainName, true);
  }

  async image(): Promise<Image> {
    const databases: Record<string, DatabaseImage> = {};
    const all = await this.#current();
    const main = this.#unclaimedName ?? this.mainName;
    for (const database of all) databases[database === this.#main ? main : database.name] = await database.image();
    return { main, databases, globals: await this.#changedGlobals() };
  }

  /** A client names a database, or with the empty string none. */
  async provide(name: string): Promise<void> {
    if (this.#unclaimedName === undefined && this.#isListKnown && this.#real.has(name)) return;
    const others = (await this.#current()).filter((database) => database !== this.#main).map((database) => database.name);
    if (name === '' || [...SYSTEM_DATABASES, ...others].includes(name)) return this.reveal();

    if (this.#unclaimedName !== undefined) await this.#moveMain(name);
    else if (!this.#real.has(name) && this.#template !== undefined) await this.#named(name).load(this.#template);
    this.#unclaimedName = undefined;
    await this.#loaded();
  }

  /** Somebody may see the name of the main database. */
  async reveal(): Promise<void> {
    if (this.#unclaimedName === undefined) return;
    await this.#current();
    if (this.#unclaimedName === undefined || this.#unclaimedName === this.mainName) return;
    await this.#moveMain(this.#unclaimedName);
    await this.#loaded();
  }

  /** Whether the SQL may name a view or a routine. */
  async namesDefinition(sql: string): Promise<boolean> {
    const text = sql.toLowerCase();
    for (const database of this.#isListKnown ? this.#real.values() : await this.#current()) {
      if ((await database.structure()).definitions.some(({ name }) => text.includes(name.toLowerCase()))) return true;
    }
    return false;
  }

  async layout(): Promise<Layout> {
    const layouts: Layout[] = [];
    for (const database of await this.#current()) layouts.push(layoutOf(await database.structure(), this.#prefixOf(database)));
    return {
      tables: layouts.flatMap(({ tables }) => tables),
      indirect: layouts.flatMap(({ indirect }) => indirect),
      triggering: layouts.flatMap(({ triggering }) => triggering),
    };
  }

  async spreadIds({ starts, shift }: IdRanges): Promise<void> {
    this.#earlier = await this.#tables();
    for (const database of await this.#current()) await database.spreadIds((table) => starts[this.#prefixOf(database) + table], shift);
    await this.#loaded();
  }

  async contents(known: Readonly<Record<string, string>>): Promise<Readonly<Record<string, Contents>>> {
    const all = [...(await this.#tables())].map(([path, table]): [string, Contents] => {
      const contents = table.since(this.#earlier.get(path));
      return [path, known[path] === contents.digest ? { digest: contents.digest } : contents];
    });
    return Object.fromEntries(all);
  }

  async pauseProcedures(): Promise<void> {
    for (const database of await this.#current()) await database.pauseProcedures();
  }

  async #tables(): Promise<ReadonlyMap<string, TableContents>> {
    const tables = new Map<string, TableContents>();
    for (const database of await this.#current()) {
      for (const { name } of (await database.structure()).tables)
        tables.set(this.#prefixOf(database) + name, await database.contentsOf(name));
    }
    return tables;
  }

  #prefixOf(database: Database): string {
    return database === this.#main ? '' : `${database.name}/`;
  }

  #named(name: string): Database {
    const database = this.#real.get(name) ?? new Database(this.#admin, name);
    this.#real.set(name, database);
    return database;
  }

  async #mayProcedureChangeStructure(): Promise<boolean> {
    if (!this.#isListKnown) return true;
    for (const database of this.#real.values()) {
      const bodies = (await database.structure()).definitions.map(({ sql }) => codeOf(sql).replace(/^create/i, ''));
      if (bodies.some((body) => CHANGES_STRUCTURE.test(body) || /\bprepare\b/i.test(body))) return true;
    }
    return false;
  }

  /** Learns which databases exist, and which tables were written. The main one comes first, and the others in the order of their names. */
  async #current(): Promise<readonly Database[]> {
    if (!this.#isListKnown) {
      const rows = await this.#admin.run<{ name: string }>('select schema_name name from information_schema.schemata');
      const names = rows.map(({ name }) => name).filter((name) => !SYSTEM_DATABASES.includes(name));
      for (const name of this.#real.keys()) if (!names.includes(name)) this.#real.delete(name);
      for (const name of names) this.#named(name);
      // A client may have dropped it, and made it again.
      this.#main = this.#real.get(this.mainName) ?? this.#main;
      this.#isListKnown = true;
      await this.#adoptMade();
    }
    const all = [...this.#real.values()].sort((a, b) => (this.#prefixOf(a) < this.#prefixOf(b) ? -1 : 1));
    let written = await this.#admin.run<{ database: string; name: string }>(WRITTEN_TABLES);
    while (written.length > 0) {
      const before = written;
      written = all.flatMap((database) => database.forgetRows(before).map((name) => ({ database: database.name, name })));
    }
    return all;
  }

  /** While the main database is empty and unnamed, one that a schema or a client has made takes its place. */
  async #adoptMade(): Promise<void> {
    const [name] = [...this.#real.keys()].filter((one) => one !== this.mainName).sort();
    if (name === undefined || this.#unclaimedName === undefined) return;
    if (this.#real.has(this.mainName) && (await this.#main?.structure())?.tables.length !== 0) return;
    await this.#remove(this.#main);
    this.#main = this.#named(name);
    this.#unclaimedName = undefined;
  }

  async #moveMain(name: string): Promise<void> {
    const previous = this.#main;
    if (previous === undefined) return;
    const image = await previous.image();
    this.#main = this.#named(name);
    await this.#main.load(image, true);
    if (previous !== this.#main) await this.#remove(previous);
  }

  async #remove(database: Database | undefined): Promise<void> {
    await database?.drop();
    this.#real.delete(database?.name ?? '');
  }

  async #load({ main, databases, globals }: Image, mainName: string, keepsSpreadIds: boolean): Promise<void> {
    const wanted = new Map(Object.entries(databases).map(([name, image]) => [name === main ? mainName : name, image]));
    for (const database of await this.#current()) if (!wanted.has(database.name)) await this.#remove(database);
    await this.#purgeStopper.run('rollback');
    for (const [name, image] of wanted) await this.#named(name).load(image, keepsSpreadIds);
    this.#main = this.#named(mainName);
    await this.#setGlobals(globals);
    await this.#loaded();
    await this.#purgeStopper.run('start transaction with consistent snapshot');
  }

  /** The relay's own writes do not count. Call `#current` before them. */
  async #loaded(): Promise<void> {
    await this.#admin.run(`truncate ${WRITES}`);
  }

  /** As SQL. */
  async #readGlobals(): Promise<ReadonlyMap<string, string>> {
    const rows = await this.#admin.run<{ name: string; value: string | null }>(GLOBALS);
    return new Map(rows.map(({ name, value }) => [name, value !== null && /^\d+(?:\.\d+)?$/.test(value) ? value : literalOf(value)]));
  }

  async #changedGlobals(): Promise<Image['globals']> {
    const isChanged = ([name, value]: readonly [string, string]): boolean => this.#defaultGlobals?.get(name) !== value;
    this.#globals ??= Object.fromEntries([...(await this.#readGlobals())].filter(isChanged));
    return this.#globals;
  }

  async #setGlobals(wanted: Image['globals']): Promise<void> {
    const current = await this.#changedGlobals();
    const differing = Object.keys({ ...current, ...wanted }).filter((name) => current[name] !== wanted[name]);
    if (differing.length > 0) this.#defaultGlobals ??= await this.#readGlobals();
    for (const name of differing) await this.#admin.run(`set global ${name} = ${wanted[name] ?? this.#defaultGlobals?.get(name)}`);
    this.#globals = wanted;
  }
}
